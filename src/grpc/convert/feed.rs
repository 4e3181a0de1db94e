//! Converts the entries and checkpoints of the signed log into API messages.

use super::event::actor_to_proto;
use super::fields::{BadRequest, invalid_field};
use super::history::hand_summary;
use super::resume::{decode_log_cursor, encode_log_cursor};
use super::scalars::{chips_to_i64, display_name, leave_reason, saturating_i32, seat_number};
use super::tables::transfer_from_record;
use crate::dealer::{Attribution, ListedHand};
use crate::engine::{Chips, LeaveCause, Seat, TableEvent};
use crate::evidence::{Head, Subject, Verifier};
use crate::ledger::{Seq, TableId};
use crate::pb::log_entry::Kind;
use crate::pb::{self, TableChangeType as Type, timestamp};
use crate::record::TableRecord;
use crate::tlog::LatestCheckpoint;
use crate::tlog::feed::{Content, Entry, Fault, Start};

/// Returns the position at which a `WatchLog` stream starts, or `None` if the resume token is not a feed token.
pub fn parse_feed_start(request: &pb::WatchLogRequest) -> Option<Start> {
    match request.resume_token.as_str() {
        "" if request.from_now => Some(Start::Now),
        "" => Some(Start::After(Head::default())),
        token => decode_log_cursor(token).map(Start::After),
    }
}

/// Builds a `WatchLog` response. `actors` says who requested each of the `entries`, in the same order. It is empty if
/// the caller may not see that.
pub fn build_feed_response(
    entries: Vec<Entry>,
    actors: &[Option<Attribution>],
    cursor: Head,
    is_auditor: bool,
) -> pb::WatchLogResponse {
    let mut actors = actors.iter();
    let entry = |entry: Entry| pb::LogEntry {
        index: entry.index().cast_signed(),
        resume_token: encode_log_cursor(entry.cursor),
        leaf: entry.leaf,
        kind: entry_content_to_proto(
            entry.content,
            actors.next().and_then(Option::as_ref).map(actor_to_proto),
            is_auditor,
        ),
    };

    pb::WatchLogResponse { entries: entries.into_iter().map(entry).collect(), resume_token: encode_log_cursor(cursor) }
}

fn entry_content_to_proto(content: Content, actor: Option<pb::Actor>, is_auditor: bool) -> Option<Kind> {
    match content {
        Content::Hand(played, ..) => {
            Some(Kind::Hand(pb::HandSummary { voided_by: actor, ..hand_summary(&ListedHand::from_finished(&played)) }))
        }
        Content::Table { table, seq, record } => {
            table_change_to_proto(table, seq, &record, actor, is_auditor).map(Kind::TableChange)
        }
        Content::Transfer { seq, record, stored_at } => {
            Some(Kind::Transfer(pb::Transfer { actor, ..transfer_from_record(*record, seq, stored_at) }))
        }
        Content::Unreadable { subject, fault } => Some(Kind::Unreadable(unreadable_entry(subject, fault))),
        Content::Unknown => None,
    }
}

/// Converts a table record into a `TableChange`. Returns `None` if the change is hidden from the caller.
pub(super) fn table_change_to_proto(
    table: TableId,
    seq: Seq,
    record: &TableRecord,
    actor: Option<pb::Actor>,
    is_auditor: bool,
) -> Option<pb::TableChange> {
    let TableRecord { origin, event, state } = record;
    let (change_type, seat, moved) = classify_event(event);
    let occupant = seat.and_then(|seat| state.seats[seat].as_ref());

    let mut change = pb::TableChange {
        table_id: table.to_string(),
        seq: saturating_i32(seq.0),
        r#type: change_type.into(),
        time: Some(timestamp(origin.at)),
        player_id: occupant.map_or_default(|occupant| occupant.player.to_string()),
        seat: seat.map_or(0, seat_number),
        chips: chips_to_i64(moved),
        request_id: origin.request_id.clone(),
        currency: state.settings.currency.to_string(),
        actor,
        ..pb::TableChange::default()
    };

    match event {
        TableEvent::TableCreated | TableEvent::SettingsChanged(_) => {
            change.settings = Some(pb::table_settings(&state.settings));
        }
        TableEvent::SeatTaken { name, sitting_out, .. } => {
            (change.display_name, change.sitting_out) = (display_name(name.as_ref()), *sitting_out);
        }
        TableEvent::SeatLeft { player, cause, .. } => {
            (change.player_id, change.leave_reason) = (player.to_string(), leave_reason(*cause).into());
            if let LeaveCause::Eliminated { hand, stack } = *cause {
                (change.hand_number, change.starting_stack) = (saturating_i32(hand), chips_to_i64(stack));
            }
        }
        TableEvent::LeavesAfterPlay { .. } => change.plays_on = true,
        TableEvent::FoundAbsent { hand, .. } => change.hand_number = saturating_i32(*hand),
        TableEvent::DeckOpened { hand, auditor, reason, quiet } if is_auditor => {
            (change.hand_number, change.quiet) = (saturating_i32(*hand), *quiet);
            (change.opened_by, change.reason) = (auditor.to_string(), reason.to_string());
        }
        TableEvent::DeckOpened { quiet: true, .. } => return None,
        // Only auditors may learn who opened a deck. Hide the request ID too, because the auditor chose it and it may
        // identify their investigation.
        TableEvent::DeckOpened { hand, .. } => {
            (change.hand_number, change.request_id, change.actor) = (saturating_i32(*hand), String::new(), None);
        }
        _ => {}
    }
    Some(change)
}

/// Returns an event's change type, the seat that it affects and the chips that it moves.
const fn classify_event(event: &TableEvent) -> (Type, Option<Seat>, Chips) {
    let none = Chips::ZERO;
    match *event {
        TableEvent::TableCreated => (Type::Created, None, none),
        TableEvent::SettingsChanged(_) => (Type::SettingsChanged, None, none),
        TableEvent::SeatTaken { seat, chips, .. } => (Type::SeatTaken, Some(seat), chips),
        TableEvent::ChipsAdded { seat, chips, .. } => (Type::ChipsAdded, Some(seat), chips),
        TableEvent::SeatLeft { seat, chips, .. } => (Type::SeatLeft, Some(seat), chips),
        TableEvent::SatOut { seat, sitting_out: true } => (Type::SatOut, Some(seat), none),
        TableEvent::SatOut { seat, sitting_out: false } => (Type::SatIn, Some(seat), none),
        TableEvent::FoundAbsent { seat, .. } => (Type::FoundAbsent, Some(seat), none),
        TableEvent::LeavesAfterHand { seat } | TableEvent::LeavesAfterPlay { seat, removed: false } => {
            (Type::LeavesAfterHand, Some(seat), none)
        }
        TableEvent::Removed { seat } | TableEvent::LeavesAfterPlay { seat, removed: true } => {
            (Type::Removed, Some(seat), none)
        }
        TableEvent::ConnectionChanged { seat, connected: false } => (Type::Disconnected, Some(seat), none),
        TableEvent::ConnectionChanged { seat, connected: true } => (Type::Reconnected, Some(seat), none),
        TableEvent::CardKeySet { seat, .. } => (Type::CardKeySet, Some(seat), none),
        TableEvent::CutPledged { seat, .. } => (Type::CutPledged, Some(seat), none),
        TableEvent::RakeCollected { chips } => (Type::RakeCollected, None, chips),
        TableEvent::DeckOpened { .. } => (Type::DeckOpened, None, none),
        TableEvent::RanOutOfChips { seat } => (Type::RanOutOfChips, Some(seat), none),
        TableEvent::ClosesAfterHand => (Type::ClosesAfterHand, None, none),
        TableEvent::TableClosed => (Type::Closed, None, none),
    }
}

fn unreadable_entry(subject: Option<Subject>, fault: Fault) -> pb::UnreadableEntry {
    let reason = match fault {
        Fault::Missing => pb::UnreadableReason::Missing,
        Fault::Changed => pb::UnreadableReason::Changed,
        Fault::Invalid => pb::UnreadableReason::Invalid,
    };
    let text = subject.as_ref().map_or_else(|| fault.to_string(), |subject| format!("{subject}: {fault}"));
    let entry = pb::UnreadableEntry { reason: reason.into(), text, ..pb::UnreadableEntry::default() };

    match subject {
        Some(Subject::Hand { table, number, hand }) => pb::UnreadableEntry {
            table_id: table.to_string(),
            hand_id: hand.to_string(),
            number: saturating_i32(number),
            ..entry
        },
        Some(Subject::Table { table, seq }) => {
            pb::UnreadableEntry { table_id: table.to_string(), number: saturating_i32(seq.0), ..entry }
        }
        Some(Subject::Wallet { key, seq }) => {
            let player_id = key.owner().to_string();
            let currency = key.currency().to_string();
            pb::UnreadableEntry { player_id, currency, number: saturating_i32(seq.0), ..entry }
        }
        None => entry,
    }
}

pub fn parse_old_size(size: i64) -> Result<u64, BadRequest> {
    u64::try_from(size).map_err(|_| invalid_field("old_size", "the size of a checkpoint: 0 or more"))
}

pub fn checkpoint_response<'a>(
    latest: LatestCheckpoint,
    keys: impl Iterator<Item = &'a Verifier>,
) -> pb::GetCheckpointResponse {
    pb::GetCheckpointResponse {
        size: i64::try_from(latest.checkpoint.head().size).unwrap_or(i64::MAX),
        checkpoint: latest.note,
        consistency_proof: latest.consistency.iter().map(|hash| hash.0.to_vec()).collect(),
        verifier_keys: keys.map(ToString::to_string).collect(),
    }
}

//! The columns for lists of recorded data, such as tables, hands, wallets and transfers.

use super::Cell::{self, Absent, Currency, Ids, Integer, TableName};
use super::{Column, actors, detail, shown};
use crate::pb;

pub(crate) const TABLES: &[Column<(pb::TableSettings, pb::TableSummary)>] = &[
    shown("table_id", "Id", |(_, table)| Cell::text(&table.table_id)),
    shown("table_name", "Name", |(settings, _)| Cell::text(&settings.display_name)),
    shown("status", "Status", |(_, table)| Cell::text(table_status(table))),
    shown("currency", "Currency", |(settings, _)| Currency(settings.currency.clone())),
    // Omit a tournament's stakes. The list has only those of the first level, which could be mistaken for the current
    // stakes.
    shown("small_bet", "Small bet", |(settings, _)| {
        small_bet(settings.stakes.filter(|_| settings.tournament.is_none()))
    }),
    shown("seat_count", "Seats", |(settings, _)| Integer(settings.seat_count.into())),
    shown("player_ids", "Players", |(_, table)| Ids(table.player_ids.clone())),
];

pub(crate) const HANDS: &[Column<pb::HandSummary>] = &[
    shown("hand_id", "Id", |hand| Cell::text(&hand.hand_id)),
    shown("start_time", "Began", |hand| Cell::time(hand.start_time)),
    detail("end_time", |hand| Cell::time(hand.end_time)),
    detail("table_id", |hand| Cell::text(&hand.table_id)),
    shown("table_name", "Table", |hand| TableName(hand.table_id.clone())),
    shown("hand_number", "Hand", |hand| Integer(hand.hand_number.into())),
    shown("status", "Status", |hand| Cell::text(hand_status(hand.status()))),
    shown("currency", "Currency", |hand| Currency(hand.currency.clone())),
    detail("small_bet", |hand| small_bet(hand.stakes)),
    shown("total_pot", "Pot", |hand| Integer(hand.total_pot)),
    shown("rake", "Rake", |hand| Integer(hand.rake)),
    detail("player_ids", |hand| players(hand, |_| true)),
    shown("winner_ids", "Winners", |hand| players(hand, |player| player.won > 0)),
    detail("result", |hand| Cell::text(&hand.result)),
];

pub(crate) const WALLETS: &[Column<pb::Wallet>] = &[
    shown("player_id", "Player", |wallet| Cell::text(&wallet.player_id)),
    shown("currency", "Currency", |wallet| Currency(wallet.currency.clone())),
    shown("balance", "Balance", |wallet| Integer(wallet.balance)),
    shown("transfer_count", "Transfers", |wallet| Integer(wallet.seq.into())),
];

/// Returns the columns of staff records. The case columns are opt-in, because the released CSV format lacks them.
pub(crate) fn staff_records(with_cases: bool) -> &'static [Column<pb::StaffRecord>] {
    if with_cases { STAFF_RECORDS } else { &STAFF_RECORDS[..STAFF_RECORDS.len() - 2] }
}

const STAFF_RECORDS: &[Column<pb::StaffRecord>] = &[
    shown("number", "Number", |record| Cell::Integer(record.number)),
    shown("time", "Time", |record| Cell::time(record.time)),
    shown("kind", "Kind", |record| {
        Cell::Text(record.kind().as_str_name().trim_start_matches("STAFF_RECORD_KIND_").to_lowercase())
    }),
    shown("subject", "Subject", |record| Cell::text(&record.subject)),
    shown("withdrawals", "Withdrawals", |record| match record.kind() {
        pb::StaffRecordKind::PlayerSuspended => {
            Cell::text(if record.block_withdrawals { "blocked" } else { "allowed" })
        }
        _ => Cell::Absent,
    }),
    shown("caller_name", "By", |record| Cell::text(&record.caller_name)),
    shown("reason", "Reason", |record| Cell::text(&record.reason)),
    detail("request_id", |record| Cell::text(&record.request_id)),
    shown("case_id", "Case", |record| Cell::text(&record.case_id)),
    shown("case_status", "Case status", |record| match record.case_status() {
        pb::CaseStatus::Unspecified => Cell::Absent,
        status => Cell::Text(status.as_str_name().trim_start_matches("CASE_STATUS_").to_lowercase()),
    }),
];

pub(crate) const TRANSFERS: &[Column<pb::Transfer>] = &[
    shown("player_id", "Player", |transfer| Cell::text(&transfer.player_id)),
    shown("currency", "Currency", |transfer| Currency(transfer.currency.clone())),
    detail("seq", |transfer| Integer(transfer.seq.into())),
    shown("time", "Time", |transfer| Cell::time(transfer.time)),
    shown("type", "Type", |transfer| {
        Cell::Text(transfer.r#type().as_str_name().trim_start_matches("TRANSFER_TYPE_").to_lowercase())
    }),
    shown("amount", "Amount", |transfer| Integer(transfer.amount)),
    shown("balance", "Balance", |transfer| Integer(transfer.balance)),
    detail("table_id", |transfer| Cell::text(&transfer.table_id)),
    shown("table_name", "Table", |transfer| TableName(transfer.table_id.clone())),
    shown("reference", "Reference", |transfer| Cell::text(&transfer.reference)),
    detail("request_id", |transfer| Cell::text(&transfer.request_id)),
    detail("actor_type", |transfer| transfer.actor.as_ref().map_or(Absent, actor_type)),
    detail("actor_name", |transfer| transfer.actor.as_ref().map_or(Absent, |actor| Cell::text(&actor.name))),
    shown("by", "By", |transfer| transfer.actor.as_ref().map(actors::describe).map_or(Absent, Cell::Text)),
];

/// The released columns of the console's `transfers.csv`, which end with `reference`.
pub(crate) const TRANSFERS_WITHOUT_ACTORS: &[Column<pb::Transfer>] = TRANSFERS.split_at(10).0;

pub(crate) const TABLE_CHANGES: &[Column<pb::TableChange>] = &[
    detail("seq", |change| Integer(change.seq.into())),
    shown("time", "Time", |change| Cell::time(change.time)),
    shown("type", "Change", |change| Cell::Text(change_type(change))),
    shown("player_id", "Player", |change| Cell::text(&change.player_id)),
    shown("chips", "Chips", |change| Integer(change.chips)),
    detail("request_id", |change| Cell::text(&change.request_id)),
    detail("actor_type", |change| change.actor.as_ref().map_or(Absent, actor_type)),
    detail("actor_name", |change| change.actor.as_ref().map_or(Absent, |actor| Cell::text(&actor.name))),
    shown("by", "By", |change| change.actor.as_ref().map(actors::describe).map_or(Absent, Cell::Text)),
    shown("details", "Details", |change| Cell::Text(change_details(change))),
];

pub(crate) const DECK_OPENINGS: &[Column<pb::DeckOpening>] = &[
    detail("time", |opening| Cell::time(opening.time)),
    detail("hand_id", |opening| Cell::text(&opening.hand_id)),
    detail("table_id", |opening| Cell::text(&opening.table_id)),
    detail("table_name", |opening| TableName(opening.table_id.clone())),
    detail("hand_number", |opening| Integer(opening.hand_number.into())),
    detail("opened_by", |opening| Cell::text(&opening.opened_by)),
    detail("caller_name", |opening| Cell::text(&opening.caller_name)),
    detail("reason", |opening| Cell::text(&opening.reason)),
    detail("quiet", |opening| Cell::Text(opening.quiet.to_string())),
];

pub(crate) fn change_type(change: &pb::TableChange) -> String {
    change.r#type().as_str_name().trim_start_matches("TABLE_CHANGE_TYPE_").to_lowercase()
}

pub(crate) fn change_details(change: &pb::TableChange) -> String {
    let mut details = change.changed_settings.clone();
    if change.leave_reason() != pb::LeaveReason::Unspecified {
        details.push(change.leave_reason().as_str_name().trim_start_matches("LEAVE_REASON_").to_lowercase());
    }
    details.extend((change.hand_number > 0).then(|| format!("hand {}", change.hand_number)));
    let flags = [(change.plays_on, "plays on"), (change.sitting_out, "sitting out"), (change.quiet, "quiet")];
    details.extend(flags.into_iter().filter(|(is_set, _)| *is_set).map(|(_, words)| words.to_owned()));
    details.join("; ")
}

fn actor_type(actor: &pb::Actor) -> Cell {
    Cell::Text(actor.r#type().as_str_name().trim_start_matches("ACTOR_TYPE_").to_lowercase())
}

fn table_status(table: &pb::TableSummary) -> &'static str {
    match table.status() {
        pb::TableStatus::Open if table.closing => "closing",
        pb::TableStatus::Open => "open",
        pb::TableStatus::Closed => "closed",
        pb::TableStatus::Unspecified => "unknown",
    }
}

fn small_bet(stakes: Option<pb::Stakes>) -> Cell {
    stakes.map_or(Absent, |stakes| Integer(stakes.small_bet))
}

fn hand_status(status: pb::HandStatus) -> &'static str {
    match status {
        pb::HandStatus::Playing => "playing",
        pb::HandStatus::PlayedOut => "played_out",
        pb::HandStatus::Settled => "settled",
        pb::HandStatus::Voided => "voided",
        pb::HandStatus::Unspecified => "unknown",
    }
}

fn players(hand: &pb::HandSummary, is_wanted: fn(&pb::HandSummaryPlayer) -> bool) -> Cell {
    Ids(hand.players.iter().filter(|player| is_wanted(player)).map(|player| player.player_id.clone()).collect())
}

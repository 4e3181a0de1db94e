//! The columns for lists of recorded data, such as tables, hands, wallets and transfers.

use super::Cell::{self, Absent, Currency, Ids, Integer, TableName};
use super::{Column, export_column, rare_column, visible_column};
use crate::pb;
use crate::pb::ActorType;
use crate::text::isolate_rtl;

pub(crate) const TABLES: &[Column<(pb::TableSettings, pb::TableSummary)>] = &[
    visible_column("table_id", "Id", |(_, table)| Cell::text(&table.table_id)),
    visible_column("table_name", "Name", |(settings, _)| Cell::text(&settings.display_name)),
    visible_column("status", "Status", |(_, table)| Cell::text(table_status_name(table))),
    visible_column("currency", "Currency", |(settings, _)| Currency(settings.currency.clone())),
    // Omit the stakes of a tournament table. Only the stakes of the first level are available here, and they could be
    // mistaken for the current stakes.
    visible_column("small_bet", "Small bet", |(settings, _)| {
        small_bet_cell(if settings.tournament.is_some() { None } else { settings.stakes })
    }),
    visible_column("seat_count", "Seats", |(settings, _)| Integer(settings.seat_count.into())),
    visible_column("player_ids", "Players", |(_, table)| Ids(table.player_ids.clone())),
];

pub(crate) const HANDS: &[Column<pb::HandSummary>] = &[
    visible_column("hand_id", "Id", |hand| Cell::text(&hand.hand_id)),
    visible_column("start_time", "Began", |hand| Cell::time(hand.start_time)),
    export_column("end_time", |hand| Cell::time(hand.end_time)),
    export_column("table_id", |hand| Cell::text(&hand.table_id)),
    visible_column("table_name", "Table", |hand| TableName(hand.table_id.clone())),
    visible_column("hand_number", "Hand", |hand| Integer(hand.hand_number.into())),
    visible_column("status", "Status", |hand| Cell::text(hand_status_name(hand.status()))),
    visible_column("currency", "Currency", |hand| Currency(hand.currency.clone())),
    export_column("small_bet", |hand| small_bet_cell(hand.stakes)),
    visible_column("total_pot", "Pot", |hand| Integer(hand.total_pot)),
    visible_column("rake", "Rake", |hand| Integer(hand.rake)),
    export_column("player_ids", |hand| player_ids_cell(hand, |_| true)),
    visible_column("winner_ids", "Winners", |hand| player_ids_cell(hand, |player| player.won > 0)),
    export_column("result", |hand| Cell::text(&hand.result)),
];

pub(crate) const WALLETS: &[Column<pb::Wallet>] = &[
    visible_column("player_id", "Player", |wallet| Cell::text(&wallet.player_id)),
    visible_column("currency", "Currency", |wallet| Currency(wallet.currency.clone())),
    visible_column("balance", "Balance", |wallet| Integer(wallet.balance)),
    visible_column("transfer_count", "Transfers", |wallet| Integer(wallet.seq.into())),
];

/// Returns the columns of staff records. The columns about suspension cases are included only if `with_cases` is set,
/// because the released CSV format does not have them.
pub(crate) fn staff_record_columns(with_cases: bool) -> &'static [Column<pb::StaffRecord>] {
    if with_cases { STAFF_RECORDS } else { &STAFF_RECORDS[..STAFF_RECORDS.len() - 2] }
}

const STAFF_RECORDS: &[Column<pb::StaffRecord>] = &[
    visible_column("number", "Number", |record| Cell::Integer(record.number)),
    visible_column("time", "Time", |record| Cell::time(record.time)),
    visible_column("kind", "Kind", |record| {
        Cell::Text(record.kind().as_str_name().trim_start_matches("STAFF_RECORD_KIND_").to_lowercase())
    }),
    visible_column("subject", "Subject", |record| Cell::text(&record.subject)),
    visible_column("withdrawals", "Withdrawals", |record| match record.kind() {
        pb::StaffRecordKind::PlayerSuspended => {
            Cell::text(if record.block_withdrawals { "blocked" } else { "allowed" })
        }
        _ => Cell::Absent,
    }),
    visible_column("caller_name", "By", |record| Cell::text(&record.caller_name)),
    visible_column("reason", "Reason", |record| Cell::text(&record.reason)),
    export_column("request_id", |record| Cell::text(&record.request_id)),
    visible_column("case_id", "Case", |record| Cell::text(&record.case_id)),
    visible_column("case_status", "Case status", |record| match record.case_status() {
        pb::CaseStatus::Unspecified => Cell::Absent,
        status => Cell::Text(status.as_str_name().trim_start_matches("CASE_STATUS_").to_lowercase()),
    }),
];

pub(crate) const ALL_TRANSFER_COLUMNS: &[Column<pb::Transfer>] = &[
    visible_column("player_id", "Player", |transfer| Cell::text(&transfer.player_id)),
    visible_column("currency", "Currency", |transfer| Currency(transfer.currency.clone())),
    export_column("seq", |transfer| Integer(transfer.seq.into())),
    visible_column("time", "Time", |transfer| Cell::time(transfer.time)),
    visible_column("type", "Type", |transfer| {
        let name = transfer.r#type().as_str_name().trim_start_matches("TRANSFER_TYPE_").to_lowercase();
        if transfer.seized { Cell::Labelled(name, "seizure") } else { Cell::Text(name) }
    }),
    visible_column("amount", "Amount", |transfer| Integer(transfer.amount)),
    visible_column("balance", "Balance", |transfer| Integer(transfer.balance)),
    export_column("table_id", |transfer| Cell::text(&transfer.table_id)),
    visible_column("table_name", "Table", |transfer| TableName(transfer.table_id.clone())),
    visible_column("reference", "Reference", |transfer| Cell::text(&transfer.reference)),
    export_column("request_id", |transfer| Cell::text(&transfer.request_id)),
    export_column("actor_type", |transfer| transfer.actor.as_ref().map_or(Absent, actor_type_cell)),
    export_column("actor_name", |transfer| transfer.actor.as_ref().map_or(Absent, |actor| Cell::text(&actor.name))),
    visible_column("by", "By", |transfer| transfer.actor.as_ref().map(describe_actor).map_or(Absent, Cell::Text)),
    export_column("seized", |transfer| Cell::Boolean(transfer.seized)),
    rare_column("paid_player_id", "To", |transfer| Cell::text(&transfer.paid_player_id)),
    rare_column("paying_player_id", "From", |transfer| Cell::text(&transfer.paying_player_id)),
];

/// The columns of CSV, which end before `seized`. The files of the house and the pool have all, to name the players.
pub(crate) const TRANSFERS: &[Column<pb::Transfer>] = ALL_TRANSFER_COLUMNS.split_at(14).0;

/// The columns that the console's `transfers.csv` has in its released format, up to and including `reference`.
pub(crate) const TRANSFERS_WITHOUT_ACTORS: &[Column<pb::Transfer>] = TRANSFERS.split_at(10).0;

pub(crate) const TABLE_CHANGES: &[Column<pb::TableChange>] = &[
    export_column("seq", |change| Integer(change.seq.into())),
    visible_column("time", "Time", |change| Cell::time(change.time)),
    visible_column("type", "Change", |change| Cell::Text(format_change_type(change))),
    visible_column("player_id", "Player", |change| Cell::text(&change.player_id)),
    visible_column("chips", "Chips", |change| Integer(change.chips)),
    export_column("request_id", |change| Cell::text(&change.request_id)),
    export_column("actor_type", |change| change.actor.as_ref().map_or(Absent, actor_type_cell)),
    export_column("actor_name", |change| change.actor.as_ref().map_or(Absent, |actor| Cell::text(&actor.name))),
    visible_column("by", "By", |change| change.actor.as_ref().map(describe_actor).map_or(Absent, Cell::Text)),
    visible_column("details", "Details", |change| Cell::Text(format_change_details(change))),
];

pub(crate) const DECK_OPENINGS: &[Column<pb::DeckOpening>] = &[
    export_column("time", |opening| Cell::time(opening.time)),
    export_column("hand_id", |opening| Cell::text(&opening.hand_id)),
    export_column("table_id", |opening| Cell::text(&opening.table_id)),
    export_column("table_name", |opening| TableName(opening.table_id.clone())),
    export_column("hand_number", |opening| Integer(opening.hand_number.into())),
    export_column("opened_by", |opening| Cell::text(&opening.opened_by)),
    export_column("caller_name", |opening| Cell::text(&opening.caller_name)),
    export_column("reason", |opening| Cell::text(&opening.reason)),
    export_column("quiet", |opening| Cell::Text(opening.quiet.to_string())),
];

pub(crate) fn format_change_type(change: &pb::TableChange) -> String {
    change.r#type().as_str_name().trim_start_matches("TABLE_CHANGE_TYPE_").to_lowercase()
}

pub(crate) fn format_change_details(change: &pb::TableChange) -> String {
    let mut details = change.changed_settings.clone();
    if change.leave_reason() != pb::LeaveReason::Unspecified {
        details.push(change.leave_reason().as_str_name().trim_start_matches("LEAVE_REASON_").to_lowercase());
    }
    if change.hand_number > 0 {
        details.push(format!("hand {}", change.hand_number));
    }
    let flags = [(change.plays_on, "plays on"), (change.sitting_out, "sitting out"), (change.quiet, "quiet")];
    details.extend(flags.into_iter().filter(|(is_set, _)| *is_set).map(|(_, words)| words.to_owned()));
    details.join("; ")
}

fn actor_type_cell(actor: &pb::Actor) -> Cell {
    Cell::Text(actor.r#type().as_str_name().trim_start_matches("ACTOR_TYPE_").to_lowercase())
}

fn table_status_name(table: &pb::TableSummary) -> &'static str {
    match table.status() {
        pb::TableStatus::Open if table.closing => "closing",
        pb::TableStatus::Open => "open",
        pb::TableStatus::Closed => "closed",
        pb::TableStatus::Unspecified => "unknown",
    }
}

fn small_bet_cell(stakes: Option<pb::Stakes>) -> Cell {
    stakes.map_or(Absent, |stakes| Integer(stakes.small_bet))
}

fn hand_status_name(status: pb::HandStatus) -> &'static str {
    match status {
        pb::HandStatus::Playing => "playing",
        pb::HandStatus::PlayedOut => "played_out",
        pb::HandStatus::Settled => "settled",
        pb::HandStatus::Voided => "voided",
        pb::HandStatus::Unspecified => "unknown",
    }
}

fn player_ids_cell(hand: &pb::HandSummary, is_wanted: fn(&pb::HandSummaryPlayer) -> bool) -> Cell {
    Ids(hand.players.iter().filter(|player| is_wanted(player)).map(|player| player.player_id.clone()).collect())
}

// Formats who caused an event as human-readable text. The code that prints the text must escape it for its output
// format.

/// Describes an actor, as in `player ann` or `caller "support"`. A caller's name is quoted so that it cannot be
/// mistaken for another actor.
pub(crate) fn describe_actor(actor: &pb::Actor) -> String {
    let who = match actor.r#type() {
        ActorType::Player => format!("player {}", actor.name),
        ActorType::Caller if actor.name.is_empty() => "an unnamed caller".to_owned(),
        ActorType::Caller => format!("caller \"{}\"", isolate_rtl(&actor.name.replace('"', "\"\""))),
        ActorType::Dealer if actor.indirect => return "the dealer, cause not found".to_owned(),
        ActorType::Dealer => "the dealer".to_owned(),
        ActorType::Unspecified => "an unknown actor".to_owned(),
    };
    if actor.indirect { format!("the dealer, after a request by {who}") } else { who }
}

/// Describes all actors of an event, or returns `None` if it has none.
pub(crate) fn describe_event_actors(event: &pb::GameEvent) -> Option<String> {
    let all: Vec<_> = event.actor.iter().chain(&event.cut_actors).map(describe_actor).collect();
    (!all.is_empty()).then(|| all.join(", "))
}

//! The columns and notes of the books, statements, balances and payments.

use super::Cell::{self, Absent, Currency, Integer};
use super::{Column, export_column, rare_column, visible_column};
use crate::pb;

/// What the chips owed to players leave out.
pub(crate) const OWED_NOTE: &str = "\
Only chips that the dealer holds are counted. You may also owe balances in seamless wallets, and prizes
whose entries you have withdrawn. Chips without value, such as tournament chips or play money, are not a debt.";

/// What a statement's result leaves out.
pub(crate) const STATEMENT_NOTE: &str = "\
The result covers only hands played with these chips. Payments into and out of seamless wallets count as withdrawals and
deposits. Tournament chips and play money have no value, and have statements of their own.";

pub(crate) const STANDBY_NOTE: &str = "These figures come from a standby database. They are provisional until it has \
    replayed a commit from 5 minutes after their end. If it lags, or the primary is idle, ask a dealer on the primary.";

pub(crate) const BOOKS: &[Column<pb::BooksRow>] = &[
    export_column("currency", |row| Currency(row.currency.clone())),
    export_column("status", |row| status_cell(row.provisional)),
    visible_column("day", "Day", |row| Cell::text(&row.day)),
    export_column("start_time", |row| Cell::time(row.start_time)),
    export_column("end_time", |row| Cell::time(row.end_time)),
    visible_column("opening_total", "Opening", |row| Integer(row.opening.unwrap_or_default().total)),
    export_column("opening_in_wallets", |row| Integer(row.opening.unwrap_or_default().in_wallets)),
    export_column("opening_at_seats", |row| Integer(row.opening.unwrap_or_default().at_seats)),
    export_column("opening_uncollected_rake", |row| Integer(row.opening.unwrap_or_default().uncollected_rake)),
    export_column("opening_in_house_wallet", |row| Integer(row.opening.unwrap_or_default().in_house_wallet)),
    visible_column("deposits", "Deposits", |row| Integer(row.deposits)),
    visible_column("withdrawals", "Withdrawals", |row| Integer(row.withdrawals)),
    visible_column("rake", "Rake", |row| Integer(row.rake)),
    visible_column("closing_total", "Closing", |row| Integer(row.closing.unwrap_or_default().total)),
    visible_column("closing_in_wallets", "In wallets", |row| Integer(row.closing.unwrap_or_default().in_wallets)),
    visible_column("closing_at_seats", "At seats", |row| Integer(row.closing.unwrap_or_default().at_seats)),
    visible_column("closing_uncollected_rake", "Uncollected", |row| {
        Integer(row.closing.unwrap_or_default().uncollected_rake)
    }),
    visible_column("closing_in_house_wallet", "House", |row| Integer(row.closing.unwrap_or_default().in_house_wallet)),
    visible_column("bonuses", "Bonuses", |row| Integer(row.bonuses)),
    visible_column("refunds", "Refunds", |row| Integer(row.refunds)),
    rare_column("entries", "Entries", |row| Integer(row.entries)),
    rare_column("returned_entries", "Returned entries", |row| Integer(row.returned_entries)),
    rare_column("prizes", "Prizes", |row| Integer(row.prizes)),
    rare_column("fees", "Fees", |row| Integer(row.fees)),
    rare_column("corrections", "Corrections", |row| Integer(row.corrections)),
    rare_column("guarantees", "Guarantees", |row| Integer(row.guarantees)),
    export_column("opening_in_prize_pool", |row| Integer(row.opening.unwrap_or_default().in_prize_pool)),
    rare_column("closing_in_prize_pool", "Prize pool", |row| Integer(row.closing.unwrap_or_default().in_prize_pool)),
];

/// Returns what the room owes its players.
pub(crate) const fn owed_to_players(chips: pb::ChipBalances) -> i64 {
    chips.in_wallets.saturating_add(chips.at_seats).saturating_add(chips.in_prize_pool)
}

/// Whether the player had no chips at any time of the statement.
pub(crate) fn is_empty_statement(row: &pb::StatementRow) -> bool {
    [row.opening.unwrap_or_default().total, row.deposits, row.bonuses, row.refunds, row.prizes, row.returned_entries]
        == [0; 6]
}

pub(crate) const CURRENT_BOOKS: &[Column<pb::CurrencyBooks>] = &[
    visible_column("currency", "Currency", |books| Currency(books.currency.clone())),
    visible_column("deposits", "Deposits", |books| Integer(books.deposits)),
    visible_column("withdrawals", "Withdrawals", |books| Integer(books.withdrawals)),
    visible_column("in_wallets", "In wallets", |books| Integer(books.in_wallets)),
    visible_column("at_seats", "At seats", |books| Integer(books.at_seats)),
    visible_column("uncollected_rake", "Uncollected", |books| Integer(books.uncollected_rake)),
    visible_column("in_house_wallet", "House", |books| Integer(books.in_house_wallet)),
    visible_column("difference", "Difference", |books| Integer(books.difference)),
    rare_column("in_prize_pool", "Prize pool", |books| Integer(books.in_prize_pool)),
];

pub(crate) const STATEMENT: &[Column<pb::StatementRow>] = &[
    export_column("player_id", |row| Cell::text(&row.player_id)),
    export_column("currency", |row| Currency(row.currency.clone())),
    export_column("status", |row| status_cell(row.provisional)),
    visible_column("day", "Day", |row| Cell::text(&row.day)),
    export_column("start_time", |row| Cell::time(row.start_time)),
    export_column("end_time", |row| Cell::time(row.end_time)),
    visible_column("opening_total", "Opening", |row| Integer(row.opening.unwrap_or_default().total)),
    export_column("opening_in_wallets", |row| Integer(row.opening.unwrap_or_default().in_wallets)),
    export_column("opening_at_seats", |row| Integer(row.opening.unwrap_or_default().at_seats)),
    visible_column("deposits", "Deposits", |row| Integer(row.deposits)),
    visible_column("withdrawals", "Withdrawals", |row| Integer(row.withdrawals)),
    visible_column("result", "Result", |row| Integer(row.result)),
    visible_column("closing_total", "Closing", |row| Integer(row.closing.unwrap_or_default().total)),
    visible_column("closing_in_wallets", "In wallet", |row| Integer(row.closing.unwrap_or_default().in_wallets)),
    visible_column("closing_at_seats", "At seats", |row| Integer(row.closing.unwrap_or_default().at_seats)),
    visible_column("bonuses", "Bonuses", |row| Integer(row.bonuses)),
    visible_column("refunds", "Refunds", |row| Integer(row.refunds)),
    rare_column("entries", "Entries", |row| Integer(row.entries)),
    rare_column("returned_entries", "Returned entries", |row| Integer(row.returned_entries)),
    rare_column("prizes", "Prizes", |row| Integer(row.prizes)),
    rare_column("fees", "Fees", |row| Integer(row.fees)),
    rare_column("corrections", "Corrections", |row| Integer(row.corrections)),
];

pub(crate) const BALANCES: &[Column<pb::PlayerBalance>] = &[
    visible_column("player_id", "Player", |row| Cell::text(&row.player_id)),
    export_column("currency", |row| Currency(row.currency.clone())),
    export_column("status", |row| status_cell(row.provisional)),
    export_column("time", |row| Cell::time(row.time)),
    visible_column("in_wallet", "In wallet", |row| Integer(row.in_wallet)),
    visible_column("at_seats", "At seats", |row| Integer(row.at_seats)),
    visible_column("total", "Total", |row| Integer(row.total)),
];

pub(crate) const PAYMENTS: &[Column<pb::Transfer>] = &[
    visible_column("time", "Time", |payment| Cell::time(payment.time)),
    visible_column("player_id", "Player", |payment| Cell::text(&payment.player_id)),
    visible_column("currency", "Currency", |payment| Currency(payment.currency.clone())),
    export_column("seq", |payment| Integer(payment.seq.into())),
    visible_column("type", "Type", |payment| Cell::Text(payment_type(payment))),
    visible_column("amount", "Amount", |payment| Integer(payment.amount)),
    export_column("balance", |payment| Integer(payment.balance)),
    visible_column("reference", "Reference", |payment| Cell::text(&payment.reference)),
    export_column("request_id", |payment| Cell::text(&payment.request_id)),
    visible_column("caller_name", "Caller", |payment| {
        payment.actor.as_ref().map_or(Absent, |actor| Cell::text(&actor.name))
    }),
];

fn status_cell(is_provisional: bool) -> Cell {
    Cell::text(if is_provisional { "provisional" } else { "final" })
}

pub(crate) fn payment_type(payment: &pb::Transfer) -> String {
    let name = payment.r#type().as_str_name().trim_start_matches("TRANSFER_TYPE_");
    if payment.seized { "seizure".to_owned() } else { name.to_lowercase() }
}

/// Splits a response into the books of the requested `currency`, followed by those of the others.
pub(crate) fn split_current_books(currency: &str, response: pb::GetBooksResponse) -> Vec<pb::CurrencyBooks> {
    let requested = pb::CurrencyBooks {
        currency: currency.to_owned(),
        deposits: response.deposits,
        withdrawals: response.withdrawals,
        in_wallets: response.in_wallets,
        at_seats: response.at_seats,
        uncollected_rake: response.uncollected_rake,
        in_house_wallet: response.in_house_wallet,
        in_prize_pool: response.in_prize_pool,
        difference: response.difference,
    };
    std::iter::once(requested).chain(response.other_currencies).collect()
}

//! Compares stored balances and results with the replay, and checks that each currency balances separately.

use crate::audit::context::{Findings, Inputs, format_list};
use crate::audit::data::{Finding, FindingLocation};
use crate::engine::{Currency, PlayerId, Seat, Table};
use crate::ledger::{PlayerResult, WalletKey, results};
use crate::record::Seq;
use crate::replay::{PlayedHand, PlayedWallet};
use crate::store::{AuditedHand, StoreError, StoredTable, StoredWallet};

/// Checks that the chips of each currency add up to its deposits minus withdrawals.
pub async fn check_chip_totals(inputs: &Inputs<'_>, findings: &mut Findings) -> Result<(), StoreError> {
    let totals = inputs.store.parts().log_audit.chip_totals_by_currency().await;
    for (currency, total) in findings.report_if_corrupt(&FindingLocation::default(), totals)?.unwrap_or_default() {
        let chips = total.in_wallets + total.at_tables;
        findings.add_chips(&currency, chips);
        if chips != total.deposited {
            let is_default = currency.is_empty();
            findings.add(if is_default { Finding::Total(total) } else { Finding::CurrencyTotal { currency, total } });
        }
    }
    Ok(())
}

/// Reports a finding if the currency `found` differs from the currency in the table's first record.
pub fn compare_currency(findings: &mut Findings, at: &FindingLocation, label: &str, found: &str, first: &Currency) {
    let describe = |name: &str| if name.is_empty() { "the default one".to_owned() } else { format!("{name:?}") };
    if found != first.as_str() {
        findings.compare_stored_value(at, label, &describe(found), &describe(first.as_str()));
    }
}

/// Compares the players and balances in `row` with the replayed `table`. First subtracts `newer_results`, which
/// belong to a hand that ended after the row was read.
pub fn compare_players_and_chips(
    findings: &mut Findings,
    at: &FindingLocation,
    row: &StoredTable,
    table: &Table,
    newer_results: &[PlayerResult],
) {
    let state = table.state();
    let chips = table.chips();
    let newer_gains = |seat| newer_results.iter().filter(move |result| result.seat == seat).map(PlayerResult::gain);
    for seat in Seat::all() {
        let player = state.seats[seat].as_ref().map(|occupant| &occupant.player);
        let at = FindingLocation { player: player.map(WalletKey::in_default_currency), ..at.clone() };
        let name = |player: Option<&PlayerId>| player.map_or("nobody".to_owned(), ToString::to_string);
        findings.compare_stored_value(
            &at,
            &format!("the player of seat {seat}"),
            &name(row.players[seat].as_ref()),
            &name(player),
        );
        let expected = chips.seats[seat].units() - newer_gains(seat).sum::<i64>();
        findings.compare_balance(&at, &format!("the balance of seat {seat}"), row.chips.seats[seat].units(), expected);
    }

    let rake = chips.rake.units() - newer_results.iter().map(|result| result.rake.units()).sum::<i64>();
    findings.compare_balance(at, "the rake", row.chips.rake.units(), rake);
    findings.compare_balance(at, "the bank", row.bank, chips.total().units());
}

pub fn compare_results(findings: &mut Findings, at: &FindingLocation, stored: &AuditedHand, played: &PlayedHand) {
    // Skip the results if the replayed hand is still open, because the hand may have ended between reading its
    // records and reading its results.
    if !played.hand.is_open() {
        let expected = results(&played.hand);
        if stored.results != expected {
            let only_stored = describe_unmatched_results(&stored.results, &expected);
            let only_expected = describe_unmatched_results(&expected, &stored.results);
            findings.compare_stored_value(at, "the result", &only_stored, &only_expected);
        }
    }
}

/// Describes the entries of `results` that are missing from `others`.
fn describe_unmatched_results(results: &[PlayerResult], others: &[PlayerResult]) -> String {
    let describe = |result: &PlayerResult| {
        let PlayerResult { player, seat, put_in, won, rake } = result;
        format!("{put_in} put in, {won} won and {rake} of rake for {player} in seat {seat}")
    };
    format_list(results.iter().filter(|result| !others.contains(result)).map(describe))
}

pub fn compare_wallet(findings: &mut Findings, at: &FindingLocation, row: &StoredWallet, wallet: &PlayedWallet) {
    if row.tip.seq == Seq(0) {
        findings.add(Finding::Record { at: at.clone(), what: "it has no records".to_owned() });
    }
    findings.compare_tip(at, row.tip, wallet.tip);
    findings.compare_balance(at, "the balance", row.balance, wallet.balance.units());
}

//! Compares a table's row with the result of its replay.

use super::{TableReaders, TableReplay};
use crate::audit::context::Audit;
use crate::audit::{Finding, FindingLocation};
use crate::engine::{PlayerId, Seat, Table};
use crate::ledger::{HandId, PlayerResult};
use crate::replay::PlayedTable;
use crate::store::{StoreError, StoredTable};

impl Audit<'_> {
    /// Checks that any records, transfers and hands that `row` does not cover were stored after `row` was read. To do
    /// so, reads the table's row again.
    pub(super) async fn check_records_newer_than_row(
        &mut self,
        replay: &mut TableReplay<'_>,
        row: &StoredTable,
        readers: &mut TableReaders<'_>,
    ) -> Result<(), StoreError> {
        let at = FindingLocation::table(replay.id);
        let highest_record = self.highest_row_number(&at, &mut readers.records).await?;
        let highest_transfer = self.highest_row_number(&at, &mut readers.transfers).await?;
        let highest_hand = self.highest_row_number(&at, &mut readers.hands).await?;
        let row_covers_all = highest_record.max(highest_transfer) <= row.record.seq.0 && highest_hand <= row.hands;
        if row_covers_all && !replay.has_ended {
            return Ok(());
        }

        let current = self.store.table(replay.id).await;
        let Some(Some(current)) = self.report_if_corrupt(&at, current)? else { return Ok(()) };

        let seq = current.record.seq.0;
        for (kind, highest, last) in [
            ("record", highest_record, seq),
            ("transfer", highest_transfer, seq),
            ("hand", highest_hand, current.hands),
        ] {
            if highest > last {
                let what = format!("there is a {kind} {highest}, but the last one should be {last}");
                self.add_finding(Finding::Record { at: at.clone(), what });
            }
        }

        // The old row shows a finished hand as open. If that hand had only just ended, the new row would differ.
        if replay.has_ended && current.latest == row.latest {
            replay.newer_results.clear();
            self.add_finding(Finding::Record { at, what: "the latest hand is open, but it has an end".to_owned() });
        }
        Ok(())
    }

    /// Compares the replay with the table's row: the last record, the hands, the players and the balances.
    pub(super) async fn compare_with_row(
        &mut self,
        replay: &TableReplay<'_>,
        row: &StoredTable,
    ) -> Result<(), StoreError> {
        let at = FindingLocation::table(replay.id);
        let Some(PlayedTable { table, tip, .. }) = &replay.table else {
            self.add_finding(Finding::Record { at, what: "it has no record that can be read".to_owned() });
            return Ok(());
        };

        self.compare_tip(&at, row.record.tip(), *tip);
        self.compare_stored_value(&at, "the number of hands", &row.hands, &replay.hands);
        let describe = |hand: Option<HandId>| hand.map_or("nothing".to_owned(), |hand| hand.to_string());
        let latest_in_row = row.latest.map(|latest| latest.id);
        let latest_in_replay = replay.latest.map(|(id, _)| id);
        self.compare_stored_value(&at, "the latest hand", &describe(latest_in_row), &describe(latest_in_replay));
        self.compare_stored_value(&at, "the hash of the last hand that is over", &row.last_hand, &replay.last_hand);

        self.compare_players_and_chips(&at, row, table, &replay.newer_results);

        let Some(currency) = &replay.currency else { return Ok(()) };
        self.compare_columns(replay.id, currency, tip.seq, table.state()).await
    }

    /// Compares the players and balances in `row` with the replayed `table`. First subtracts `newer_results`, which
    /// belong to a hand that ended after the row was read.
    fn compare_players_and_chips(
        &mut self,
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
            let at = FindingLocation { player: player.cloned(), ..at.clone() };
            let name = |player: Option<&PlayerId>| player.map_or("nobody".to_owned(), ToString::to_string);
            self.compare_stored_value(
                &at,
                &format!("the player of seat {seat}"),
                &name(row.players[seat].as_ref()),
                &name(player),
            );
            let expected = chips.seats[seat].units() - newer_gains(seat).sum::<i64>();
            self.compare_balance(&at, &format!("the balance of seat {seat}"), row.chips.seats[seat].units(), expected);
        }

        let rake = chips.rake.units() - newer_results.iter().map(|result| result.rake.units()).sum::<i64>();
        self.compare_balance(at, "the rake", row.chips.rake.units(), rake);
        self.compare_balance(at, "the bank", row.bank, chips.total().units());
    }
}

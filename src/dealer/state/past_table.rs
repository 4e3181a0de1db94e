//! Rebuilds a table as it was after one of its earlier records.

use super::State;
use super::table::{CachedTable, LoadedHand};
use crate::dealer::error::DealerError;
use crate::engine::{Chips, Hand, Outcome, PerSeat, Seat, Table, TableChips, TableEvent, TableState};
use crate::ledger::{Seq, TableId};
use crate::record::{TableRecord, Tip};
use crate::replay::PlayedHand;

/// The number of table records to read per page.
const PAGE_SIZE: u32 = 50;

/// The stacks being reconstructed. A seat's stack is complete once the backward search reaches the player's last hand
/// or buy-in.
struct Stacks {
    chips: PerSeat<Chips>,
    incomplete: Vec<Seat>,
}

impl Stacks {
    fn add(&mut self, seat: Seat, chips: Chips) {
        if self.incomplete.contains(&seat) {
            self.chips[seat] += chips;
        }
    }

    fn add_starting_stack(&mut self, seat: Seat, chips: Chips) {
        self.add(seat, chips);
        self.incomplete.retain(|other| *other != seat);
    }

    fn add_hand(&mut self, hand: &Hand) {
        let brought = hand.players().map(|(seat, player)| (seat, player.brought));
        for (seat, chips) in if hand.outcome() == Some(&Outcome::Settled) { hand.stacks() } else { brought.collect() } {
            self.add_starting_stack(seat, chips);
        }
    }
}

impl State {
    /// Rebuilds the table as of `record`, with its latest hand at that time. The result is only suitable for views,
    /// because it has no rake and no position in the store.
    pub async fn rebuild_past_table(
        &self,
        current: &CachedTable,
        (tip, record): (Tip, TableRecord),
        hands: u64,
        latest: Option<LoadedHand>,
    ) -> Result<CachedTable, DealerError> {
        let (hand, latest) = latest.map(|loaded| (loaded.hand, loaded.cached)).unzip();
        let hand = hand.unwrap_or_default();
        let seats = self.compute_past_stacks(current.id, tip.seq, &record.state, hands, &hand).await?;
        let table = Table::restore(record.state, TableChips { seats, rake: Chips::ZERO }, hands, hand);
        let changed_at = record.origin.at;
        let epoch = current.epoch;
        Ok(CachedTable { tip, public_tip: tip, changed_at, epoch, latest, ..CachedTable::new(current.id, table) })
    }

    /// Computes the stacks as of record `last`. Table records contain no stacks, so this reads backwards until it has
    /// found each player in a hand or a buy-in.
    async fn compute_past_stacks(
        &self,
        table: TableId,
        mut last: Seq,
        state: &TableState,
        hands: u64,
        latest: &Hand,
    ) -> Result<PerSeat<Chips>, DealerError> {
        let incomplete = Seat::all().filter(|seat| state.seats[*seat].is_some()).collect();
        let mut stacks = Stacks { chips: PerSeat::default(), incomplete };

        for number in (1..=hands).rev() {
            if stacks.incomplete.is_empty() {
                break;
            }

            let _permit = self.permits.acquire_read().await?;
            let played = self.replay_hand_by_number(table, number).await?;
            let seq_at_deal = played.start.table_tip.seq;
            self.add_buy_ins_between(table, seq_at_deal, last, &mut stacks).await?;
            stacks.add_hand(if number == latest.number() { latest } else { &played.hand });
            last = last.min(seq_at_deal);
        }

        // Any remaining players sat down before the first hand.
        if !stacks.incomplete.is_empty() {
            let _permit = self.permits.acquire_read().await?;
            self.add_buy_ins_between(table, Seq(0), last, &mut stacks).await?;
        }
        Ok(stacks.chips)
    }

    /// Adds the chips that were brought to the table after record `after` and up to record `last`, newest first.
    async fn add_buy_ins_between(
        &self,
        table: TableId,
        after: Seq,
        mut last: Seq,
        stacks: &mut Stacks,
    ) -> Result<(), DealerError> {
        while last > after {
            let page_after = after.max(Seq(last.0.saturating_sub(PAGE_SIZE.into())));
            let page = self.store.table_records(table, page_after, PAGE_SIZE).await?;
            for stored in page.iter().rev().filter(|stored| stored.record.seq <= last) {
                match TableRecord::decode(&stored.record.bytes)?.event {
                    TableEvent::ChipsAdded { seat, chips, .. } => stacks.add(seat, chips),
                    TableEvent::SeatTaken { seat, chips, .. } => stacks.add_starting_stack(seat, chips),
                    _ => {}
                }
            }
            last = page_after;
        }
        Ok(())
    }

    async fn replay_hand_by_number(&self, table: TableId, number: u64) -> Result<PlayedHand, DealerError> {
        let id = self.store.hand_id(table, number).await?.ok_or(DealerError::HandArchived { table, hand: number })?;
        PlayedHand::replay(id, &self.read_hand_records(id).await?.records)
            .map_err(|why| DealerError::from_hand_error(id, &why))
    }
}

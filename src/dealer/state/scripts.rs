//! The decks that the callers of a sandbox have chosen for future hands.

use std::collections::BTreeMap;

use parking_lot::Mutex;

use super::table::CachedTable;
use crate::dealer::error::{DealerError, InvalidFields};
use crate::engine::{Deck, SeatSet, Table};
use crate::ledger::TableId;

/// The maximum number of pending scripts across all tables.
const MAX_SCRIPTS: usize = 10_000;

/// A scripted deck, and the seats that it was arranged for.
#[derive(Clone)]
pub(crate) struct Script {
    pub seats: SeatSet,
    pub deck: Deck,
}

/// The pending scripts, by table and hand number. Hold a table's lock while accessing its scripts.
#[derive(Default)]
pub(crate) struct Scripts(Mutex<BTreeMap<(TableId, u64), Script>>);

impl Scripts {
    /// Sets or replaces the script of a future hand.
    pub fn set(&self, cached: &CachedTable, hand: u64, script: Script) -> Result<(), DealerError> {
        check_no_cut(&cached.table)?;
        let seat_count = cached.table.state().settings.seat_count;
        if let Some(seat) = script.seats.iter().find(|seat| seat.number() > seat_count) {
            return Err(invalid_field_error(
                "seats",
                format!("seats from 1 to {seat_count} at this table, not seat {seat}"),
            ));
        }
        let mut scripts = self.0.lock();
        if scripts.len() >= MAX_SCRIPTS && !scripts.contains_key(&(cached.id, hand)) {
            let expected = format!("at most {MAX_SCRIPTS} pending scripted hands: deal some, or close their tables");
            return Err(invalid_field_error("hand_number", expected));
        }
        scripts.insert((cached.id, hand), script);
        Ok(())
    }

    /// Returns the scripted deck for the table's next hand, if there is one. Fails if its cards would go to the wrong
    /// seats.
    pub(super) fn next_deck(&self, cached: &CachedTable) -> Result<Option<Deck>, DealerError> {
        let hand = cached.table.next_number();
        let Some(script) = self.0.lock().get(&(cached.id, hand)).cloned() else { return Ok(None) };
        check_no_cut(&cached.table)?;
        let ready = cached.table.ready_seats();
        if ready != script.seats {
            let [wanted, ready] = [script.seats, ready].map(|seats| seats.format_seat_list().unwrap_or_default());
            return Err(DealerError::ScriptMismatch(format!(
                "the script of hand {hand} is for {wanted}, but {ready} would be dealt in: change the seats or the \
                 script"
            )));
        }
        Ok(Some(script.deck))
    }

    /// Drops the scripts that this table can no longer deal.
    pub fn prune(&self, cached: &CachedTable) {
        let first_kept = if cached.table.state().closed { u64::MAX } else { cached.table.next_number() };
        self.0.lock().retain(|&(table, hand), _| table != cached.id || hand >= first_kept);
    }
}

fn check_no_cut(table: &Table) -> Result<(), DealerError> {
    if table.state().settings.cut_time_ms == 0 {
        return Ok(());
    }
    let message = "a table with cut_time cannot deal a script, because a cut would move the cards: remove cut_time";
    Err(DealerError::ScriptMismatch(message.to_owned()))
}

fn invalid_field_error(field: &str, expected: String) -> DealerError {
    DealerError::Invalid(InvalidFields::one(field, expected))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::engine::{Chips, Hand, Micros, Preset, Settings, Stakes, TableChips, TableState};

    fn new_cached_table(id: u8, hands: u64, closed: bool) -> CachedTable {
        let chips = |units| Chips::new(units).expect("chips");
        let stakes = Stakes::new(chips(1), chips(2), chips(10)).expect("stakes");
        let state = TableState::new(Settings::new(stakes, Preset::Pokerstars.rules()).into(), Micros(0));
        let table = Table::restore(TableState { closed, ..state }, TableChips::default(), hands, Hand::default());
        CachedTable::new(TableId([id; 16]), table)
    }

    #[test]
    fn pruning_scripted_decks_makes_room_for_new_ones() {
        let scripts = Scripts::default();
        let deck = Deck::starting_with(&[]).expect("a deck");
        let script = Script { seats: SeatSet::EMPTY, deck };
        let accepts = |table, hand| scripts.set(&new_cached_table(table, 0, false), hand, script.clone()).is_ok();

        // Table 1 takes all the room.
        assert!((1..).take(MAX_SCRIPTS).all(|hand| accepts(1, hand)));
        assert!(accepts(1, 1) && !accepts(2, 1), "at the limit, only a replacement is accepted");

        // It deals its first hand.
        scripts.prune(&new_cached_table(1, 1, false));
        assert!(accepts(2, 1) && !accepts(2, 2), "a deal makes room for one more script");

        // It closes, which leaves only the script of table 2.
        scripts.prune(&new_cached_table(1, 1, true));
        assert_eq!(scripts.0.lock().len(), 1);
    }
}

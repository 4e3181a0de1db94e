//! The tables of a run: two cash tables in the default currency, one play-money table and one tournament table.

use std::sync::Arc;

use razz_dealer::internal::engine::{
    Chips, Clock, Currency, Cut, Level, Micros, PlayerId, Preset, Rake, Seat, Settings, Stakes, TableSettings,
    Tournament,
};
use razz_dealer::internal::lab::players::Dice;

/// The properties that distinguish one simulated table from the others.
#[derive(Clone, Copy)]
pub struct TableSpec {
    currency: &'static str,
    /// The prefix of the players' IDs. Group `a` plays in every currency, and reuses the same request IDs in each.
    group: &'static str,
    is_tournament: bool,
}

pub const TABLES: [TableSpec; 4] = [
    TableSpec { currency: "", group: "a", is_tournament: false },
    TableSpec { currency: "", group: "b", is_tournament: false },
    TableSpec { currency: "play", group: "a", is_tournament: false },
    TableSpec { currency: "cup", group: "a", is_tournament: true },
];

pub fn chips(units: u64) -> Chips {
    Chips::new(i64::try_from(units).expect("few chips")).expect("chips")
}

impl TableSpec {
    pub fn player(self, seat: Seat) -> PlayerId {
        PlayerId::new(&format!("{}{seat}", self.group)).expect("an id")
    }

    pub fn settings(self, dice: &mut Dice, now: Micros) -> TableSettings {
        let preset = dice.pick(&[Preset::Pokerstars, Preset::FullTilt, Preset::Club, Preset::Wsop, Preset::Romanian]);
        let mut rules = preset.expect("a preset").rules();
        rules.rake = Rake::new(Chips::ONE, chips(20), [None; 7], true).ok().filter(|_| !self.is_tournament);
        let is_timed = self.is_tournament || dice.chance(50);
        let hand = Settings {
            stakes: stakes(1),
            rules,
            settle_after_ms: if dice.chance(70) { 0 } else { 5 },
            open_decks: dice.chance(20),
            // A simulated turn takes a few milliseconds, so some players miss this limit.
            clock: if is_timed {
                Clock { time_to_act_ms: 5, time_bank_ms: 20, reconnect_ms: 2 }
            } else {
                Clock::default()
            },
            spectator_delay_ms: 0,
        };

        let mut table = TableSettings { currency: Currency::new(self.currency).expect("a currency"), ..hand.into() };
        if is_timed && dice.chance(50) {
            (table.cut_time_ms, table.seat_count) = (*Cut::WAIT_MS.start(), Cut::MAX_SEATS);
        }
        if self.is_tournament {
            TableSettings { tournament: Some(schedule(now)), deal_after_ms: dice.chance(50).then_some(2), ..table }
        } else {
            TableSettings { sit_out_limit_ms: if is_timed && dice.chance(70) { 50 } else { 0 }, ..table }
        }
    }
}

fn stakes(ante: u64) -> Stakes {
    Stakes::new(chips(ante), chips(2 * ante), chips(10 * ante)).expect("stakes")
}

/// Returns a schedule that starts soon. Each level lasts a few hands, and the last level quickly eliminates a player.
pub fn schedule(now: Micros) -> Arc<Tournament> {
    let levels = [(Some(1), 100), (Some(2), 100), (None, 50), (Some(3), 100), (Some(5), 0)];
    let levels = levels.map(|(ante, length_ms)| Level { stakes: ante.map(stakes), length_ms });
    Arc::new(Tournament::new(Micros(now.0 + 30_000), levels.to_vec()).expect("a schedule"))
}

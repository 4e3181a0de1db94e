//! The bots and the tables of the club.

use std::sync::Arc;

use crate::engine::{
    Chips, Clock, Currency, Level, Micros, PlayerId, Preset, Rake, Settings, Stakes, TableSettings, Tournament,
};
use crate::lab::strategy::Style;
use crate::ledger::TableId;

/// The player ID of the person who uses the demo in the browser. No bot has this ID.
pub(crate) const VISITOR: &str = "you";

/// The skill, looseness and aggression of each bot.
const STYLES: [(&str, [f64; 3]); 12] = [
    ("Ada", [0.9, 0.6, 0.6]),
    ("Bela", [0.4, 0.9, 0.3]),
    ("Chen", [0.7, 0.7, 0.5]),
    ("Dora", [0.8, 0.5, 0.5]),
    ("Emil", [0.3, 0.8, 0.3]),
    ("Fay", [0.6, 0.6, 0.6]),
    ("Gus", [0.4, 0.8, 0.4]),
    ("Hana", [0.9, 0.5, 0.4]),
    ("Ivo", [0.5, 0.7, 0.3]),
    ("Juno", [0.7, 0.6, 0.4]),
    ("Max", [0.7, 0.7, 0.3]),
    ("Rita", [0.7, 1.0, 0.4]),
];

/// One of the club's simulated players, with a name and a playing style.
#[derive(Clone, Copy)]
pub(super) struct Bot {
    pub name: &'static str,
    pub style: Style,
}

impl Bot {
    pub fn all() -> impl Iterator<Item = Bot> {
        STYLES
            .into_iter()
            .map(|(name, [skill, looseness, aggression])| Bot { name, style: Style { skill, looseness, aggression } })
    }

    /// Returns the bot with this player ID, or `None` for the visitor and for players whom the visitor has added.
    pub fn from_player_id(player: &PlayerId) -> Option<Bot> {
        Bot::all().find(|bot| player_id(bot.name) == *player)
    }
}

/// Returns the player ID for a display name.
pub(super) fn player_id(name: &str) -> PlayerId {
    PlayerId::new(&name.to_lowercase()).expect("bot names are valid player IDs")
}

pub(super) const fn chips(units: i64) -> Chips {
    Chips::new(units).expect("a small amount")
}

/// One of the club's predefined tables.
pub(crate) struct ClubTable {
    pub id: TableId,
    pub name: &'static str,
    small_bet: i64,
    /// The names of the bots that sit at this table during live play.
    pub regulars: &'static [&'static str],
}

pub(super) const HIGH_STAKES: ClubTable = ClubTable {
    id: TableId(0x7c1e_52a9_03bd_4f60_9a47_d2c8_61f5_b03e_u128.to_be_bytes()),
    name: "The Wheel",
    small_bet: 100,
    regulars: &["Dora", "Max", "Fay", "Hana"],
};
pub(super) const MID_STAKES: ClubTable = ClubTable {
    id: TableId(0x3f98_d604_7ae1_42cb_8d15_6b0a_e497_2c58_u128.to_be_bytes()),
    name: "Seventh Street",
    small_bet: 40,
    regulars: &["Emil", "Gus", "Rita", "Ivo", "Juno"],
};
/// The visitor's table.
pub(super) const LOW_STAKES: ClubTable = ClubTable {
    id: TableId(0xb24a_8e7d_c539_4816_a6f3_09de_5b72_84a1_u128.to_be_bytes()),
    name: "First Steps",
    small_bet: 20,
    regulars: &["Ada", "Bela", "Chen"],
};
pub(super) const CUP_TABLE: ClubTable = ClubTable {
    id: TableId(0xe560_1bf3_94c7_4d2e_b889_47a5_3c1d_f976_u128.to_be_bytes()),
    name: "Club Cup",
    small_bet: 20,
    regulars: &["Ada", "Dora", "Gus", "Juno"],
};
/// The cash tables, oldest first. The console offers the newest one to the visitor.
pub(super) const CASH_TABLES: [ClubTable; 3] = [HIGH_STAKES, MID_STAKES, LOW_STAKES];
/// The table at which the bots cut the deck during live play.
pub(crate) const CUT_TABLE: ClubTable = HIGH_STAKES;

const CLOCK: Clock = Clock { time_to_act_ms: 60_000, time_bank_ms: 30_000, reconnect_ms: 0 };
/// The pause between hands, which gives players time to read the result.
const HAND_PAUSE_MS: u32 = 5000;
const LEVEL_MS: u32 = 600_000;

fn stakes(small_bet: i64) -> Stakes {
    Stakes::new(chips(small_bet * 3 / 20), chips(small_bet * 3 / 10), chips(small_bet)).expect("valid stakes")
}

impl ClubTable {
    pub fn cash_settings(&self) -> TableSettings {
        let bet = self.small_bet;
        let mut rules = Preset::Pokerstars.rules();
        let rake = Rake::new(chips(bet / 20), chips(bet), [Some(chips(bet / 2)); 7], true);
        rules.rake = Some(rake.expect("a valid rake"));
        TableSettings {
            display_name: self.name.into(),
            seat_count: 6,
            min_buy_in: chips(5 * bet),
            deal_after_ms: Some(HAND_PAUSE_MS),
            ..Settings { clock: CLOCK, ..Settings::new(stakes(bet), rules) }.into()
        }
    }

    /// Returns the settings of a tournament that begins at `start`. It has a separate currency, so that its chips stay
    /// out of the books of the cash tables.
    pub fn tournament_settings(&self, start: Micros) -> TableSettings {
        let level = |times| Level { stakes: Some(stakes(times * self.small_bet)), length_ms: LEVEL_MS };
        let schedule = Tournament::new(start, [1, 2, 3, 5, 8, 12].map(level).into()).expect("valid levels");
        let mut settings = self.cash_settings();
        settings.hand.rules.rake = None;
        settings.hand.rules.open_all_in_hands = true;
        settings.currency = Currency::new("cup").expect("a valid currency");
        TableSettings { seat_count: 4, tournament: Some(Arc::new(schedule)), ..settings }
    }
}

//! A table's settings and seating, including the rules on who may sit down and with how many chips.

use std::sync::Arc;

use super::occupant::Occupant;
use super::stops::{Stops, TournamentKey};
use super::tournament::Tournament;
use crate::engine::hand::Hand;
use crate::engine::hand::opening::Settings;
use crate::engine::values::chips::Chips;
use crate::engine::values::currency::Currency;
use crate::engine::values::cut::Pledge;
use crate::engine::values::player::PlayerId;
use crate::engine::values::seat::{PerSeat, Seat};
use crate::engine::values::time::{Micros, Now};

/// The settings of a table. Changes apply from the next hand on.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TableSettings {
    /// The table's display name.
    pub display_name: Arc<str>,
    /// The number of seats, from 2 to 8.
    pub seat_count: u8,
    /// The minimum buy-in for a player who sits down.
    pub min_buy_in: Chips,
    /// The largest stack that a player may have after a buy-in.
    pub max_buy_in: Option<Chips>,
    /// How long after leaving a player must bring back at least their previous stack to sit down again, in
    /// milliseconds. 0 disables this rule.
    /// If the system clock is set back, the window of a recent departure can apply a second time.
    pub return_window_ms: u32,
    /// The delay between hands when dealing automatically, in milliseconds. If `None`, the dealer waits for a `Deal`
    /// call.
    pub deal_after_ms: Option<u32>,
    /// The settings for each hand. At a tournament table, the current level overrides the stakes (R43).
    pub hand: Settings,
    /// The currency of all chips at the table. It never changes.
    pub currency: Currency,
    /// The schedule of a tournament table (R42 to R45). A table cannot switch between cash and tournament play.
    pub tournament: Option<Arc<Tournament>>,
    /// How long a player may sit out or have no chips before losing their seat, in milliseconds. 0 means no limit.
    pub sit_out_limit_ms: u32,
    /// How long a hand waits for the players' cuts, in milliseconds (R46). 0 disables cutting.
    pub cut_time_ms: u32,
    /// Whether players can sit down and add chips directly, without going through the platform. Applies only to cash
    /// tables.
    pub self_service: bool,
    /// The invited players, if the table is private.
    pub guests: Option<Arc<[PlayerId]>>,
}

impl TableSettings {
    /// The maximum number of guests. A limit is needed because every table record contains the whole guest list.
    pub(crate) const MAX_GUESTS: usize = 100;

    /// Returns the name of a setting that must not change but has a different value in `new`, if there is one.
    pub(super) fn changed_immutable_setting(&self, new: &TableSettings) -> Option<&'static str> {
        if new.currency != self.currency {
            return Some("currency");
        }
        if new.tournament.is_some() != self.tournament.is_some() {
            return Some("tournament");
        }
        self.changes_locked_start_time(new).then_some("tournament.start_time")
    }

    /// Whether `new` changes the start time of a tournament whose clock has already been stopped at least once.
    pub(crate) fn changes_locked_start_time(&self, new: &TableSettings) -> bool {
        self.stops().version > 0 && new.tournament_key() != self.tournament_key()
    }

    pub(crate) fn tournament_key(&self) -> Option<TournamentKey> {
        self.tournament
            .as_ref()
            .map(|tournament| TournamentKey { currency: self.currency.clone(), start: tournament.start() })
    }

    /// Returns the table's summary of the pauses and outages that have stopped the tournament clock. It is empty for a
    /// cash table.
    #[doc(hidden)]
    pub fn stops(&self) -> Stops {
        self.tournament.as_deref().map_or_default(Tournament::stops)
    }

    pub(crate) fn is_paused(&self) -> bool {
        self.stops().pause_time.is_some()
    }

    pub(crate) fn stops_in_outage(&self) -> bool {
        self.tournament.as_deref().is_some_and(Tournament::stops_in_outage)
    }

    /// Returns a copy of the settings in which a tournament's clock stops during an outage.
    pub(crate) fn with_stops_in_outage(&self) -> TableSettings {
        let copy = |tournament: &Tournament| Arc::new(tournament.clone().with_clock(true, tournament.stops()));
        TableSettings { tournament: self.tournament.as_deref().map(copy), ..self.clone() }
    }

    /// Returns a copy of the settings in which `stops` is the summary of the tournament's pauses and outages.
    pub(crate) fn with_clock_stops(&self, stops: Stops) -> TableSettings {
        let copy =
            |tournament: &Tournament| Arc::new(tournament.clone().with_clock(tournament.stops_in_outage(), stops));
        TableSettings { tournament: self.tournament.as_deref().map(copy), ..self.clone() }
    }
}

impl From<Settings> for TableSettings {
    /// Creates the settings of an eight-seat cash table without buy-in limits.
    fn from(hand: Settings) -> TableSettings {
        let display_name = Arc::from("");
        let min_buy_in = Chips::ONE;

        TableSettings {
            display_name,
            seat_count: Seat::LAST.number(),
            min_buy_in,
            max_buy_in: None,
            return_window_ms: 0,
            deal_after_ms: None,
            hand,
            currency: Currency::default(),
            tournament: None,
            sit_out_limit_ms: 0,
            cut_time_ms: 0,
            self_service: false,
            guests: None,
        }
    }
}

/// A recent departure from the table, which is remembered in case the player returns.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Departure {
    /// The ID of the player who left.
    pub player: PlayerId,
    /// The stack with which the player left.
    pub chips: Chips,
    /// The time at which the player left.
    pub at: Micros,
}

/// The maximum number of departures that a table remembers. When the list is full, the departure with the smallest
/// stack is dropped. Players who come and go with small stacks therefore cannot push a large stack off the list.
const MAX_DEPARTURES: usize = 100;

/// The settings of a table and its players, without chips and hands.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TableState {
    /// The table's current settings.
    pub settings: TableSettings,
    /// The player in each seat.
    pub seats: PerSeat<Option<Occupant>>,
    /// The players who recently left with chips, in the order in which they left. Entries older than `return_window_ms`
    /// are removed when a player next sits down or leaves.
    pub departures: Vec<Departure>,
    /// Whether the table is closed to new hands and players.
    pub closed: bool,
    /// The time at which the table was created.
    pub created_at: Micros,
    /// Whether the table will close once the hand has ended and all chips are back in the wallets.
    pub closing: bool,
}

impl TableState {
    /// Creates the state of an empty table.
    pub fn new(settings: TableSettings, created_at: Micros) -> TableState {
        TableState {
            settings,
            seats: PerSeat::default(),
            departures: Vec::new(),
            closed: false,
            created_at,
            closing: false,
        }
    }

    /// Whether the dealer has to free a seat, now or later. The store persists this flag, so that the dealer can find
    /// such tables after a crash.
    #[doc(hidden)]
    pub fn has_leavers(&self) -> bool {
        let mut occupants = self.seats.iter().filter_map(|(_, occupant)| occupant.as_ref());
        self.closing || occupants.any(|occupant| occupant.leaving || occupant.idle_since().is_some())
    }

    /// Whether the dealer must act when a player runs out of chips. The end of a hand writes no table record, so the
    /// store persists this flag to identify the tables at which that may have happened.
    #[doc(hidden)]
    pub const fn frees_seats(&self) -> bool {
        self.settings.tournament.is_some() || self.settings.sit_out_limit_ms > 0
    }

    /// Whether `player` may see the table. A private table is visible only to its guests and seated players.
    pub(crate) fn is_visible_to(&self, player: &PlayerId) -> bool {
        let is_seated =
            || self.seats.iter().any(|(_, seat)| seat.as_ref().is_some_and(|occupant| occupant.player == *player));
        self.settings.guests.as_ref().is_none_or(|guests| is_seated() || guests.contains(player))
    }

    /// Whether this player may sit down and add chips directly, without going through the platform.
    pub(crate) fn can_buy_in(&self, player: &PlayerId) -> bool {
        self.settings.self_service && self.settings.tournament.is_none() && self.is_visible_to(player)
    }

    /// Returns the key of the tournament whose clock the table follows. Returns `None` for a cash table, and for a
    /// table that is closed or closing.
    pub(crate) fn clock_key(&self) -> Option<TournamentKey> {
        self.settings.tournament_key().filter(|_| !self.closed && !self.closing)
    }

    /// Whether the dealer acts for this player without waiting, even if they have not missed a turn (R38, R42).
    pub(crate) fn is_away(&self, seat: Seat) -> bool {
        let is_tournament = self.settings.tournament.is_some();
        self.seats[seat]
            .as_ref()
            .is_some_and(|occupant| occupant.leaving && !occupant.plays_on || occupant.sitting_out && is_tournament)
    }

    /// Returns the pledge that applies to `seat` in hand `number` (R46). `before` is the previous hand.
    ///
    /// A player can pledge with `PledgeCut`, or with their cut in the previous hand. The two are stored in separate
    /// streams, so there is no way to tell which came last. The pledge from `PledgeCut` therefore takes precedence.
    pub(crate) fn pledge_for(&self, seat: Seat, number: u64, before: Option<&Hand>) -> Option<Pledge> {
        let occupant = self.seats[seat].as_ref().filter(|_| self.settings.cut_time_ms > 0)?;
        match &occupant.cut_pledge {
            Some((pledge, hand)) if *hand == number => Some(pledge.clone()),
            _ => before?.next_pledge(seat).filter(|_| occupant.first_hand < number).cloned(),
        }
    }

    /// Returns the minimum and maximum buy-in for `player`. The maximum is raised if necessary, so that a returning
    /// player can always bring back their previous stack.
    pub(in crate::engine) fn buy_in_range(&self, player: &PlayerId, now: Now) -> (Chips, Option<Chips>) {
        let left = self
            .departures
            .iter()
            .find(|left| left.player == *player && now.elapsed_since(left.at) < self.return_window_micros());
        let brings = left.map_or(Chips::ZERO, |left| left.chips);
        (self.settings.min_buy_in.max(brings), self.settings.max_buy_in.map(|most| most.max(brings)))
    }

    /// Returns the setting `return_window_ms`, converted to microseconds.
    fn return_window_micros(&self) -> i64 {
        i64::from(self.settings.return_window_ms) * 1000
    }

    /// Records that a player left, and forgets the departures that are older than `return_window_ms`.
    pub(super) fn record_departure(&mut self, player: &PlayerId, chips: Chips, now: Micros) {
        self.prune_departures(player, now);
        if self.settings.return_window_ms > 0 && !chips.is_zero() {
            self.departures.push(Departure { player: player.clone(), chips, at: now });
        }
        if self.departures.len() > MAX_DEPARTURES
            && let Some((least, _)) = self.departures.iter().enumerate().min_by_key(|(_, left)| left.chips)
        {
            self.departures.remove(least);
        }
    }

    /// Forgets the departure of `player`, and all departures that are older than `return_window_ms`.
    pub(super) fn prune_departures(&mut self, player: &PlayerId, now: Micros) {
        // Use no clock other than `now`, because an audit must get the same result from the record's timestamp.
        let window = self.return_window_micros();
        self.departures.retain(|left| left.player != *player && now.0.saturating_sub(left.at.0) < window);
    }
}

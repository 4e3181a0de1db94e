//! What a table agrees with its players, and who may sit down with how much.

use std::sync::Arc;

use super::super::hand::Hand;
use super::super::hand::opening::Settings;
use super::super::values::chips::Chips;
use super::super::values::currency::Currency;
use super::super::values::cut::Pledge;
use super::super::values::player_id::PlayerId;
use super::super::values::seat::{PerSeat, Seat};
use super::super::values::time::{Micros, Now};
use super::occupant::Occupant;
use super::stops::{Stops, TournamentKey};
use super::tournament::Tournament;

/// The settings of a table. Changes apply from the next hand on.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TableSettings {
    /// What people call the table.
    pub display_name: Arc<str>,
    /// How many seats it has, 2 to 8.
    pub seat_count: u8,
    /// The least that a player sits down with.
    pub min_buy_in: Chips,
    /// The most that a player may have in front after a buy-in.
    pub max_buy_in: Option<Chips>,
    /// Who leaves and comes back within this time brings at least what they left with. In milliseconds, 0 for no such
    /// rule.
    pub return_window_ms: u32,
    /// The pause after a hand before the dealer deals the next one, in milliseconds. `None`: it waits for Deal.
    pub deal_after_ms: Option<u32>,
    /// What each hand is played by. At a tournament table, the level replaces the stakes (R43).
    pub hand: Settings,
    /// The currency of all chips at the table. It never changes.
    pub currency: Currency,
    /// The schedule, at a tournament table (R42 to R45). A table never becomes one, or stops being one.
    pub tournament: Option<Arc<Tournament>>,
    /// A player who has sat out or had no chips for so long loses the seat. In milliseconds, 0 for never.
    pub sit_out_limit_ms: u32,
    /// How long a hand waits for the players' cuts, in milliseconds (R46). 0: nobody cuts.
    pub cut_time_ms: u32,
    /// Players can sit down and add chips under their own identity. Only at a cash table.
    pub self_service: bool,
    /// Who is invited, if the table is private.
    pub guests: Option<Arc<[PlayerId]>>,
}

impl TableSettings {
    /// Each record of a table holds all its guests.
    pub(crate) const MAX_GUESTS: usize = 100;

    /// The setting that `new` would change although it is fixed.
    pub(super) fn fixed_against(&self, new: &TableSettings) -> Option<&'static str> {
        if new.currency != self.currency {
            return Some("currency");
        }
        if new.tournament.is_some() != self.tournament.is_some() {
            return Some("tournament");
        }
        self.leaves_stopped_clock(new).then_some("tournament.start_time")
    }

    /// Whether `new` has another start, although the clock has stopped at some time.
    pub(crate) fn leaves_stopped_clock(&self, new: &TableSettings) -> bool {
        self.stops().version > 0 && new.tournament_key() != self.tournament_key()
    }

    pub(crate) fn tournament_key(&self) -> Option<TournamentKey> {
        self.tournament.as_ref().map(|it| TournamentKey { currency: self.currency.clone(), start: it.start() })
    }

    /// The table's copy of the tournament's clock. At a cash table, it has never stopped.
    #[doc(hidden)]
    pub fn stops(&self) -> Stops {
        self.tournament.as_deref().map(Tournament::stops).unwrap_or_default()
    }

    pub(crate) fn is_paused(&self) -> bool {
        self.stops().pause_time.is_some()
    }

    pub(crate) fn stops_in_outage(&self) -> bool {
        self.tournament.as_deref().is_some_and(Tournament::stops_in_outage)
    }

    /// The same with another copy of the clock.
    pub(crate) fn with_stops(&self, stops: Stops) -> TableSettings {
        let copy = |it: &Tournament| Arc::new(it.clone().with_clock(it.stops_in_outage(), stops));
        TableSettings { tournament: self.tournament.as_deref().map(copy), ..self.clone() }
    }
}

impl From<Settings> for TableSettings {
    /// A table of eight seats where players bring what they like.
    fn from(hand: Settings) -> TableSettings {
        let (display_name, min_buy_in) = (Arc::from(""), Chips::ONE);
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

/// A player who left the table, and may come back.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Departure {
    /// Who.
    pub player: PlayerId,
    /// With how much.
    pub chips: Chips,
    /// When.
    pub at: Micros,
}

/// How many departures a table remembers. If there are more, it forgets the one with the fewest chips, so that nobody
/// can be pushed out by players who come and go with little.
const DEPARTURES: usize = 100;

/// The settings of a table and its players, without chips and hands.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct TableState {
    /// The settings.
    pub settings: TableSettings,
    /// Who sits where.
    pub seats: PerSeat<Option<Occupant>>,
    /// Who left within the return window, the latest last.
    pub departures: Vec<Departure>,
    /// The table takes no more hands and players.
    pub closed: bool,
    /// When the table was created.
    pub created_at: Micros,
    /// The table closes when the hand is over and all chips are in the wallets.
    pub closing: bool,
}

impl TableState {
    /// A table where nobody sits yet.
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

    /// Whether the dealer must let somebody go, now or later. Stores keep this, so that no crash loses the duty.
    #[doc(hidden)]
    pub fn has_leavers(&self) -> bool {
        let mut occupants = self.seats.iter().filter_map(|(_, occupant)| occupant.as_ref());
        self.closing || occupants.any(|occupant| occupant.leaving || occupant.idle_since().is_some())
    }

    /// Whether the dealer must do something about a player without chips. Stores keep this too: the end of a hand
    /// writes no record of the table.
    #[doc(hidden)]
    pub const fn frees_seats(&self) -> bool {
        self.settings.tournament.is_some() || self.settings.sit_out_limit_ms > 0
    }

    /// Whether this player may know of the table.
    pub(crate) fn admits(&self, player: &PlayerId) -> bool {
        let is_seated = || self.seats.iter().any(|(_, seat)| seat.as_ref().is_some_and(|it| it.player == *player));
        self.settings.guests.as_ref().is_none_or(|guests| is_seated() || guests.contains(player))
    }

    /// Whether this player may sit down and add chips under their own identity.
    pub(crate) fn lets_buy_in(&self, player: &PlayerId) -> bool {
        self.settings.self_service && self.settings.tournament.is_none() && self.admits(player)
    }

    /// The tournament whose clock this table follows. One that deals no more hands follows none.
    pub(crate) fn clock_key(&self) -> Option<TournamentKey> {
        self.settings.tournament_key().filter(|_| !self.closed && !self.closing)
    }

    /// Whether the dealer acts for this player at once, even if they have missed no turn (R38, R42).
    pub(crate) fn is_away(&self, seat: Seat) -> bool {
        let is_tournament = self.settings.tournament.is_some();
        self.seats[seat].as_ref().is_some_and(|it| it.leaving && !it.plays_on || it.sitting_out && is_tournament)
    }

    /// The pledge that holds for this seat in the hand with this number (R46). `before` is the hand before it.
    ///
    /// The table and its hand have separate streams, so nothing says which pledge came last. That to the table wins.
    pub(crate) fn pledge_for(&self, seat: Seat, number: u64, before: Option<&Hand>) -> Option<Pledge> {
        let occupant = self.seats[seat].as_ref().filter(|_| self.settings.cut_time_ms > 0)?;
        match &occupant.cut_pledge {
            Some((pledge, hand)) if *hand == number => Some(pledge.clone()),
            _ => before?.next_pledge(seat).filter(|_| occupant.first_hand < number).cloned(),
        }
    }

    /// The least and the most that this player may sit down with. The maximum never keeps anybody from coming back.
    pub(in super::super) fn buy_in(&self, player: &PlayerId, now: Now) -> (Chips, Option<Chips>) {
        let left = self.departures.iter().find(|left| left.player == *player && now.since(left.at) < self.window());
        let brings = left.map_or(Chips::ZERO, |left| left.chips);
        (self.settings.min_buy_in.max(brings), self.settings.max_buy_in.map(|most| most.max(brings)))
    }

    /// The return window, in microseconds.
    fn window(&self) -> i64 {
        i64::from(self.settings.return_window_ms) * 1000
    }

    /// Remembers that a player left, and forgets who left too long ago.
    pub(super) fn remember(&mut self, player: &PlayerId, chips: Chips, now: Micros) {
        self.forget(player, now);
        if self.settings.return_window_ms > 0 && !chips.is_zero() {
            self.departures.push(Departure { player: player.clone(), chips, at: now });
        }
        if self.departures.len() > DEPARTURES
            && let Some((least, _)) = self.departures.iter().enumerate().min_by_key(|(_, left)| left.chips)
        {
            self.departures.remove(least);
        }
    }

    /// Forgets a player who is back, and everybody who left too long ago.
    pub(super) fn forget(&mut self, player: &PlayerId, now: Micros) {
        // An audit repeats this with the time in the record, so it must depend on nothing else.
        let window = self.window();
        self.departures.retain(|left| left.player != *player && now.0.saturating_sub(left.at.0) < window);
    }
}

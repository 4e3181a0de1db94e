//! Opens a table's next hand, and determines its players, start time and stakes (R1, R42, R43).

use std::sync::Arc;

use super::Table;
use super::occupant::Occupant;
use crate::engine::hand::Hand;
use crate::engine::hand::apply::InvalidEvent;
use crate::engine::hand::decide::{DecideError, decide};
use crate::engine::hand::event::{Command, Event};
use crate::engine::hand::opening::{DealtIn, Opening, RecordedDeck, Settings};
use crate::engine::hand::rejection::Rejection;
use crate::engine::rules::RULES_REVISION;
use crate::engine::values::card::Deck;
use crate::engine::values::seat::{Seat, SeatSet};
use crate::engine::values::time::Micros;

impl Table {
    /// Returns the players to deal into the next hand: those who have chips and are neither leaving nor sitting out
    /// (R1). A tournament table also deals in players who sit out (R42).
    fn ready_players(&self) -> impl Iterator<Item = (Seat, &Occupant)> {
        self.occupants().filter(|(seat, occupant)| {
            let plays = self.is_tournament() || !self.is_sitting_out(*seat, occupant);
            plays && !occupant.leaving && !self.chips.seats[*seat].is_zero()
        })
    }

    /// Returns the seats that would be dealt in if a hand started now.
    pub(crate) fn ready_seats(&self) -> SeatSet {
        self.ready_players().map(|(seat, _)| seat).collect()
    }

    fn is_sitting_out(&self, seat: Seat, occupant: &Occupant) -> bool {
        occupant.sitting_out || self.must_sit_out(seat)
    }

    /// Builds the `Opening` of the next hand. Returns `None` if `level` is a break or is not valid for this table.
    fn build_next_opening(&self, bond: RecordedDeck, rules_revision: u32, level: Option<u32>) -> Option<Opening> {
        let settings = &self.state.settings;
        let stakes = match (&settings.tournament, level) {
            (None, None) => settings.hand.stakes,
            (Some(tournament), Some(level)) => tournament.stakes_of(level)?,
            _ => return None,
        };

        let dealt_in = |(seat, occupant): (Seat, &Occupant)| DealtIn {
            seat,
            player: occupant.player.clone(),
            stack: self.chips.seats[seat],
            card_key: occupant.card_key.clone(),
            name: occupant.name.clone(),
            cut_pledge: self.state.pledge_for(seat, self.next_number(), Some(&self.hand)),
        };
        let dealt_in: Vec<DealtIn> = self.ready_players().map(dealt_in).collect();

        Some(Opening {
            number: self.next_number(),
            rules_revision,
            settings: Settings { stakes, ..settings.hand },
            cut_time_ms: self.cut_time_ms(&dealt_in),
            dealt_in,
            time_used: self.carried_over_time_usage(),
            bond,
            currency: settings.currency.clone(),
            level,
        })
    }

    /// Returns how long the hand waits for cuts. If no player has a pledge, it does not wait at all (R46).
    fn cut_time_ms(&self, dealt_in: &[DealtIn]) -> u32 {
        if dealt_in.iter().any(|dealt| dealt.cut_pledge.is_some()) { self.state.settings.cut_time_ms } else { 0 }
    }

    /// Checks that hand `number` can be dealt now, ignoring any tournament schedule.
    ///
    /// # Errors
    /// Returns a [`Rejection`] if `number` is not the next hand, the table is closed, a hand is open, fewer than two
    /// players are ready (R1), or an eliminated player is still seated (R44).
    pub fn ready_to_deal(&self, number: u64) -> Result<(), Rejection> {
        let next = self.next_number();
        if number < next {
            return Err(Rejection::AlreadyDealt { hand: number });
        }
        if self.state.closed || self.state.closing {
            return Err(Rejection::TableClosed);
        }
        if self.hand.is_open() {
            return Err(Rejection::HandOpen { hand: self.hands });
        }
        if number > next {
            return Err(Rejection::HandNumberWrong { hand: number, next });
        }

        let ready = self.ready_players().count();
        if ready < 2 {
            return Err(Rejection::TooFewStacks { ready: u32::from(ready == 1) });
        }

        let out = Seat::all().find(|seat| self.elimination_cause(*seat).is_some());
        out.map_or(Ok(()), |seat| Err(Rejection::EliminationPending { seat }))
    }

    /// Returns the first time at or after `at` when the tournament schedule allows a deal (R43).
    pub(crate) fn earliest_deal_time(&self, at: Micros) -> Micros {
        self.state.settings.tournament.as_ref().map_or(at, |tournament| tournament.next_playable_time(at))
    }

    /// Returns the number of the level in force at time `at`, or `None` at a cash table.
    pub(crate) fn level_number(&self, at: Micros) -> Option<u32> {
        self.state.settings.tournament.as_ref().map(|tournament| tournament.level_at(at).number)
    }

    /// Returns the delay before the next automatic deal in milliseconds, or `None` if the table deals only on request
    /// or its tournament is paused. If all players at a tournament table sit out, the delay is at least
    /// `time_to_act_ms`. Otherwise the antes would drain their stacks in seconds (R42).
    pub(crate) fn auto_deal_delay_ms(&self) -> Option<u32> {
        let settings = &self.state.settings;
        let pause = settings.deal_after_ms.filter(|_| !settings.is_paused())?;
        let is_deserted =
            self.is_tournament() && self.ready_players().all(|(seat, occupant)| self.is_sitting_out(seat, occupant));
        Some(if is_deserted { pause.max(settings.hand.clock.time_to_act_ms) } else { pause })
    }

    /// Opens the next hand and, unless the hand must wait for cuts, deals third street. At a tournament table, the hand
    /// is played at the first level.
    ///
    /// # Errors
    /// Fails like [`Table::ready_to_deal`].
    pub fn deal(&self, number: u64, deck: &Deck, bond: RecordedDeck) -> Result<Vec<Event>, DecideError> {
        self.deal_at(self.earliest_deal_time(Micros(i64::MIN)), number, deck, bond)
    }

    /// Like [`Table::deal`], but uses the level in force at `now` (R43).
    ///
    /// # Errors
    /// Fails like [`Table::ready_to_deal`], and also before a tournament starts and during a break or a pause.
    #[doc(hidden)]
    pub fn deal_at(
        &self,
        now: Micros,
        number: u64,
        deck: &Deck,
        bond: RecordedDeck,
    ) -> Result<Vec<Event>, DecideError> {
        self.ready_to_deal(number)?;
        self.check_not_paused()?;
        self.deal_despite_pause(now, number, deck, bond)
    }

    pub(crate) fn check_not_paused(&self) -> Result<(), Rejection> {
        if self.state.settings.is_paused() { Err(Rejection::ClockStopped) } else { Ok(()) }
    }

    /// Like [`Table::deal_at`], but also deals during a pause.
    pub(crate) fn deal_despite_pause(
        &self,
        now: Micros,
        number: u64,
        deck: &Deck,
        bond: RecordedDeck,
    ) -> Result<Vec<Event>, DecideError> {
        self.ready_to_deal(number)?;
        let opening = self.build_next_opening(bond, RULES_REVISION, self.level_number(now));
        let opening = opening.ok_or_else(|| {
            self.check_not_paused().err().unwrap_or(Rejection::TournamentPaused { until: self.earliest_deal_time(now) })
        })?;
        decide(&Hand::default(), deck, &Command::Deal(Arc::new(opening)))
    }

    /// Validates the opening of the next hand, and advances the table's hand count.
    pub(super) fn begin_hand(&mut self, opening: &Opening) -> Result<(), InvalidEvent> {
        let impossible = InvalidEvent::Table { event: "HandOpened" };
        // Trust the revision and the level in `opening`. The revision depends on the engine that played the hand, and
        // the level on the record's timestamp. All other fields must match what this table would produce now.
        let mut next =
            self.build_next_opening(opening.bond, opening.rules_revision, opening.level).ok_or(impossible)?;
        if self.hand.number() != self.hands {
            // The previous hand is missing, so trust `opening` for what that hand passes on: time usage and pledges.
            next.time_used.clone_from(&opening.time_used);
            for (due, dealt) in next.dealt_in.iter_mut().zip(&opening.dealt_in) {
                due.cut_pledge = due.cut_pledge.take().or_else(|| dealt.cut_pledge.clone());
            }
            next.cut_time_ms = self.cut_time_ms(&next.dealt_in);
        }

        if next.dealt_in.iter().zip(&opening.dealt_in).any(|(a, b)| a.seat == b.seat && a.cut_pledge != b.cut_pledge) {
            return Err(InvalidEvent::Table { event: "a cut_pledge of HandOpened" });
        }
        let is_blocked = self.state.closing || Seat::all().any(|seat| self.elimination_cause(seat).is_some());
        if self.hand.is_open() || is_blocked || next != *opening {
            return Err(impossible);
        }

        self.hands = opening.number;
        Ok(())
    }
}

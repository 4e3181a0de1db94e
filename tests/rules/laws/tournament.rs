//! Adds other currencies and tournament tables to the random hands, and checks the tournament rules (R42 to R45).

use std::sync::Arc;

use razz_dealer::internal::engine::{
    Currency, Deck, Hand, LeaveCause, Level, Micros, Opening, RecordedDeck, Rejection, Seat, Stakes, Table,
    TableCommand, TableEvent, Tournament,
};
use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::ledger::{Seq, TableId, transfer_of};
use support::random_tables::{self, NOW, chips, player};

use super::game::{Game, HandRun};
use super::reference::units;

const MILLISECOND: i64 = 1000;

/// Returns a game's currency. Of every seven games, one uses play money and one is a tournament.
fn game_currency(game_index: u64) -> &'static str {
    match game_index % 7 {
        1 => "play",
        3 => "cup",
        _ => "",
    }
}

/// Creates a random table with the game's currency, and with a schedule if the game is a tournament.
pub fn random_table(dice: &mut Dice, game_index: u64) -> Table {
    let table = random_tables::table(dice);
    let mut state = table.state().clone();
    state.settings.currency = Currency::new(game_currency(game_index)).expect("a currency");
    if game_currency(game_index) == "cup" {
        state.settings.hand.rules.rake = None;
        state.settings.tournament = Some(schedule(dice));
    }
    Table::restore(state, *table.chips(), 0, Hand::default())
}

/// Creates a random schedule. Levels last only a few milliseconds, so that many deals fall on a level's first or last
/// microsecond.
pub fn schedule(dice: &mut Dice) -> Arc<Tournament> {
    let count = 1 + dice.below(6);
    let level = |number| {
        let stakes = random_tables::settings(dice).stakes;
        let stakes = Stakes::new(stakes.ante().max(chips(1)), stakes.bring_in(), stakes.small_bet()).expect("stakes");
        let length_ms = 1 + u32::from(dice.chance(50));
        Level { stakes: (number == count || dice.chance(70)).then_some(stakes), length_ms }
    };
    Arc::new(Tournament::new(Micros(NOW.0 + MILLISECOND), (1..=count).map(level).collect()).expect("a schedule"))
}

/// Finds the first level at or after `now` that is not a break (R43). Returns the earliest time at which it can be
/// played, its number and its stakes.
fn next_level(tournament: &Tournament, now: Micros) -> (Micros, u32, Stakes) {
    let mut begins = tournament.start().0;
    for (number, level) in (1..).zip(tournament.levels()) {
        let ends = begins + i64::from(level.length_ms) * MILLISECOND;
        match level.stakes {
            Some(stakes) if now.0 < ends || number as usize == tournament.levels().len() => {
                return (Micros(begins.max(now.0)), number, stakes);
            }
            _ => begins = ends,
        }
    }
    unreachable!("the last level is no break")
}

impl Game {
    fn tournament(&self) -> Option<Arc<Tournament>> {
        self.table.state().settings.tournament.clone()
    }

    /// Whether the dealer must act for this seat immediately (R42). These tables have no clock, so no player misses a
    /// turn.
    pub(super) fn is_away(&self, seat: Seat) -> bool {
        self.tournament().is_some() && self.table.state().seats[seat].as_ref().is_some_and(|it| it.sitting_out)
    }

    pub(super) fn change_table(&mut self, command: &TableCommand) -> Option<TableEvent> {
        let event = self.table.decide(command, NOW).expect("accepted")?;
        self.table.apply(&event, NOW).expect("what was decided");
        Some(event)
    }

    /// At a tournament table, sits some players out and advances the time, skipping to the end of any break.
    pub(super) fn advance_to_deal(&mut self, deck: &Deck, bond: RecordedDeck) {
        let Some(tournament) = self.tournament() else { return };
        for seat in Seat::all() {
            if self.expected_chips[seat] > 0 && self.dice.chance(25) {
                self.change_table(&TableCommand::SetSittingOut { player: player(seat), sitting_out: true });
            }
        }

        let passed = i64::try_from(self.dice.below(4)).expect("small") * MILLISECOND;
        self.now = Micros((self.now.0 / MILLISECOND) * MILLISECOND + passed - i64::from(self.dice.chance(30)));

        let (until, ..) = next_level(&tournament, self.now);
        if until > self.now {
            let refused = self.table.deal_at(self.now, self.table.next_number(), deck, bond);
            assert_eq!(refused, Err(Rejection::TournamentPaused { until }.into()), "R43 at {:?}", self.now);
            self.now = until;
        }
    }

    /// Checks the currency of a new hand, who is dealt in (R42), and its level (R43).
    pub(super) fn assert_opening(&self, opening: &Opening) {
        assert_eq!(opening.currency.as_str(), game_currency(self.index));
        let Some(tournament) = self.tournament() else { return assert_eq!(opening.level, None) };
        let with_chips = Seat::all().filter(|seat| self.expected_chips[*seat] > 0);
        assert!(with_chips.eq(opening.dealt_in.iter().map(|dealt| dealt.seat)), "R42: {opening:?}");
        let (_, number, stakes) = next_level(&tournament, self.now);
        assert_eq!((opening.level, opening.settings.stakes), (Some(number), stakes), "R43 at {:?}", self.now);
    }

    /// Occasionally moves a player to another table, as a platform would (R45). The open hand must not be affected.
    pub(super) fn maybe_move_player(&mut self, play: &mut HandRun) {
        if self.tournament().is_none() || !self.table.hand().is_open() || !self.dice.chance(30) {
            return;
        }
        let seats: Vec<Seat> = play.reference.players.iter().map(|chair| chair.seat).collect();
        let seat = self.dice.pick(&seats).expect("players");
        let event = self.change_table(&TableCommand::LeaveAfterPlay { player: player(seat) });
        assert_eq!(event, Some(TableEvent::LeavesAfterPlay { seat, removed: false }));
        assert_eq!(self.table.decide(&TableCommand::FreeSeat { seat }, NOW), Ok(None), "the hand is not over");
        play.table_events.extend(event);
    }

    /// Checks that after a hand, the dealer frees exactly the seats of players who were eliminated (R44) or moved
    /// (R45).
    pub(super) fn free_seats(&mut self, play: &HandRun) {
        let hand = self.table.hand().number();
        let is_tournament = self.tournament().is_some();

        for seat in Seat::all() {
            let Some(occupant) = self.table.state().seats[seat].clone() else { continue };
            let cause = if is_tournament && self.expected_chips[seat] == 0 {
                assert!(self.table.ready_to_deal(hand + 1).is_err(), "R44: seat {seat} is not free yet");
                let stack = chips(play.reference.player(seat).brought.unsigned_abs());
                Some(LeaveCause::Eliminated { hand, stack })
            } else {
                occupant.leaving.then_some(LeaveCause::Asked)
            };

            let chips = chips(self.expected_chips[seat].unsigned_abs());
            let left = cause.map(|cause| TableEvent::SeatLeft { seat, player: occupant.player, chips, cause });
            assert_eq!(self.change_table(&TableCommand::FreeSeat { seat }), left);
            if let Some(event) = left {
                self.assert_transfer(&event, &player(seat).to_string(), self.expected_chips[seat]);
                (self.expected_chips[seat], self.pledges[seat]) = (0, None);
            }
        }

        assert!(!is_tournament || units(self.table.chips().rake) == 0, "R45: there is no rake");
    }

    /// Asserts that `event` changes exactly one wallet by `gain`: the wallet of `owner`, in the table's currency.
    pub(super) fn assert_transfer(&self, event: &TableEvent, owner: &str, gain: i64) {
        let moved = transfer_of(&self.table.state().settings.currency, TableId([1; 16]), Seq(1), event);
        let key = format!("{owner} {}", game_currency(self.index)).trim_end().to_owned();
        assert_eq!(moved.map(|moved| (moved.wallet().to_string(), moved.gain())), (gain != 0).then_some((key, gain)));
    }
}

//! Plays random hands at a table and compares every event with the reference.

use std::assert_matches;
use std::collections::VecDeque;
use std::sync::Arc;

use razz_dealer::internal::engine::{
    Action, Chips, Command, Deck, DeckOrigin, Due, Event, Hand, HeadsUpCap, Micros, Offer, Outcome, PerSeat, Pledge,
    RecordedDeck, Rejection, Seat, Table, TableEvent, decide,
};
use razz_dealer::internal::lab::players::Dice;
use support::random_tables::{self, PlayStyle};

use super::reference::{NextStep, Reference, units};
use super::tally::Tally;
use super::{cuts, history, legality, replay, scale, table_commands, tournament, views};

/// The seed of all random tables.
const SEED: u64 = 20_260_101;

/// A random table, and the state that the test tracks independently of the engine.
pub struct Game {
    pub dice: Dice,
    pub table: Table,
    style: PlayStyle,
    /// The expected chips at each seat: those brought, minus those taken away, plus the results of settled hands.
    pub expected_chips: PerSeat<i64>,
    /// The expected uncollected rake at the table.
    pub rake: i64,
    /// The game's index, which selects its decks, currency and kind of table.
    pub(super) index: u64,
    /// The time of the latest deal. Only tournament tables use it.
    pub(super) now: Micros,
    /// The pledges that the next hand is expected to open with.
    pub(super) pledges: PerSeat<Option<Pledge>>,
}

/// The state of one hand while the test plays it.
pub struct HandRun {
    pub deck: Deck,
    pub reference: Reference,
    /// A copy of the hand, rebuilt only from its events.
    replica: Hand,
    pub log: Vec<Event>,
    /// The table before the hand.
    pub before: Table,
    /// The table events that occurred during the hand.
    pub table_events: Vec<TableEvent>,
    /// The commands sent so far, each with the index of its first event in `log`.
    pub commands: Vec<(Command, usize)>,
}

/// Returns the event that results when `seat` accepts `offer`.
pub fn event_for_offer(seat: Seat, offer: Offer, reference: &Reference, deck: &Deck) -> Event {
    let Offer { action, to, all_in } = offer;
    match action {
        Action::Fold => Event::Folded { seat },
        Action::Check => Event::Checked { seat },
        Action::Call => Event::Called { seat, to, all_in },
        Action::BringIn => Event::BroughtIn { seat, to, all_in },
        Action::Complete => Event::Completed { seat, to, all_in },
        Action::Bet => Event::BetMade { seat, to, all_in },
        Action::Raise => Event::Raised { seat, to, all_in },
        Action::Show => reference.show_event(seat, deck),
        Action::Muck => Event::HandMucked { seat },
    }
}

/// Returns an upper bound on the number of decisions in a hand.
///
/// A player acts at most once between two increases, so a round with `n` players and `i` increases has at most
/// `n * (i + 1)` actions. An increase is either all-in or full-sized. Each player goes all-in at most once, which gives
/// at most `n` all-in increases. A full-sized increase raises the full level by one bet, at most `max_raises + 1` times
/// in each of five rounds. Even without a cap, the levels of all rounds together cannot exceed the largest stack.
/// Finally, each player decides once whether to show.
fn max_decisions(reference: &Reference) -> i64 {
    let players = i64::try_from(reference.players.len()).expect("at most eight");
    let deepest = reference.players.iter().map(|state| state.brought).max().expect("players");
    let exact = match reference.rules.heads_up_cap {
        HeadsUpCap::Always => 5 * (i64::from(reference.rules.max_raises) + 1),
        HeadsUpCap::NotHeadsUp => {
            (5 * (i64::from(reference.rules.max_raises) + 1)).max(deepest / units(reference.stakes.small_bet()))
        }
    };
    players * (5 + exact + players) + players
}

/// Returns the chips that the players brought to the hand, and the chips that it accounts for now. The two must be
/// equal (promise 2 in `docs/guarantees.md`).
pub fn chips_in_play(hand: &Hand) -> (i64, i64) {
    let brought = hand.players().map(|(_, player)| units(player.brought)).sum();
    let in_front: i64 = hand.stacks().into_iter().map(|(_, stack)| units(stack)).sum();
    // A voided hand returns all chips to the players (R39). Otherwise chips stay in the pot until they are awarded.
    let awarded: i64 = hand.awards().iter().map(|award| units(award.amount)).sum();
    let in_the_middle = units(hand.total_pot()) - awarded + units(hand.rake_taken());
    let is_voided = matches!(hand.outcome(), Some(Outcome::Voided(_)));
    (brought, in_front + if is_voided { 0 } else { in_the_middle })
}

impl Game {
    pub fn new(index: u64) -> Game {
        Game::with_dice(Dice::new(SEED, index), index)
    }

    /// Creates a game that takes its random choices from `dice`, and its decks from `index`.
    pub fn with_dice(mut dice: Dice, index: u64) -> Game {
        let table = cuts::maybe_enable_cuts(tournament::random_table(&mut dice, index), index);
        let style = random_tables::play_style(&mut dice);
        let expected_chips = PerSeat::from_fn(|seat| units(table.chips().seats[seat]));
        Game {
            dice,
            table,
            style,
            expected_chips,
            rake: 0,
            index,
            now: random_tables::NOW,
            pledges: PerSeat::default(),
        }
    }

    /// Plays one hand. Returns `None` if fewer than two players have chips left. `thorough` turns on all checks.
    pub fn play_hand(&mut self, thorough: bool) -> Option<Tally> {
        let number = self.table.next_number();
        let deck = random_tables::deck(SEED, self.index * 8 + number - 1);
        if let Err(refused) = self.table.ready_to_deal(number) {
            assert_matches!(refused, Rejection::TooFewStacks { .. }, "{refused}");
            return None;
        }

        let bond = RecordedDeck { origin: DeckOrigin::Scripted, root: [0; 32] };
        self.advance_to_deal(&deck, bond);
        self.make_pledges();
        let events = self.table.deal_at(self.now, number, &deck, bond).expect("two stacks are ready");
        let Some(Event::HandOpened(opening)) = events.first() else { panic!("{events:?}") };
        self.assert_opening(opening);
        self.assert_pledges(opening);

        let mut play = HandRun {
            reference: Reference::new(opening),
            deck,
            replica: Hand::default(),
            log: Vec::new(),
            before: self.table.clone(),
            table_events: Vec::new(),
            commands: Vec::new(),
        };
        let opened = Event::HandOpened(Arc::clone(opening));
        self.apply_and_check_events(&mut play, &Command::Deal(Arc::clone(opening)), events, VecDeque::from([opened]));

        self.maybe_move_player(&mut play);
        self.make_cuts(&mut play, thorough);

        let most = max_decisions(&play.reference);
        let mut decisions = 0;
        while let NextStep::Player(seat, offers) = self.check_before_decision(&mut play, thorough) {
            decisions += 1;
            assert!(decisions <= most, "a hand of more than {most} decisions");
            self.make_random_decision(&mut play, seat, &offers);
        }

        self.end_hand(&mut play);
        self.assert_hand_is_final(&play);

        if thorough {
            replay::assert_table_adopts_hand(&play, &self.table);
            replay::assert_forged_events_rejected(&play, &mut self.dice);
            history::assert_history_matches_hand(&play);
            scale::assert_scale_invariant(&play);
        }
        views::assert_hidden_cards_have_no_effect(&play, &mut self.dice);

        self.free_seats(&play);
        Some(Tally::from_hand(&play, decisions))
    }

    /// Checks everything that must hold between two commands. Returns the next step.
    fn check_before_decision(&mut self, play: &mut HandRun, thorough: bool) -> NextStep {
        let next = play.reference.next(&play.deck);
        legality::assert_accepted_iff_legal(self.table.hand(), play, &next, thorough, &mut self.dice);
        if thorough || self.dice.chance(5) {
            views::assert_card_visibility(self.table.hand(), play, thorough);
        }
        if self.dice.chance(3) {
            table_commands::send_random_command(self, play);
        }
        next
    }

    /// Makes one random decision: a player's action, a time-out or a void.
    fn make_random_decision(&mut self, play: &mut HandRun, seat: Seat, offers: &[Offer]) {
        if self.dice.below(1000) < self.style.voids {
            return self.void_hand(play);
        }

        let find = |action: Action| offers.iter().copied().find(|offer| offer.action == action);
        let away = self.is_away(seat);
        assert_eq!(self.table.is_absent(seat), away, "R42 and R45 for seat {seat}");
        if away || self.dice.below(1000) < self.style.time_outs {
            // R38: on a time-out, the dealer takes the first of these actions that is legal.
            let default_action =
                [Action::Check, Action::BringIn, Action::Fold, Action::Muck].into_iter().find_map(find);
            let acted = event_for_offer(seat, default_action.expect("something mild"), &play.reference, &play.deck);
            let expected = VecDeque::from([Event::TimedOut { seat, away }, acted]);
            return self.send_command(play, &Command::TimeOut, expected);
        }

        let increase = [Action::Complete, Action::Bet, Action::Raise].into_iter().find_map(find);
        let drawn = self.dice.below(100);
        let offer = match (find(Action::Fold), increase) {
            (Some(fold), _) if drawn < self.style.folds => fold,
            (_, Some(increase)) if drawn >= 100 - self.style.raises => increase,
            _ => {
                let stay: Vec<Offer> = offers.iter().copied().filter(|offer| offer.action != Action::Fold).collect();
                let place = self.dice.below(stay.len().min(2) as u64);
                stay[usize::try_from(place).expect("small")]
            }
        };

        let to = if self.dice.chance(50) { Some(offer.to) } else { None };
        let expected = VecDeque::from([event_for_offer(seat, offer, &play.reference, &play.deck)]);
        self.send_command(play, &Command::Act { seat, action: offer.action, to }, expected);
    }

    pub(super) fn void_hand(&mut self, play: &mut HandRun) {
        let reason: Arc<str> = "misdeal".into();
        let expected = VecDeque::from([Event::HandVoided { reason: Arc::clone(&reason) }]);
        self.send_command(play, &Command::Void { reason }, expected);
    }

    fn end_hand(&mut self, play: &mut HandRun) {
        if play.reference.next(&play.deck) == NextStep::PlayedOut {
            if self.dice.chance(5) {
                return self.void_hand(play);
            }
            let settlement = play.reference.settlement();
            self.send_command(play, &Command::Settle, VecDeque::from([settlement]));
        }
    }

    /// Sends a command and checks its events: first those in `expected`, then the dealer's steps according to the
    /// reference.
    pub(super) fn send_command(&mut self, play: &mut HandRun, command: &Command, expected: VecDeque<Event>) {
        let number = self.table.hand().number();
        let events = match command {
            // Ending a hand needs no deck.
            Command::Settle | Command::Void { .. } => self.table.end(number, command),
            _ => self.table.play(&play.deck, number, command),
        };
        self.apply_and_check_events(play, command, events.expect("an offer is accepted"), expected);
    }

    fn apply_and_check_events(
        &mut self,
        play: &mut HandRun,
        command: &Command,
        events: Vec<Event>,
        mut expected: VecDeque<Event>,
    ) {
        play.commands.push((command.clone(), play.log.len()));

        // The replica must decide the same events, so that a restarted dealer can resume from any point in the log
        // (R40).
        let mut replayed = decide(&play.replica, &play.deck, command).expect("as the table did");
        // Only the table knows who is absent, so fill in `away` for the replica.
        if let Some(Event::TimedOut { seat, away }) = replayed.first_mut() {
            *away = self.is_away(*seat);
        }
        assert_eq!(replayed, events, "a replayed hand decides otherwise");

        for event in events {
            let due = expected.pop_front().map_or_else(|| play.reference.next(&play.deck), NextStep::Dealer);
            assert_eq!(NextStep::Dealer(event.clone()), due, "after {:?}", play.log);

            self.table.apply_to_hand(&event).expect("what was decided");
            play.replica.apply(&event).expect("what was decided");
            assert_eq!(play.replica, *self.table.hand(), "this beginning of the log replays otherwise");
            play.reference.apply(&event);

            if let Event::HandSettled { stacks, rake } = &event {
                self.rake += units(*rake);
                for &(seat, stack) in stacks {
                    self.expected_chips[seat] += units(stack) - play.reference.player(seat).brought;
                }
            }
            play.log.push(event);
            self.assert_consistent(play);
        }

        assert!(expected.is_empty(), "{expected:?} is missing");
        let due = play.reference.next(&play.deck);
        assert!(!matches!(due, NextStep::Dealer(_)), "{due:?} is missing after {:?}", play.log);
    }

    /// Asserts after an event that no chip was created or lost (promise 2), and that the engine, the replica and the
    /// reference agree.
    fn assert_consistent(&self, play: &mut HandRun) {
        let hand = self.table.hand();
        let (brought, counted) = chips_in_play(hand);
        assert_eq!(brought, counted, "after {:?}", play.log);
        self.assert_table_chips(play);

        // Advance the reference to any new round that the engine has already begun.
        play.reference.next(&play.deck);
        for (state, (seat, player)) in play.reference.players.iter().zip(hand.players()) {
            let engine = [player.brought, player.stack, player.put_in, player.wager].map(units);
            assert_eq!(engine[0], engine[1] + engine[2], "seat {seat} after {:?}", play.log);
            let known = [state.brought, state.stack, state.put_in, state.wager];
            assert_eq!((seat, engine, player.folded), (state.seat, known, state.folded), "after {:?}", play.log);
            assert!(player.down().eq(state.down.iter().copied()) && player.board().eq(state.up.iter().copied()));
        }

        self.assert_pots(play);
        assert_eq!((play.replica.due(), play.replica.legal()), (hand.due(), hand.legal()));
    }

    /// Asserts that a hand changes the table's chips only when it is settled. Until then, wagers reduce only the chips
    /// in front of each player.
    fn assert_table_chips(&self, play: &HandRun) {
        let chips = self.table.chips();
        assert_eq!(units(chips.rake), self.rake, "after {:?}", play.log);

        for seat in Seat::all() {
            assert_eq!(units(chips.seats[seat]), self.expected_chips[seat], "seat {seat} after {:?}", play.log);
            let state = play.reference.players.iter().find(|state| state.seat == seat && self.table.hand().is_open());
            let in_play = state.map_or(0, |state| state.brought - state.stack);
            let in_front = units(self.table.chips_in_front(seat));
            assert_eq!(in_front, self.expected_chips[seat] - in_play, "seat {seat} after {:?}", play.log);
        }

        let seats: i64 = self.expected_chips.iter().map(|(_, held)| held).sum();
        assert_eq!(units(chips.total()), seats + self.rake);
    }

    /// Asserts that the pots hold all chips put in, except the wagers of the current round (R34).
    fn assert_pots(&self, play: &HandRun) {
        let hand = self.table.hand();
        let pots = hand.pots();
        let in_pots: Chips = pots.iter().map(|pot| pot.amount).sum();
        let open = matches!(hand.due(), Due::Bet(_) | Due::Ante(_));
        let wagers: Chips = hand.players().filter(|_| open).map(|(_, player)| player.wager).sum();
        assert_eq!(in_pots + wagers, hand.total_pot(), "after {:?}", play.log);

        if matches!(hand.due(), Due::Choice(_) | Due::Award(_) | Due::Settlement) {
            let expected_pots = play.reference.pots();
            let same =
                |(pot, expected): (&razz_dealer::internal::engine::pots::Pot, &super::super::pots::ReferencePot)| {
                    units(pot.amount) == expected.chips && pot.seats.iter().eq(expected.seats.iter().copied())
                };
            assert!(
                pots.len() == expected_pots.len() && pots.iter().zip(&expected_pots).all(same),
                "{pots:?} or {expected_pots:?}"
            );
        }
    }

    /// Checks that nothing can change a finished hand.
    fn assert_hand_is_final(&self, play: &HandRun) {
        let hand = self.table.hand();
        assert!(!hand.is_open() && hand.waits_for().is_none() && hand.legal().seat.is_none());
        assert_eq!(format!("{:?}", play.replica), format!("{hand:?}"));

        let voided = matches!(play.log.last(), Some(Event::HandVoided { .. }));
        let again = if voided { Command::Void { reason: "again".into() } } else { Command::Settle };
        assert_eq!(decide(hand, &play.deck, &again), Ok(Vec::new()), "to end it again changes nothing");

        let number = hand.number();
        let closed =
            if voided { Rejection::HandVoided { hand: number } } else { Rejection::HandSettled { hand: number } };
        let other = if voided { Command::Settle } else { Command::Void { reason: "late".into() } };
        for command in [other, Command::TimeOut] {
            assert_eq!(decide(hand, &play.deck, &command), Err(closed.into()));
        }
    }
}

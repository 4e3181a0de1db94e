//! Plays random hands at a table and compares every event with the reference.

use std::collections::VecDeque;
use std::sync::Arc;

use razz_dealer::engine::{
    Action, Chips, Command, Deck, DeckBond, DeckOrigin, Due, Event, Hand, HeadsUpCap, Micros, Offer, Outcome, PerSeat,
    Pledge, Rejection, Seat, Table, TableEvent, decide,
};
use razz_dealer::lab::players::Dice;
use support::world::{self, Temper};

use super::reference::{Next, Reference, units};
use super::tally::Tally;
use super::{cuts, grid, noise, replay, scale, story, tournament, views};

/// The seed of all random tables.
const SEED: u64 = 20_260_101;

/// A random table, and the state that the test tracks independently of the engine.
pub struct Game {
    pub dice: Dice,
    pub table: Table,
    temper: Temper,
    /// The expected chips at each seat: those brought, minus those taken away, plus the results of settled hands.
    pub held: PerSeat<i64>,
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
pub struct Play {
    pub deck: Deck,
    pub reference: Reference,
    /// A copy of the hand, rebuilt only from its events.
    replica: Hand,
    pub log: Vec<Event>,
    /// The table before the hand.
    pub before: Table,
    /// The table events that occurred during the hand.
    pub meanwhile: Vec<TableEvent>,
    /// The commands sent so far, each with the index of its first event in `log`.
    pub commands: Vec<(Command, usize)>,
}

/// Returns the event that results when `seat` accepts `offer`.
pub fn event_of(seat: Seat, offer: Offer, reference: &Reference, deck: &Deck) -> Event {
    let Offer { action, to, all_in } = offer;
    match action {
        Action::Fold => Event::Folded { seat },
        Action::Check => Event::Checked { seat },
        Action::Call => Event::Called { seat, to, all_in },
        Action::BringIn => Event::BroughtIn { seat, to, all_in },
        Action::Complete => Event::Completed { seat, to, all_in },
        Action::Bet => Event::BetMade { seat, to, all_in },
        Action::Raise => Event::Raised { seat, to, all_in },
        Action::Show => reference.shown(seat, deck),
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
fn most_decisions(reference: &Reference) -> i64 {
    let players = i64::try_from(reference.chairs.len()).expect("at most eight");
    let deepest = reference.chairs.iter().map(|chair| chair.brought).max().expect("players");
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
        Game::with(Dice::new(SEED, index), index)
    }

    /// Creates a game that takes its random choices from `dice`, and its decks from `index`.
    pub fn with(mut dice: Dice, index: u64) -> Game {
        let table = cuts::table(tournament::table(&mut dice, index), index);
        let temper = world::temper(&mut dice);
        let held = PerSeat::from_fn(|seat| units(table.chips().seats[seat]));
        Game { dice, table, temper, held, rake: 0, index, now: world::NOW, pledges: PerSeat::default() }
    }

    /// Plays one hand. Returns `None` if fewer than two players have chips left. `thorough` turns on all checks.
    pub fn hand(&mut self, thorough: bool) -> Option<Tally> {
        let number = self.table.next_number();
        let deck = world::deck(SEED, self.index * 8 + number - 1);
        if let Err(refused) = self.table.ready_to_deal(number) {
            assert!(matches!(refused, Rejection::TooFewStacks { .. }), "{refused}");
            return None;
        }
        let bond = DeckBond { origin: DeckOrigin::Scripted, root: [0; 32] };
        self.await_deal(&deck, bond);
        self.pledge();
        let events = self.table.deal_at(self.now, number, &deck, bond).expect("two stacks are ready");
        let Some(Event::HandOpened(opening)) = events.first() else { panic!("{events:?}") };
        self.assert_opening(opening);
        self.assert_pledges(opening);
        let mut play = Play {
            reference: Reference::new(opening),
            deck,
            replica: Hand::default(),
            log: Vec::new(),
            before: self.table.clone(),
            meanwhile: Vec::new(),
            commands: Vec::new(),
        };
        let opened = Event::HandOpened(Arc::clone(opening));
        self.feed(&mut play, &Command::Deal(Arc::clone(opening)), events, VecDeque::from([opened]));
        self.move_somebody(&mut play);
        self.cut(&mut play, thorough);
        let most = most_decisions(&play.reference);
        let mut decisions = 0;
        while let Next::Player(seat, offers) = self.reach_decision(&mut play, thorough) {
            decisions += 1;
            assert!(decisions <= most, "a hand of more than {most} decisions");
            self.decide(&mut play, seat, &offers);
        }
        self.end(&mut play);
        self.assert_over(&play);
        if thorough {
            replay::a_whole_hand_is_taken_over(&play, &self.table);
            replay::forgeries_are_refused(&play, &mut self.dice);
            story::says_what_happened(&play);
            scale::the_unit_decides_nothing(&play);
        }
        views::hidden_cards_decide_nothing(&play, &mut self.dice);
        self.free_seats(&play);
        Some(Tally::of(&play, decisions))
    }

    /// Checks everything that must hold between two commands. Returns the next step.
    fn reach_decision(&mut self, play: &mut Play, thorough: bool) -> Next {
        let next = play.reference.next(&play.deck);
        grid::accepted_is_legal(self.table.hand(), play, &next, thorough, &mut self.dice);
        if thorough || self.dice.chance(5) {
            views::show_what_they_may(self.table.hand(), play, thorough);
        }
        if self.dice.chance(3) {
            noise::around_the_hand(self, play);
        }
        next
    }

    /// Makes one random decision: a player's action, a time-out or a void.
    fn decide(&mut self, play: &mut Play, seat: Seat, offers: &[Offer]) {
        if self.dice.below(1000) < self.temper.voids {
            return self.void(play);
        }
        let find = |action: Action| offers.iter().copied().find(|offer| offer.action == action);
        let away = self.is_away(seat);
        assert_eq!(self.table.is_absent(seat), away, "R42 and R45 for seat {seat}");
        if away || self.dice.below(1000) < self.temper.time_outs {
            // R38: on a time-out, the dealer takes the first of these actions that is legal.
            let mild = [Action::Check, Action::BringIn, Action::Fold, Action::Muck].into_iter().find_map(find);
            let acted = event_of(seat, mild.expect("something mild"), &play.reference, &play.deck);
            let expected = VecDeque::from([Event::TimedOut { seat, away }, acted]);
            return self.command(play, &Command::TimeOut, expected);
        }
        let increase = [Action::Complete, Action::Bet, Action::Raise].into_iter().find_map(find);
        let drawn = self.dice.below(100);
        let offer = match (find(Action::Fold), increase) {
            (Some(fold), _) if drawn < self.temper.folds => fold,
            (_, Some(increase)) if drawn >= 100 - self.temper.raises => increase,
            _ => {
                let stay: Vec<Offer> = offers.iter().copied().filter(|offer| offer.action != Action::Fold).collect();
                let place = self.dice.below(stay.len().min(2) as u64);
                stay[usize::try_from(place).expect("small")]
            }
        };
        let to = if self.dice.chance(50) { Some(offer.to) } else { None };
        let expected = VecDeque::from([event_of(seat, offer, &play.reference, &play.deck)]);
        self.command(play, &Command::Act { seat, action: offer.action, to }, expected);
    }

    pub(super) fn void(&mut self, play: &mut Play) {
        let reason: Arc<str> = "misdeal".into();
        let expected = VecDeque::from([Event::HandVoided { reason: Arc::clone(&reason) }]);
        self.command(play, &Command::Void { reason }, expected);
    }

    fn end(&mut self, play: &mut Play) {
        if play.reference.next(&play.deck) == Next::PlayedOut {
            if self.dice.chance(5) {
                return self.void(play);
            }
            let settlement = play.reference.settlement();
            self.command(play, &Command::Settle, VecDeque::from([settlement]));
        }
    }

    /// Sends a command and checks its events: first those in `expected`, then the dealer's steps according to the
    /// reference.
    pub(super) fn command(&mut self, play: &mut Play, command: &Command, expected: VecDeque<Event>) {
        let number = self.table.hand().number();
        let events = match command {
            // Ending a hand needs no deck.
            Command::Settle | Command::Void { .. } => self.table.end(number, command),
            _ => self.table.play(&play.deck, number, command),
        };
        self.feed(play, command, events.expect("an offer is accepted"), expected);
    }

    fn feed(&mut self, play: &mut Play, command: &Command, events: Vec<Event>, mut expected: VecDeque<Event>) {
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
            let due = expected.pop_front().map_or_else(|| play.reference.next(&play.deck), Next::Dealer);
            assert_eq!(Next::Dealer(event.clone()), due, "after {:?}", play.log);
            self.table.apply_to_hand(&event).expect("what was decided");
            play.replica.apply(&event).expect("what was decided");
            assert_eq!(play.replica, *self.table.hand(), "this beginning of the log replays otherwise");
            play.reference.take(&event);
            if let Event::HandSettled { stacks, rake } = &event {
                self.rake += units(*rake);
                for &(seat, stack) in stacks {
                    self.held[seat] += units(stack) - play.reference.chair(seat).brought;
                }
            }
            play.log.push(event);
            self.assert_whole(play);
        }
        assert!(expected.is_empty(), "{expected:?} is missing");
        let due = play.reference.next(&play.deck);
        assert!(!matches!(due, Next::Dealer(_)), "{due:?} is missing after {:?}", play.log);
    }

    /// Asserts after an event that no chip was created or lost (promise 2), and that the engine, the replica and the
    /// reference agree.
    fn assert_whole(&self, play: &mut Play) {
        let hand = self.table.hand();
        let (brought, there) = chips_in_play(hand);
        assert_eq!(brought, there, "after {:?}", play.log);
        self.assert_chips_of_the_table(play);
        // Advance the reference to any new round that the engine has already begun.
        play.reference.next(&play.deck);
        for (chair, (seat, player)) in play.reference.chairs.iter().zip(hand.players()) {
            let engine = [player.brought, player.stack, player.put_in, player.wager].map(units);
            assert_eq!(engine[0], engine[1] + engine[2], "seat {seat} after {:?}", play.log);
            let known = [chair.brought, chair.stack, chair.put_in, chair.wager];
            assert_eq!((seat, engine, player.folded), (chair.seat, known, chair.folded), "after {:?}", play.log);
            assert!(player.down().eq(chair.down.iter().copied()) && player.board().eq(chair.up.iter().copied()));
        }
        self.assert_pots(play);
        assert_eq!((play.replica.due(), play.replica.legal()), (hand.due(), hand.legal()));
    }

    /// Asserts that a hand changes the table's chips only when it is settled. Until then, wagers reduce only the chips
    /// in front of each player.
    fn assert_chips_of_the_table(&self, play: &Play) {
        let chips = self.table.chips();
        assert_eq!(units(chips.rake), self.rake, "after {:?}", play.log);
        for seat in Seat::all() {
            assert_eq!(units(chips.seats[seat]), self.held[seat], "seat {seat} after {:?}", play.log);
            let chair = play.reference.chairs.iter().find(|chair| chair.seat == seat && self.table.hand().is_open());
            let in_play = chair.map_or(0, |chair| chair.brought - chair.stack);
            let in_front = units(self.table.chips_in_front(seat));
            assert_eq!(in_front, self.held[seat] - in_play, "seat {seat} after {:?}", play.log);
        }
        let seats: i64 = self.held.iter().map(|(_, held)| held).sum();
        assert_eq!(units(chips.total()), seats + self.rake);
    }

    /// Asserts that the pots hold all chips put in, except the wagers of the current round (R34).
    fn assert_pots(&self, play: &Play) {
        let hand = self.table.hand();
        let pots = hand.pots();
        let in_pots: Chips = pots.iter().map(|pot| pot.amount).sum();
        let open = matches!(hand.due(), Due::Bet(_) | Due::Ante(_));
        let wagers: Chips = hand.players().filter(|_| open).map(|(_, player)| player.wager).sum();
        assert_eq!(in_pots + wagers, hand.total_pot(), "after {:?}", play.log);
        if matches!(hand.due(), Due::Choice(_) | Due::Award(_) | Due::Settlement) {
            let heaps = play.reference.heaps();
            let same = |(pot, heap): (&razz_dealer::engine::pots::Pot, &super::super::pots::Heap)| {
                units(pot.amount) == heap.chips && pot.seats.iter().eq(heap.seats.iter().copied())
            };
            assert!(pots.len() == heaps.len() && pots.iter().zip(&heaps).all(same), "{pots:?} or {heaps:?}");
        }
    }

    /// Checks that nothing can change a finished hand.
    fn assert_over(&self, play: &Play) {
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

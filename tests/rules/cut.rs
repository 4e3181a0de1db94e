//! Tests R47: once the deck is cut, no player's action changes the cards that any seat receives.

use razz_dealer::internal::engine::{
    Action, Card, Command, Cut, Deck, DeckOrigin, Event, PerSeat, Preset, RecordedDeck, Seat, Settings, Stakes, Table,
    TableCommand, TableSettings,
};
use razz_dealer::internal::fairness::{pledge_of, positions_of};
use razz_dealer::internal::lab::players::Dice;
use support::random_tables::{NOW, chips, player};

/// A hand dealt from a sorted deck.
#[derive(Clone)]
pub struct CutHand {
    table: Table,
    deck: Deck,
    /// The cards dealt so far, in order.
    pub dealt: Vec<(Seat, Card)>,
}

impl CutHand {
    /// Opens a hand for `seats`, with an ante of 1. If `pledges` is set, every player pledges a cut first.
    pub fn open(seats: &[Seat], stack: u64, pledges: bool) -> CutHand {
        let stakes = Stakes::new(chips(1), chips(2), chips(10)).expect("stakes");
        let settings = Settings::new(stakes, Preset::Pokerstars.rules()).into();
        let table = Table::new(TableSettings { cut_time_ms: 1000, seat_count: Cut::MAX_SEATS, ..settings }, NOW);
        let deck = Deck::new(Card::all().collect::<Vec<_>>().try_into().expect("52 cards")).expect("each card once");
        let mut hand = CutHand { table, deck, dealt: Vec::new() };

        for &seat in seats {
            hand.change_table(&TableCommand::TakeSeat { seat: Some(seat), player: player(seat), chips: chips(stack) });
            if pledges {
                // Any pledge works, because the engine does not check a cut against its pledge.
                hand.change_table(&TableCommand::PledgeCut { player: player(seat), pledge: pledge_of(&Cut([0; 32])) });
            }
        }

        let bond = RecordedDeck { origin: DeckOrigin::Scripted, root: [0; 32] };
        hand.apply(&hand.table.deal(1, &hand.deck, bond).expect("a hand"));
        hand
    }

    fn change_table(&mut self, command: &TableCommand) {
        let event = self.table.decide(command, NOW).expect("accepted").expect("an event");
        self.table.apply(&event, NOW).expect("what was decided");
    }

    fn apply(&mut self, events: &[Event]) {
        for event in events {
            self.table.apply_to_hand(event).expect("what was decided");
            if let Event::CardDealt { seat, position, .. } = event {
                self.dealt.push((*seat, self.deck.card(*position).expect("a card")));
            }
        }
    }

    fn play(&mut self, command: &Command) {
        self.apply(&self.table.play(&self.deck, 1, command).expect("accepted"));
    }

    /// Submits the cut of `seat`, and returns the dealing order derived from all cuts so far.
    pub fn cut(&mut self, seat: Seat, cut: Cut) -> [u8; Card::COUNT] {
        let positions = positions_of(&[7; 32], self.table.hand().cuts().chain([(seat, cut)]));
        let order = *positions.order();
        self.play(&Command::Cut { seat, cut, next_pledge: None, positions });
        order
    }
}

/// Plays a hand and returns each seat's cards. The players cut in random order, and take each opportunity to leave or
/// fold with a probability of `percent`.
fn play_and_collect_cards(seats: &[Seat], cut: Option<Cut>, percent: u64, dice: &mut Dice) -> PerSeat<Vec<Card>> {
    let mut hand = CutHand::open(seats, 100, cut.is_some());
    let mut order = seats.to_vec();
    dice.shuffle(&mut order);

    for seat in order {
        if let Some(cut) = cut {
            hand.cut(seat, cut);
        }
        if dice.chance(percent) {
            hand.change_table(&TableCommand::LeaveSeat { player: player(seat), after_hand: true });
        }
    }

    while let Some(seat) = hand.table.hand().waits_for() {
        let mut wanted = dice.chance(percent).then_some(Action::Fold).into_iter().chain([Action::Call]);
        let action = wanted.find(|it| hand.table.hand().legal().offer(*it).is_some() && !hand.table.is_absent(seat));
        hand.play(&action.map_or(Command::TimeOut, |action| Command::Act { seat, action, to: None }));
    }

    PerSeat::from_fn(|seat| hand.dealt.iter().filter(|dealt| dealt.0 == seat).map(|dealt| dealt.1).collect())
}

/// Plays one deal to the showdown, and then again with more and more folds and departures. Returns whether any seat
/// got other cards. `game` selects the seats and the cut.
fn play_changes_cards(game: u8, is_cut: bool) -> bool {
    let dice = &mut Dice::new(47, game.into());
    let cut = is_cut.then_some(Cut([game; 32]));
    let player_count = 2 + game % (Cut::MAX_SEATS - 1);
    let mut seats: Vec<Seat> = Seat::all().take(Cut::MAX_SEATS.into()).collect();
    dice.shuffle(&mut seats);
    seats.truncate(player_count.into());

    let baseline = play_and_collect_cards(&seats, cut, 0, dice);
    assert!(seats.iter().all(|&seat| baseline[seat].len() == 7));

    (4..=32).step_by(4).any(|fold_percent| {
        let cards = play_and_collect_cards(&seats, cut, fold_percent, dice);
        cards.iter().any(|(seat, got)| !baseline[seat].starts_with(got))
    })
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn r47_folding_or_leaving_after_cut_changes_no_cards() {
    const GAMES: u8 = 240;

    let changed_with_cut = (0..GAMES).find(|&game| play_changes_cards(game, true));
    let changed_without_cut = (0..GAMES).filter(|&game| play_changes_cards(game, false)).count();

    assert_eq!(changed_with_cut, None);
    // Control: without a cut, the same play does change the cards, except in the sixth of the games with two players.
    assert!(changed_without_cut > usize::from(GAMES) * 3 / 4);
}

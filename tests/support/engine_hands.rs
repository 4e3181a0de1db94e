//! Plays hands with the engine alone, either at random with random rules, or following a recorded hand history.

use razz_dealer::internal::engine::{
    Action, Chips, Command, Deck, DeckOrigin, Hand, Micros, Outcome, PlayerId, Preset, Rake, RecordedDeck, Settings,
    Stakes, Table, TableCommand, TableEvent, Viewer,
};
use razz_dealer::internal::history::phh::{MoveKind, RecordedHand};
use razz_dealer::internal::history::{EndedHand, KnownCards, hand_game_events};
use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::ledger::{HandId, TableId};

use crate::random_tables;

/// The seed of the random hands that are exported as PHH.
pub const SEED: u64 = 1301;

/// The start time of the first hand: 17 December 2026, 14:05:03 UTC.
const START: i64 = 1_797_516_303_000_000;

/// A finished hand with its deck, so that it can be shown to any viewer.
pub struct FinishedHand {
    pub deck: Deck,
    pub ended: EndedHand,
}

impl FinishedHand {
    /// Returns the hand with only the cards that `viewer` may see.
    pub fn seen_by(&self, viewer: &Viewer) -> EndedHand {
        let known = KnownCards::of(&self.ended.hand, viewer, Some(&self.deck));
        EndedHand { known, viewer: viewer.clone(), ..self.ended.clone() }
    }
}

/// Plays a hand with the commands from `next`, and returns its public view. Returns `None` if too few players have
/// chips or the hand is voided.
fn play_hand(
    mut table: Table,
    deck: Deck,
    index: u64,
    mut next: impl FnMut(&mut Table) -> Option<Command>,
) -> Option<FinishedHand> {
    table.ready_to_deal(1).ok()?;
    let bond = RecordedDeck { origin: DeckOrigin::Scripted, root: [0; 32] };
    let mut events = table.deal(1, &deck, bond).expect("players are ready");
    let mut hand = Hand::default();
    let mut story = Vec::new();
    let began_at = START + i64::try_from(index).expect("small") * 60_000_000;
    let mut at = began_at;
    loop {
        for event in &events {
            table.apply_to_hand(event).expect("what was decided");
        }
        story.extend(hand_game_events(&mut hand, Micros(at), &events).expect("what was decided"));
        let Some(command) = next(&mut table) else { break };
        events = table.play(&deck, 1, &command).expect("a legal command");
        at += 1_500_000;
    }
    assert!(!hand.is_open(), "the hand waits for {:?}", hand.due());
    let millis = u128::try_from(began_at / 1000).expect("after 1970");
    let ended = EndedHand {
        id: HandId((millis << 80 | 7 << 76 | 2 << 62 | u128::from(index)).to_be_bytes()),
        table: TableId([9; 16]),
        table_name: "Dan's".into(),
        began_at: Micros(began_at),
        ended_at: Micros(at),
        known: KnownCards::of(&hand, &Viewer::Public, Some(&deck)),
        story,
        viewer: Viewer::Public,
        hand,
    };
    matches!(ended.hand.outcome(), Some(Outcome::Settled)).then_some(FinishedHand { deck, ended })
}

/// Plays a random hand at a random table.
pub fn random_hand(seed: u64, index: u64, open_decks: bool) -> Option<FinishedHand> {
    let mut dice = Dice::new(seed, index);
    let mut table = random_tables::table(&mut dice);
    let mut settings = table.state().settings.clone();
    settings.hand.open_decks = open_decks;
    table.apply(&TableEvent::SettingsChanged(settings), random_tables::NOW).expect("new settings");
    let style = random_tables::play_style(&mut dice);
    play_hand(table, random_tables::deck(seed, index), index, |table| random_command(table, &style, &mut dice))
}

/// Plays a random hand in which the first player to act leaves the table, so that the dealer acts for them (R38).
pub fn hand_with_departure(seed: u64, index: u64) -> Option<FinishedHand> {
    let mut dice = Dice::new(seed, index);
    let table = random_tables::table(&mut dice);
    let style = random_tables::play_style(&mut dice);
    let mut leaver = None;
    play_hand(table, random_tables::deck(seed, index), index, |table| {
        let seat = table.hand().waits_for();
        if let (None, Some(seat)) = (leaver, seat) {
            table.apply(&TableEvent::LeavesAfterHand { seat }, random_tables::NOW).expect("a seated player");
            leaver = Some(seat);
        }
        if seat.is_some() && seat == leaver { Some(Command::TimeOut) } else { random_command(table, &style, &mut dice) }
    })
}

/// Plays the first `count` random hands of `seed`.
pub fn random_hands(seed: u64, open_decks: bool, count: usize) -> impl Iterator<Item = FinishedHand> {
    (0..).filter_map(move |index| random_hand(seed, index, open_decks)).take(count)
}

/// Picks a random legal command, or returns `None` if the hand has ended.
pub fn random_command(table: &Table, style: &random_tables::PlayStyle, dice: &mut Dice) -> Option<Command> {
    let hand = table.hand();
    let legal = hand.legal();
    let Some(seat) = legal.seat else { return hand.is_open().then_some(Command::Settle) };
    if dice.below(1000) < style.time_outs {
        return Some(Command::TimeOut);
    }
    let find = |action: Action| legal.offer(action).map(|offer| offer.action);
    let increase = [Action::Complete, Action::Bet, Action::Raise].into_iter().find_map(find);
    let drawn = dice.below(100);
    let action = match (find(Action::Fold), increase) {
        (Some(fold), _) if drawn < style.folds => fold,
        (_, Some(increase)) if drawn >= 100 - style.raises => increase,
        _ => {
            let stay: Vec<Action> = legal.offers().map(|offer| offer.action).filter(|&it| it != Action::Fold).collect();
            dice.pick(&stay[..stay.len().min(2)]).expect("one that is no fold")
        }
    };
    Some(Command::Act { seat, action, to: None })
}

fn chips(units: i64) -> Chips {
    Chips::new(units).expect("an amount")
}

/// Replays a recorded hand at a table with open decks. The players are called p1, p2 and so on.
pub fn play_recorded(recorded: &RecordedHand, default_preset: Preset) -> FinishedHand {
    let rake = recorded.rake.map(|rake| {
        let caps = [rake.cap.map(chips); 7];
        Rake::new(chips(rake.amount), chips(rake.step), caps, rake.none_on_third_street).expect("a rake")
    });
    let mut rules = recorded.rules.unwrap_or(default_preset.rules());
    rules.rake = rake;
    let stakes = [recorded.ante, recorded.bring_in, recorded.small_bet].map(chips);
    let stakes = Stakes::new(stakes[0], stakes[1], stakes[2]).expect("as R7 has it");
    let mut table = Table::new(Settings { open_decks: true, ..Settings::new(stakes, rules) }, random_tables::NOW);
    for (number, player) in (1..).zip(&recorded.players) {
        let id = PlayerId::new(&format!("p{number}")).expect("an id");
        let sit = TableCommand::TakeSeat { seat: Some(player.seat), player: id, chips: chips(player.stack) };
        let event = table.decide(&sit, random_tables::NOW).expect("a free seat").expect("an event");
        table.apply(&event, random_tables::NOW).expect("what was decided");
    }
    let mut moves = recorded.moves.iter();
    let next = |table: &mut Table| {
        let hand = table.hand();
        let legal = hand.legal();
        let Some(seat) = legal.seat else { return hand.is_open().then_some(Command::Settle) };
        let of_seat = |index: usize| recorded.players[index].seat == seat;
        let wanted = if legal.offer(Action::Show).is_some() {
            let shows = recorded.shows.iter().any(|show| of_seat(show.player) && show.cards.is_some());
            vec![if shows { Action::Show } else { Action::Muck }]
        } else {
            let next = moves.next().expect("a move");
            assert!(of_seat(next.player), "{} is not due", next.text);
            match next.kind {
                MoveKind::Fold => vec![Action::Fold],
                MoveKind::BringIn => vec![Action::BringIn],
                MoveKind::CheckOrCall => vec![Action::Call, Action::Check],
                MoveKind::WagerTo(_) => vec![Action::Complete, Action::Bet, Action::Raise],
            }
        };
        let action = wanted.into_iter().find(|&action| legal.offer(action).is_some()).expect("a legal move");
        Some(Command::Act { seat, action, to: None })
    };
    play_hand(table, recorded.deck.clone(), 0, next).expect("a settled hand")
}

/// Returns how many random hands the dealer replays or `PokerKit` reads. `RAZZ_EXPORT_HANDS` overrides both numbers.
pub fn export_sample_size(full: usize) -> usize {
    crate::sample::size("RAZZ_EXPORT_HANDS", full / 5, full)
}

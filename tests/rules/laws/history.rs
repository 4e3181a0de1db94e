//! Checks a hand's history against the hand itself. After each command, the chips and cards in the history must match
//! those of the hand, and no viewer may be shown a hidden card.

use std::collections::BTreeMap;

use razz_dealer::internal::engine::{Chips, Deck, Hand, Micros, Outcome, PerSeat, PlayerId, Seat, Street, Viewer};
use razz_dealer::internal::history::{CardDealt, GameEvent, GameEventKind, KnownCards, hand_game_events};

use super::game::HandRun;

/// The chips, cards and streets accumulated from the history events so far.
#[derive(Default)]
struct HistoryTotals {
    /// The chips that each player has put in, minus those returned.
    put_in: PerSeat<Chips>,
    won: PerSeat<Chips>,
    /// The deck positions of each seat's cards. The key `None` holds the common card.
    cards: BTreeMap<Option<Seat>, Vec<u8>>,
    streets: Vec<Street>,
}

impl HistoryTotals {
    fn add_event(&mut self, event: &GameEvent) {
        let seat = event.about.as_ref().map(|about| about.0);
        let at = || seat.expect("an event about a player");
        match &event.what {
            GameEventKind::AntePaid { chips, .. } | GameEventKind::Acted { chips, .. } => self.put_in[at()] += *chips,
            GameEventKind::BetReturned(chips) => self.put_in[at()] -= *chips,
            GameEventKind::PotWon { chips, .. } => self.won[at()] += *chips,
            GameEventKind::CardsDealt(cards) => {
                self.cards.entry(seat).or_default().extend(cards.iter().map(|dealt| dealt.position));
            }
            GameEventKind::StreetDealt(street) => self.streets.push(*street),
            _ => {}
        }
    }

    fn assert_matches_hand(&self, hand: &Hand) {
        for (seat, player) in hand.players() {
            assert_eq!(self.put_in[seat], player.put_in, "what seat {seat} has put in");
            let cards = self.cards.get(&Some(seat)).map_or(0, Vec::len);
            assert_eq!(cards, player.board().count() + player.down().count(), "the cards of seat {seat}");
        }

        let won = |seat| hand.awards().iter().flat_map(|award| &award.shares).filter(move |share| share.0 == seat);
        for (seat, _) in hand.players() {
            assert_eq!(self.won[seat], won(seat).map(|share| share.1).sum(), "what seat {seat} has won");
        }

        assert_eq!(self.cards.contains_key(&None), hand.common().is_some(), "the common card");
        assert!(self.streets.is_sorted_by(|one, next| one.next() == Some(*next)), "{:?}", self.streets);
    }
}

fn viewers(hand: &Hand) -> Vec<Viewer> {
    let stranger = PlayerId::new("stranger").expect("an id");
    let players = hand.opening().dealt_in.iter().map(|dealt| dealt.player.clone());
    players.chain([stranger]).map(Viewer::Player).chain([Viewer::Public]).collect()
}

/// Asserts that the history shows each viewer exactly the cards that they may currently see.
fn assert_no_hidden_card_leaks(hand: &Hand, deck: &Deck, history: &[GameEvent]) {
    for viewer in viewers(hand) {
        let known = KnownCards::of(hand, &viewer, Some(deck));
        let visible = hand.visible(&viewer);
        let may_see = |position: &u8| visible.contains(position);
        let hidden: Vec<String> =
            (0..52).filter(|at| !may_see(at)).map(|at| deck.card(at).expect("a card").to_string()).collect();

        for event in history {
            if let GameEventKind::CardsDealt(cards) | GameEventKind::HandShown(cards, _) = &event.what {
                let expected = |dealt: &CardDealt| deck.card(dealt.position).filter(|_| may_see(&dealt.position));
                assert_eq!(event.cards(&known), cards.iter().map(expected).collect::<Vec<_>>(), "for {viewer:?}");
            }

            let text = event.text(&known);
            let leaked =
                text.split(|letter: char| !letter.is_alphanumeric()).find(|word| hidden.iter().any(|it| it == word));
            assert_eq!(leaked, None, "{viewer:?} is told: {text}");
        }
    }
}

/// Builds the history one command at a time, as it is built from records, and checks it against the hand.
pub fn assert_history_matches_hand(play: &HandRun) {
    let mut hand = Hand::default();
    let mut totals = HistoryTotals::default();
    let mut history = Vec::new();

    let ends = play.commands.iter().skip(1).map(|(_, begins)| *begins).chain([play.log.len()]);
    let mut begins = 0;
    for end in ends {
        let events = hand_game_events(&mut hand, Micros(0), &play.log[begins..end]).expect("events of the engine");
        begins = end;
        for event in &events {
            totals.add_event(event);
        }
        totals.assert_matches_hand(&hand);
        history.extend(events);
    }

    assert_no_hidden_card_leaks(&hand, &play.deck, &history);
    let last = history.last().map(|event| &event.what);
    match hand.outcome() {
        Some(Outcome::Settled) => assert_eq!(last, Some(&GameEventKind::HandSettled(hand.rake_taken()))),
        Some(Outcome::Voided(reason)) => assert_eq!(last, Some(&GameEventKind::HandVoided(reason.to_string()))),
        None => panic!("the hand is not over"),
    }
}

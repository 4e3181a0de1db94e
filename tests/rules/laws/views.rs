//! Checks that no viewer sees a card too early (promise 3 in `docs/guarantees.md`), and that hidden cards affect
//! nothing until they are revealed.

use razz_dealer::internal::engine::{
    Card, Deck, Event, Hand, Low, MuckedHands, Outcome, PlayerId, Seat, SeatView, View, Viewer, decide, low_in_words,
};
use razz_dealer::internal::lab::players::Dice;
use support::random_tables::player;

use super::game::HandRun;
use super::reference::PlayerState;

/// Checks that every view shows exactly the cards that its viewer may see. If `thorough` is set, also searches each
/// view's debug text for hidden cards.
pub fn assert_card_visibility(hand: &Hand, play: &HandRun, thorough: bool) {
    let stranger = PlayerId::new("stranger").expect("an id");
    let public = View::of(hand, &Viewer::Public, Some(&play.deck));
    let mut viewers = vec![(Viewer::Public, None), (Viewer::Player(stranger), None)];
    viewers.extend(hand.players().map(|(seat, _)| (Viewer::Player(player(seat)), Some(seat))));

    for (viewer, own) in viewers {
        let view = View::of(hand, &viewer, Some(&play.deck));
        let mut hidden: Vec<Card> = play.deck.order().to_vec();
        for (seen, state) in view.seats.iter().zip(&play.reference.players) {
            let down = down_cards(state, &play.deck);
            let wanted = if may_see(state, own, hand, play) { down } else { Vec::new() };
            assert_eq!(seen.down, wanted, "seat {} for {viewer:?} after {:?}", state.seat, play.log);
            assert_eq!(seen.down_count, state.down.len());
            assert_eq!((seen.seat, &seen.board), (state.seat, &state.up));
            assert_eq!(seen.best_hand, best_hand(seen, view.common), "seat {} for {viewer:?}", state.seat);
            hidden.retain(|card| !seen.down.contains(card) && !seen.board.contains(card) && view.common != Some(*card));
        }

        let is_open = view.seats.iter().zip(&public.seats).all(|(seen, open)| seen.down == open.down);
        assert_eq!(view.confidential, !is_open, "for {viewer:?} after {:?}", play.log);

        // A viewer is entitled to proofs for exactly the cards in the view.
        let shown = view.seats.iter().map(|seat| seat.down.len() + seat.board.len()).sum::<usize>();
        assert_eq!(hand.visible(&viewer).len(), shown + usize::from(view.common.is_some()), "for {viewer:?}");

        if thorough {
            let text = format!("{view:?}");
            let words: Vec<&str> = text.split(|letter: char| !letter.is_alphanumeric()).collect();
            let leaked = hidden.iter().find(|card| words.contains(&card.to_string().as_str()));
            assert_eq!(leaked, None, "for {viewer:?}: {text}");
        }

        // A view built without the deck contains only the down cards that were shown.
        let without = View::of(hand, &viewer, None);
        let open = |seat: Seat| play.reference.player(seat).shown;
        assert!(without.seats.iter().all(|seen| seen.down.is_empty() || open(seen.seat)));
    }
}

/// Describes a seat's best hand, or returns `None` if the viewer sees fewer than five of its cards.
fn best_hand(seen: &SeatView, common: Option<Card>) -> Option<String> {
    let cards: Vec<Card> = seen.board.iter().chain(&seen.down).copied().chain(common).collect();
    (cards.len() >= 5).then(|| low_in_words(Low::of(cards.into_iter().collect())))
}

fn down_cards(state: &PlayerState, deck: &Deck) -> Vec<Card> {
    state.down.iter().map(|&position| deck.card(position).expect("dealt")).collect()
}

/// Whether a viewer may see the down cards of a player (R32). `own` is the viewer's seat in the hand. Everybody sees
/// shown hands. Players always see their own cards. Once the hand is played out, its players see mucked hands too, if
/// the house rules allow it. Where decks are opened, everybody sees everything after the settlement.
fn may_see(state: &PlayerState, own: Option<Seat>, hand: &Hand, play: &HandRun) -> bool {
    let voided = matches!(play.log.last(), Some(Event::HandVoided { .. }));
    let history = play.reference.rules.mucked_hands == MuckedHands::PlayersOfTheHand;
    let mucked = hand.is_played_out() && !voided && state.mucked;
    state.shown || is_deck_opened(hand) || own.is_some_and(|own| own == state.seat || mucked && history)
}

fn is_deck_opened(hand: &Hand) -> bool {
    hand.opening().settings.open_decks && hand.outcome() == Some(&Outcome::Settled)
}

/// Shuffles all cards that were not dealt face up, and replays the commands. Every event before the first reveal must
/// be the same, which implies that every offer is too.
pub fn assert_hidden_cards_have_no_effect(play: &HandRun, dice: &mut Dice) {
    let mut hidden: Vec<usize> = (0..Card::COUNT).filter(|&place| !is_dealt_face_up(&play.log, place)).collect();
    let mut order = *play.deck.order();
    let before: Vec<Card> = hidden.iter().map(|&place| order[place]).collect();
    dice.shuffle(&mut hidden);
    hidden.iter().zip(before).for_each(|(&place, card)| order[place] = card);
    let other = Deck::new(order).expect("the same cards");

    let reveals = |event: &Event| matches!(event, Event::ShowOffered { .. } | Event::HandShown { .. });
    let until = play.log.iter().position(reveals).unwrap_or(play.log.len());

    let mut hand = Hand::default();
    for (command, begin) in play.commands.iter().take_while(|(_, begin)| *begin < until) {
        let events = decide(&hand, &other, command).expect("it was accepted with the cards as they are");
        for (offset, event) in events.iter().enumerate() {
            if begin + offset >= until {
                // The first reveal must come at the same point, but its content may depend on the cards.
                assert!(reveals(event), "{event:?}");
                return;
            }
            match (event, &play.log[begin + offset]) {
                // Ignore `away`, because only the table knows who is absent.
                (Event::TimedOut { seat, .. }, Event::TimedOut { seat: same, .. }) => assert_eq!(seat, same),
                (event, played) => assert_eq!(event, played),
            }
            hand.apply(event).expect("what was decided");
        }
    }

    if is_deck_opened(&hand) {
        return;
    }
    // The public view does not depend on the hidden cards either.
    let shown = [&other, &play.deck].map(|deck| View::of(&hand, &Viewer::Public, Some(deck)));
    assert_eq!(shown[0], shown[1]);
}

fn is_dealt_face_up(log: &[Event], place: usize) -> bool {
    log.iter().any(|event| match event {
        Event::CardDealt { position, card: Some(_), .. } | Event::CommonCardDealt { position, .. } => {
            usize::from(*position) == place
        }
        _ => false,
    })
}

//! Compares the decisions and the showdown with the file. Each `diff_*` function describes the first difference, or
//! returns `None`.

use super::{Game, player_name};
use crate::engine::{Card, CardSet, Player, Seat};
use crate::history::phh::{ParsedHand, RecordedHand, Show};

/// Compares the actions that the engine offers next with the file's `_legal` field.
pub(super) fn diff_legal_actions(parsed: &ParsedHand, seat: Seat, game: &Game) -> Option<String> {
    let expected = parsed.recorded.expected.legal.as_ref()?;
    let decisions = game.turns.len();
    let offered =
        format!("{}: {}", player_name(&parsed.recorded, seat), parsed.unit.format_legal_actions(&game.hand.legal()));
    match expected.get(decisions) {
        None => Some(format!("the service offers '{offered}', but _legal ends after {decisions} decisions")),
        Some((_, text)) if *text == offered => None,
        Some((line, text)) => Some(format!("the service offers '{offered}', the file says '{text}' (line {line})")),
    }
}

/// Compares the number of decisions, the showdown order, and the shown and mucked hands with the file. Does not compare
/// the final amounts.
pub(super) fn diff_moves_and_showdown(
    parsed: &ParsedHand,
    game: &Game,
    is_unfinished: bool,
    checks_order: bool,
) -> Option<String> {
    let hand = &parsed.recorded;
    let has_showdown = !is_unfinished && game.hand.live().len() > 1;

    diff_decision_count(hand, game.turns.len())
        .or_else(|| diff_show_order(hand, if is_unfinished { &[] } else { &game.showdown }))
        .or_else(|| {
            hand.shows.iter().find_map(|show| match &show.cards {
                Some(cards) => diff_shown_cards(parsed, game, show, cards),
                None if has_showdown => diff_muck(parsed, game, show, checks_order),
                None => None,
            })
        })
}

fn diff_decision_count(hand: &RecordedHand, decisions: usize) -> Option<String> {
    let (line, text) = hand.expected.legal.as_ref()?.get(decisions)?;
    Some(format!("the hand is over after {decisions} decisions, the file says '{text}' (line {line})"))
}

fn diff_show_order(hand: &RecordedHand, showdown: &[Seat]) -> Option<String> {
    let expected = hand.expected.show_order.as_ref()?.split_whitespace().collect::<Vec<_>>().join(" ");
    let order: Vec<String> = showdown.iter().map(|&seat| player_name(hand, seat)).collect();
    let order = order.join(" ");
    let words = |order: &str| if order.is_empty() { "nobody".to_owned() } else { order.to_owned() };
    (order != expected)
        .then(|| format!("the order of showing and mucking is {}, the file says {}", words(&order), words(&expected)))
}

/// Checks that the player was allowed to muck. If the showdown order is not checked, a player may muck unless they win
/// a contested pot (R31).
fn diff_muck(parsed: &ParsedHand, game: &Game, show: &Show, checks_order: bool) -> Option<String> {
    let seat = parsed.recorded.players[show.player].seat;
    let must_show = if checks_order {
        game.hand.shown().any(|shown| shown == seat)
    } else {
        let pots = game.hand.pots();
        let mut won = game.hand.awards().iter().filter(|award| award.shares.iter().any(|share| share.0 == seat));
        won.any(|award| pots.get(usize::from(award.pot)).is_some_and(|pot| pot.seats.len() > 1))
    };
    must_show.then(|| format!("seat {} shows, the file says it mucks (line {})", parsed.seat_in_file(seat), show.line))
}

/// Compares the shown cards with the player's hand. Any player who has not folded may show, even after all others have
/// folded.
fn diff_shown_cards(parsed: &ParsedHand, game: &Game, show: &Show, cards: &[Card]) -> Option<String> {
    let seat = parsed.recorded.players[show.player].seat;
    let in_file = parsed.seat_in_file(seat);
    if !game.hand.live().contains(seat) {
        return Some(format!("seat {in_file} does not show, the file says it shows (line {})", show.line));
    }

    let held = cards_in_dealing_order(game, seat);
    // Compare only the cards dealt so far, because the player may have shown early.
    let held = held.get(..show.held).unwrap_or(&held);
    let unordered = |cards: &[Card]| cards.iter().copied().collect::<CardSet>();
    // Filler cards stand in for cards that the file does not give, so they never match and are printed as `??`.
    let is_filler = |card: &Card| parsed.fillers.contains(*card);
    if held.len() == cards.len() && unordered(held) == unordered(cards) && !held.iter().any(is_filler) {
        return None;
    }

    let held: String =
        held.iter().map(|card| if is_filler(card) { "??".to_owned() } else { card.to_string() }).collect();
    let shown: String = cards.iter().map(Card::to_string).collect();
    Some(format!("seat {in_file} shows {held}, the file says {shown} (line {})", show.line))
}

/// Returns a player's cards in dealing order: two down, up to four up, one down. Excludes the common card.
fn cards_in_dealing_order(game: &Game, seat: Seat) -> Vec<Card> {
    let mut down = game.hand.down_cards(seat, &game.deck).into_iter().map(|(_, card)| card);
    let mut cards: Vec<Card> = down.by_ref().take(2).collect();
    cards.extend(game.hand.player(seat).into_iter().flat_map(Player::board).chain(down));
    cards
}

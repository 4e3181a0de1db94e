//! Plays the actions of a recorded hand with a given deck, and compares its decisions and showdown with the file.

use std::sync::Arc;

use super::{END_OF_ACTIONS, last_move_line, player_name, showdown_actions};
use crate::engine::{
    Action, Card, CardSet, Command, DecideError, Deck, Due, Event, Hand, Legal, Opening, Player, Seat, Street, decide,
};
use crate::history::phh::{LineResult, Move, MoveKind, ParsedHand, Problem, RecordedHand, Show};

/// One turn of a replayed hand: the seat, the actions offered and the action taken.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Turn {
    pub seat: Seat,
    /// The actions that the engine offered.
    pub legal: Legal,
    pub action: Action,
}

/// The state and decisions of a hand replayed in the engine.
#[derive(Debug)]
pub struct Game {
    /// The deck, with the cards that were chosen for unknown ones.
    pub deck: Deck,
    pub(crate) hand: Hand,
    /// All decisions, including those to show or muck.
    pub(crate) turns: Vec<Turn>,
    /// The seats that have shown or mucked, in order.
    pub showdown: Vec<Seat>,
    /// The mismatch with `_legal` that stopped the replay, if any.
    pub(super) difference: Option<String>,
    pub(super) has_played_all_moves: bool,
    /// Whether the file ends before the betting or the dealing does.
    pub(super) is_unfinished: bool,
    /// The seat, street and shortfall of the last reduced wager. A file may record less than the full wager if no
    /// opponent can call more.
    reduced_wager: Option<(Seat, Street, i64)>,
}

impl Game {
    /// Plays until no player has to act or the file ends. Stops at the first difference in the legal actions.
    pub(super) fn play_hand(parsed: &ParsedHand, opening: &Arc<Opening>, deck: Deck) -> LineResult<Game> {
        let recorded = &parsed.recorded;
        let mut game = Game {
            deck,
            hand: Hand::default(),
            turns: Vec::with_capacity(recorded.moves.len()),
            showdown: Vec::new(),
            difference: None,
            has_played_all_moves: false,
            is_unfinished: parsed.lacks_cards,
            reduced_wager: None,
        };
        let refused = |error: DecideError| (recorded.line, Problem::Refused(error.to_string()));
        game.run_command(&Command::Deal(Arc::clone(opening))).map_err(refused)?;

        let mut moves = recorded.moves.iter();
        while let Due::Bet(seat) = game.hand.due() {
            let Some(next) = moves.next() else {
                // If the file has later cards or a showdown, it did not simply end early: an action is missing.
                if parsed.street > game.hand.street() || !recorded.shows.is_empty() {
                    return Err(game.missing_action_error(parsed));
                }
                game.is_unfinished = true;
                return Ok(game);
            };

            game.difference = diff_legal_actions(parsed, seat, &game);
            if game.difference.is_some() {
                return Ok(game);
            }
            game.play_move(parsed, seat, next).map_err(|reason| illegal_move_error(next, reason))?;
        }
        if let Some(next) = moves.next() {
            return Err(illegal_move_error(next, "the hand is over".to_owned()));
        }

        game.has_played_all_moves = true;
        if !parsed.lacks_cards {
            game.play_showdown(parsed).map_err(refused)?;
        }
        Ok(game)
    }

    /// Plays the showdown, in which a player who has the choice mucks unless the file shows their cards. Stops at the
    /// first difference in the legal actions.
    fn play_showdown(&mut self, parsed: &ParsedHand) -> Result<(), DecideError> {
        while let Due::Choice(seat) = self.hand.due() {
            self.difference = diff_legal_actions(parsed, seat, self);
            if self.difference.is_some() {
                break;
            }
            let shows = showdown_actions(&parsed.recorded, seat).any(|show| show.cards.is_some());
            self.apply_action(seat, self.hand.legal(), if shows { Action::Show } else { Action::Muck })?;
        }
        Ok(())
    }

    /// Returns the error for a file that ends while the engine is waiting for a player.
    fn missing_action_error(&self, parsed: &ParsedHand) -> (usize, Problem) {
        (
            last_move_line(&parsed.recorded),
            Problem::Illegal { text: END_OF_ACTIONS.to_owned(), reason: self.describe_next_turn(parsed) },
        )
    }

    /// Returns how many more chips `seat` has wagered in the engine than in the file. The engine gives these chips back
    /// when the round ends (R21).
    pub(super) fn excess_wager(&self, seat: Seat) -> i64 {
        let Some((bettor, street, excess)) = self.reduced_wager else { return 0 };
        let is_street_open = matches!(self.hand.due(), Due::Bet(_)) && street == self.hand.street();
        if bettor == seat && is_street_open { excess } else { 0 }
    }

    fn describe_next_turn(&self, parsed: &ParsedHand) -> String {
        let seat = self
            .hand
            .waits_for()
            .map(|seat| format!("{} (seat {})", player_name(&parsed.recorded, seat), parsed.seat_in_file(seat)));
        format!("the hand is waiting for {} on {}", seat.as_deref().unwrap_or("nobody"), self.hand.street().words())
    }

    /// Plays one recorded move, or returns the reason why it is illegal.
    fn play_move(&mut self, parsed: &ParsedHand, seat: Seat, next: &Move) -> Result<(), String> {
        if next.street != self.hand.street() {
            let turn = self.describe_next_turn(parsed);
            return Err(format!("{turn}, but the file has this action on {}", next.street.words()));
        }
        if parsed.recorded.players[next.player].seat != seat {
            return Err(self.describe_next_turn(parsed));
        }

        let legal = self.hand.legal();
        let unit = parsed.unit;
        let action = action_for_move(next.kind, &legal);
        if let (MoveKind::WagerTo(to), Some(offer)) = (next.kind, legal.offer(action))
            && to != offer.to.units()
        {
            let full = offer.to.units();
            if to > full || Some(to) != self.max_callable_wager(seat) {
                return Err(format!("the amount for {action} is {}, not {}", unit.format(full), unit.format(to)));
            }
            self.reduced_wager = Some((seat, next.street, full - to));
        }

        let describe_in_file_unit =
            |error: DecideError| error.to_string().replace(&legal.to_string(), &unit.format_legal_actions(&legal));
        self.apply_action(seat, legal, action).map_err(describe_in_file_unit)
    }

    /// Returns the largest total that an opponent can wager in this round, if it exceeds the highest wager so far. A
    /// wager of this amount is equivalent to a full wager, because no opponent can raise and anything above it would be
    /// returned (R18, R21).
    fn max_callable_wager(&self, seat: Seat) -> Option<i64> {
        let opponents = self.hand.players().filter(|&(other, player)| other != seat && !player.folded);
        let most = opponents.map(|(_, player)| player.wager + player.stack).max()?;
        self.hand.players().all(|(_, player)| player.wager < most).then_some(most.units())
    }

    fn apply_action(&mut self, seat: Seat, legal: Legal, action: Action) -> Result<(), DecideError> {
        self.turns.push(Turn { seat, legal, action });
        self.run_command(&Command::Act { seat, action, to: None })
    }

    fn run_command(&mut self, command: &Command) -> Result<(), DecideError> {
        for event in decide(&self.hand, &self.deck, command)? {
            self.hand.apply(&event)?;
            if let Event::HandShown { seat, .. } | Event::HandMucked { seat } = event {
                self.showdown.push(seat);
            }
        }
        Ok(())
    }
}

fn illegal_move_error(recorded: &Move, reason: String) -> (usize, Problem) {
    (recorded.line, Problem::Illegal { text: recorded.text.clone(), reason })
}

/// Translates a recorded move into an action. If no such action is legal now, the engine will refuse it and say why.
fn action_for_move(kind: MoveKind, legal: &Legal) -> Action {
    let first_legal = |actions: &[Action]| actions.iter().copied().find(|&action| legal.offer(action).is_some());
    match kind {
        MoveKind::Fold => Action::Fold,
        MoveKind::BringIn => Action::BringIn,
        MoveKind::CheckOrCall => first_legal(&[Action::Call, Action::Check]).unwrap_or(Action::Call),
        // Other software lets the first player "complete" all-in for no more than the bring-in. Treat that as a
        // bring-in, which costs the same chips.
        MoveKind::WagerTo(_) if legal.offer(Action::BringIn).is_some_and(|offer| offer.all_in) => Action::BringIn,
        MoveKind::WagerTo(_) => first_legal(&[Action::Complete, Action::Bet, Action::Raise]).unwrap_or(Action::Raise),
    }
}

// Compares the decisions and the showdown with the file. Each `diff_*` function describes the first difference, or
// returns `None`.

/// Compares the actions that the engine offers next with the file's `_legal` field.
fn diff_legal_actions(parsed: &ParsedHand, seat: Seat, game: &Game) -> Option<String> {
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

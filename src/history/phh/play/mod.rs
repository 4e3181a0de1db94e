//! Plays a recorded hand in the engine, and compares the results with the file.

mod compare;
mod game;
mod hidden;
mod opening;
mod payout;

pub use game::Game;
pub use payout::ComparedStacks;

use std::sync::Arc;

use super::{LineResult, ParsedHand, Problem, RecordedHand, Show};
use crate::engine::{HouseRules, Opening, Preset, Seat, Street};
use payout::Payout;

/// The rules to use for a hand whose file does not specify any.
#[derive(Clone, Copy, Debug)]
pub enum FallbackRules {
    /// The user chose this preset.
    Chosen(Preset),
    /// The rules are unknown. The hand is played with this preset, but with the file's cap, and the players may show in
    /// any order.
    Guessed(Preset),
}

impl FallbackRules {
    /// Returns the rules to play a hand with, without the rake.
    fn rules_for(self, parsed: &ParsedHand) -> HouseRules {
        parsed.recorded.rules.unwrap_or(match self {
            FallbackRules::Chosen(preset) => preset.rules(),
            FallbackRules::Guessed(preset) => parsed.cap.applied_to(preset.rules()),
        })
    }
}

/// A hand that was played to the end of its actions, or to the first difference from the file.
#[derive(Debug)]
pub struct Replayed {
    /// The hand as the engine played it.
    pub game: Game,
    /// A description of the first difference.
    pub difference: Option<String>,
    /// Each seat and its stack, in seat order.
    pub stacks: Vec<(Seat, i64)>,
    /// Which final stacks the file has to compare with.
    pub compared: ComparedStacks,
    /// The street on which the actions end, if they end before the hand does.
    pub unfinished: Option<Street>,
    /// The rake inferred from the file's results, if the file specifies no rake rules.
    pub implied_rake: Option<i64>,
}

/// Plays a hand and compares it with the file.
///
/// # Errors
/// If the rules do not allow what the file says, or if unknown cards decide a pot.
pub fn replay(parsed: &ParsedHand, fallback: FallbackRules) -> LineResult<Replayed> {
    let recorded = &parsed.recorded;
    // The order of showing depends on the house rules, so mucks are not judged by it if the rules are guessed.
    let checks_order = recorded.rules.is_some() || matches!(fallback, FallbackRules::Chosen(_));
    let opening = opening::build_opening(parsed, fallback.rules_for(parsed))
        .map_err(|reason| (recorded.line, Problem::Refused(reason)))?;

    let (game, is_unfinished) = play_with_fitting_cards(parsed, &opening, checks_order)?;

    let payout = Payout::compute(parsed, &game, is_unfinished);
    let difference = game.difference.clone().or_else(|| {
        let play_difference = compare::diff_moves_and_showdown(parsed, &game, is_unfinished, checks_order);
        play_difference.or_else(|| payout.describe_first_difference(parsed))
    });

    Ok(Replayed {
        difference,
        stacks: payout.stacks(),
        compared: ComparedStacks::for_hand(parsed),
        unfinished: is_unfinished.then_some(parsed.street),
        implied_rake: payout.implied_rake,
        game,
    })
}

/// Plays a hand, with its unknown cards chosen to fit the showdown. Also returns whether the hand is unfinished, either
/// because the file ends early or because the winner is unknown.
fn play_with_fitting_cards(
    parsed: &ParsedHand,
    opening: &Arc<Opening>,
    checks_order: bool,
) -> LineResult<(Game, bool)> {
    let first_play = Game::play_hand(parsed, opening, parsed.recorded.deck.clone())?;
    let file_ends_early = first_play.is_unfinished || payout::ends_before_showdown(parsed, &first_play);
    if parsed.hidden.is_empty() || file_ends_early || !first_play.has_played_all_moves {
        return Ok((first_play, file_ends_early));
    }

    // Down cards have no effect before the showdown, so the first play has the right pots and showdown order even
    // with arbitrary unknown cards. Use it to choose cards that fit the showdown, and then play again with those.
    match hidden::choose_hidden_cards(parsed, &first_play, checks_order) {
        Ok(deck) => Ok((Game::play_hand(parsed, opening, deck)?, false)),
        // The winner is unknown, but the file records no result either, so the hand counts as unfinished.
        Err(_) if parsed.stacks.is_none() && parsed.winnings.is_none() => Ok((first_play, true)),
        Err(error) => Err(error),
    }
}

/// The text that error messages quote in place of a missing action.
const END_OF_ACTIONS: &str = "the end of the actions";

fn last_move_line(hand: &RecordedHand) -> usize {
    hand.moves.last().map_or(hand.line, |last| last.line)
}

/// Returns the file's name for the player in `seat`, such as `p3`.
fn player_name(hand: &RecordedHand, seat: Seat) -> String {
    let player = hand.players.iter().position(|player| player.seat == seat);
    player.map_or_else(|| format!("seat {seat}"), |player| format!("p{}", player + 1))
}

/// Returns the `sm` actions of the player in `seat`.
fn showdown_actions(hand: &RecordedHand, seat: Seat) -> impl Iterator<Item = &Show> {
    hand.shows.iter().filter(move |show| hand.players[show.player].seat == seat)
}

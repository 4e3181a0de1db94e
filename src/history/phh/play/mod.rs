//! Plays a recorded hand in the engine, and compares the results with the file.

mod game;
mod hidden;
mod payout;

use std::sync::Arc;

pub use game::Game;
pub use payout::ComparedStacks;
use payout::Payout;

use super::{LineResult, ParsedHand, Problem, RecordedHand, Show};
use crate::engine::{
    Chips, DealtIn, DeckOrigin, HouseRules, Opening, PlayerId, Preset, RULES_REVISION, Rake, RecordedDeck, Seat,
    Settings, Stakes, StakesError, Street,
};
use crate::history::phh::{RecordedRake, Unit};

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
    let opening = build_opening(parsed, fallback.rules_for(parsed))
        .map_err(|reason| (recorded.line, Problem::Refused(reason)))?;

    let (game, is_unfinished) = play_with_fitting_cards(parsed, &opening, checks_order)?;

    let payout = Payout::compute(parsed, &game, is_unfinished);
    let difference = game.difference.clone().or_else(|| {
        let play_difference = game::diff_moves_and_showdown(parsed, &game, is_unfinished, checks_order);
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

/// Builds the hand's `Opening`, or returns the reason why the rules reject it.
fn build_opening(parsed: &ParsedHand, rules: HouseRules) -> Result<Arc<Opening>, String> {
    let hand = &parsed.recorded;
    let unit = parsed.unit;
    let rake = hand.rake.map(|recorded| build_rake(recorded, unit)).transpose()?;
    let rules = HouseRules { rake, ..rules };

    let stakes = Stakes::new(
        units_to_chips(hand.ante, unit)?,
        units_to_chips(hand.bring_in, unit)?,
        units_to_chips(hand.small_bet, unit)?,
    );
    let stakes = stakes.map_err(|error| {
        let ante = unit.format(hand.ante);
        let bring_in = unit.format(hand.bring_in);
        let below = format!("less than small_bet, {} (R7)", unit.format(hand.small_bet));
        match error {
            StakesError::Ante { .. } => format!("the ante is {ante}; expected {below}"),
            _ => format!("bring_in is {bring_in}; expected more than 0, and {below}"),
        }
    })?;

    // Check the total of all stacks, because the engine's arithmetic relies on this limit.
    units_to_chips(hand.players.iter().fold(0, |sum, player| player.stack.saturating_add(sum)), unit)?;
    let mut dealt_in = Vec::with_capacity(hand.players.len());
    for (number, player) in (1..).zip(&hand.players) {
        let id = PlayerId::new(&format!("p{number}")).ok_or("a player has an invalid ID")?;
        dealt_in.push(DealtIn {
            seat: player.seat,
            player: id,
            stack: units_to_chips(player.stack, unit)?,
            card_key: None,
            cut_pledge: None,
            name: None,
        });
    }
    dealt_in.sort_by_key(|dealt| dealt.seat);

    Ok(Arc::new(Opening {
        number: 1,
        rules_revision: RULES_REVISION,
        settings: Settings::new(stakes, rules),
        dealt_in,
        time_used: Vec::new(),
        bond: RecordedDeck { origin: DeckOrigin::Scripted, root: [0; 32] },
        currency: crate::engine::Currency::default(),
        level: None,
        cut_time_ms: 0,
    }))
}

fn units_to_chips(units: i64, unit: Unit) -> Result<Chips, String> {
    Chips::new(units).ok_or_else(|| format!("a table can hold at most {} chips", unit.format(Chips::MAX.units())))
}

fn build_rake(rake: RecordedRake, unit: Unit) -> Result<Rake, String> {
    let cap = rake.cap.map(|cap| units_to_chips(cap, unit)).transpose()?;
    Rake::new(units_to_chips(rake.amount, unit)?, units_to_chips(rake.step, unit)?, [cap; 7], rake.none_on_third_street)
        .map_err(|_| {
            let amount = unit.format(rake.amount);
            let step = unit.format(rake.step);
            format!("_rake_amount is {amount}; expected more than 0, and at most _rake_step, {step} (R37)")
        })
}

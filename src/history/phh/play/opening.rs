//! Converts the stakes, rules and players of a recorded hand into the engine's `Opening`.

use std::sync::Arc;

use crate::engine::{
    Chips, DealtIn, DeckOrigin, HouseRules, Opening, PlayerId, RULES_REVISION, Rake, RecordedDeck, Settings, Stakes,
    StakesError,
};
use crate::history::phh::{ParsedHand, RecordedRake, Unit};

/// Builds the hand's `Opening`, or returns the reason why the rules reject it.
pub(super) fn build_opening(parsed: &ParsedHand, rules: HouseRules) -> Result<Arc<Opening>, String> {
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

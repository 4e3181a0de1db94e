//! Replays a recorded hand in the engine and then through the service, and checks that the two agree at each step.

use super::service::Service;
use crate::client::CallError;
use crate::history::phh::play::{FallbackRules, Game, Replayed, replay};
use crate::history::phh::{ParsedHand, Problem, RecordedHand};

/// Why a hand could not be played to its end.
#[derive(Debug)]
pub enum ReplayError {
    /// The file contains something that the rules do not allow. The first field is the line number.
    File(usize, Problem),
    /// The service failed.
    Service(anyhow::Error),
}

/// Plays a hand in the engine, and then again through `service` if one is given.
///
/// # Errors
/// If the recorded hand breaks the rules, or the service fails.
pub async fn replay_parsed_hand(
    service: Option<&mut Service>,
    parsed: &ParsedHand,
    fallback: FallbackRules,
) -> Result<Replayed, ReplayError> {
    let mut replayed = replay(parsed, fallback).map_err(|(line, problem)| ReplayError::File(line, problem))?;
    if let Some(service) = service {
        let hand = RecordedHand { deck: replayed.game.deck.clone(), ..parsed.recorded.clone() };
        let disagreement =
            replay_through_service(service, &hand, &replayed.game).await.map_err(|error| match error {
                CallError::Refused(reason) => ReplayError::File(hand.line, Problem::Refused(reason)),
                CallError::Failed(error) => ReplayError::Service(error),
            })?;
        replayed.difference = disagreement.or(replayed.difference);
    }
    Ok(replayed)
}

/// Replays the actions of `game` through the service. Returns a description of the first disagreement with the engine,
/// if any.
async fn replay_through_service(
    service: &mut Service,
    hand: &RecordedHand,
    game: &Game,
) -> Result<Option<String>, CallError> {
    let (mut table, mut view) = service.deal(hand, game.hand.rules()).await?;
    for turn in &game.turns {
        if view.legal != turn.legal {
            return Ok(describe_mismatch("the legal actions", &view.legal, &turn.legal));
        }
        view = table.act(&view, turn.seat, turn.action, None).await?;
    }
    if view.legal != game.hand.legal() {
        return Ok(describe_mismatch("the legal actions", &view.legal, &game.hand.legal()));
    }

    let mut stacks = view.seats.iter().map(|seat| (seat.seat.number(), seat.stack.units())).collect();
    if game.hand.is_played_out() {
        view = table.settle().await?;
        // Read the stacks from the table instead of the hand, so that the comparison also checks the payout.
        stacks = table.fetch_stacks().await?;
    }

    let expected: Vec<_> = game.hand.stacks().iter().map(|(seat, stack)| (seat.number(), stack.units())).collect();
    let rake = view.awards.iter().map(|award| award.rake).sum();
    Ok(describe_mismatch("the order of showing", &table.read_showdown_order().await?, &game.showdown)
        .or_else(|| describe_mismatch("the stacks", &stacks, &expected))
        .or_else(|| describe_mismatch("the rake", &rake, &game.hand.rake_taken())))
}

fn describe_mismatch<T: PartialEq + std::fmt::Debug>(what: &str, service: &T, engine: &T) -> Option<String> {
    (service != engine).then(|| format!("the service and the engine disagree on {what}: {service:?} and {engine:?}"))
}

//! Decides the events for a cut, and for the end of the wait for cuts (R46). The hashes are computed here, outside the
//! engine.

use crate::dealer::error::DealerError;
use crate::dealer::state::{BorrowedHand, State};
use crate::engine::{Command, Cut, Event, PlayerId, Pledge, Rejection, decide};
use crate::fairness::{pledge_of, positions_of};

/// Returns the events for a player's cut. A late cut is still accepted until the cards are dealt, because leaving a cut
/// out would let the house choose between two deals.
pub(super) async fn decide_cut(
    state: &State,
    hand: BorrowedHand<'_>,
    player: &PlayerId,
    cut: Cut,
    next_pledge: Option<Pledge>,
) -> Result<Vec<Event>, DealerError> {
    let seat = hand.seat_of(player).ok_or(DealerError::NotInHand)?;
    if *hand.awaited_pledge(seat)? != pledge_of(&cut) {
        return Err(Rejection::CutMismatch { seat }.into());
    }
    let positions = positions_of(&hand.log.opening.0, hand.cuts().chain([(seat, cut)]));
    Ok(decide(&hand, &state.deck_of(hand).await?.deck, &Command::Cut { seat, cut, next_pledge, positions })?)
}

/// Returns the events that deal the hand from the cuts received so far. The hand is never restarted, because that would
/// give the house a second chance at a deal that it prefers.
pub(super) async fn decide_end_of_cutting(state: &State, hand: BorrowedHand<'_>) -> Result<Vec<Event>, DealerError> {
    let positions = positions_of(&hand.log.opening.0, hand.cuts());
    Ok(decide(&hand, &state.deck_of(hand).await?.deck, &Command::EndCut { positions })?)
}

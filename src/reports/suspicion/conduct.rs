//! Encodes the public play of a hand, with one byte for each up card and each action. The bytes are stored, so a change
//! to the encoding requires a new `reports::VERSION`. A change to the detector needs no new version.

use crate::engine::{Event, Hand, PerSeat};

/// The number of low bits that hold the player's index in seat order. The high bits hold a rank or one of the codes
/// below.
const PLAYER_BITS: u8 = 3;
/// Marks the start of a street after third street. This code has no player.
pub(super) const STREET: u8 = 13;
pub(super) const FOLD: u8 = 14;
pub(super) const CHECK: u8 = 15;
pub(super) const CALL: u8 = 16;
/// A bet or a completion.
pub(super) const BET: u8 = 17;
pub(super) const RAISE: u8 = 18;
/// Marks the player's next action as one that the dealer took for them after a time-out.
pub(super) const TIME_OUT: u8 = 19;

/// Encodes the up cards and actions of a hand, up to the showdown.
pub fn encode_actions(hand: &Hand, events: &[Event]) -> Vec<u8> {
    let mut indexes = PerSeat::<u8>::default();
    for (index, (seat, _)) in (0..).zip(hand.players()) {
        indexes[seat] = index;
    }

    let mut conduct = Vec::with_capacity(64);
    let mut was_dealing = false;
    for event in events {
        let is_dealing = matches!(event, Event::CardDealt { .. } | Event::CommonCardDealt { .. });
        if is_dealing && !was_dealing && !conduct.is_empty() {
            conduct.push(STREET << PLAYER_BITS);
        }
        was_dealing = is_dealing;

        let (seat, code) = match *event {
            Event::CardDealt { seat, card: Some(card), .. } => (seat, card.rank().index()),
            Event::Folded { seat } => (seat, FOLD),
            Event::Checked { seat } => (seat, CHECK),
            Event::Called { seat, .. } => (seat, CALL),
            Event::Completed { seat, .. } | Event::BetMade { seat, .. } => (seat, BET),
            Event::Raised { seat, .. } => (seat, RAISE),
            Event::TimedOut { seat, .. } => (seat, TIME_OUT),
            Event::ShowOffered { .. } | Event::HandShown { .. } => break,
            _ => continue,
        };
        conduct.push(code << PLAYER_BITS | indexes[seat]);
    }
    conduct
}

/// Decodes each byte into a player index, which is always below 8, and a code.
pub(super) fn decode_actions(conduct: &[u8]) -> impl Iterator<Item = (usize, u8)> {
    conduct.iter().map(|byte| (usize::from(byte % (1 << PLAYER_BITS)), byte >> PLAYER_BITS))
}

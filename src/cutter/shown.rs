//! Validates the table and hand data that the house sends, none of which is trusted.

use uuid::Uuid;

use crate::engine::{PlayerId, Seat};
use crate::ledger::HandId;
use crate::pb;
use crate::record::Hash;

/// A hand as the house showed it, validated so that its fields can go into a receipt.
pub(super) struct ShownHand<'a> {
    pub id: HandId,
    pub number: u64,
    /// The player's seat, if they are dealt in.
    pub seat: Option<Seat>,
    /// The hash of the hand's first record. Set only while the hand is waiting for cuts.
    pub opening: Option<Hash>,
    /// The pledge of the player's seat. Set only while the hand is waiting for that seat's cut.
    pub awaited: Option<&'a [u8]>,
}

impl<'a> ShownHand<'a> {
    pub fn from_message(hand: &'a pb::Hand, player: &PlayerId) -> Option<ShownHand<'a>> {
        let id = Uuid::try_parse(&hand.hand_id).ok().filter(|id| id.to_string() == hand.hand_id)?;
        let own = hand.players.iter().find(|dealt| dealt.player_id == player.as_str()).map(|dealt| dealt.seat);
        let awaited = hand.cut.iter().flat_map(|wait| &wait.awaited).find(|awaited| Some(awaited.seat) == own);
        let opening = hand.cut.as_ref().map(|wait| wait.opening.as_slice().try_into().map(Hash));
        Some(ShownHand {
            id: HandId(id.into_bytes()),
            number: Some(decode_hand_number(hand.hand_number)).filter(|number| *number > 0)?,
            seat: own.map_or(Some(None), |own| decode_seat(own).map(Some))?,
            opening: opening.transpose().ok()?,
            awaited: awaited.map(|awaited| awaited.pledge.as_slice()),
        })
    }
}

/// Converts a hand number from a message. A negative number becomes 0, which means no hand.
pub(super) fn decode_hand_number(shown: i32) -> u64 {
    shown.try_into().unwrap_or(0)
}

pub(super) fn decode_seat(shown: i32) -> Option<Seat> {
    Seat::new(shown.try_into().ok()?)
}

/// Returns whether this is a cash table. This matters because only a tournament table deals cards to players who are
/// sitting out (R42).
pub(super) fn is_cash_table(table: &pb::Table) -> bool {
    table.level.is_none() && table.settings.as_ref().is_none_or(|settings| settings.tournament.is_none())
}

pub(crate) fn has_cut_time(table: &pb::Table) -> bool {
    table
        .settings
        .as_ref()
        .and_then(|settings| settings.cut_time)
        .is_some_and(|time| time.seconds > 0 || time.nanos > 0)
}

//! Reads what the house shows. Nothing in it is trusted.

use uuid::Uuid;

use crate::engine::{PlayerId, Seat};
use crate::ledger::HandId;
use crate::pb;
use crate::record::Hash;

/// A hand that fits a receipt.
pub(super) struct Shown<'a> {
    pub id: HandId,
    pub number: u64,
    /// The player's seat, if they are dealt in.
    pub seat: Option<Seat>,
    /// Only while the hand waits for cuts.
    pub opening: Option<Hash>,
    /// The pledge of the player's seat, while the hand waits for its cut.
    pub awaited: Option<&'a [u8]>,
}

impl<'a> Shown<'a> {
    pub fn of(hand: &'a pb::Hand, player: &PlayerId) -> Option<Shown<'a>> {
        let id = Uuid::try_parse(&hand.hand_id).ok().filter(|id| id.to_string() == hand.hand_id)?;
        let own = hand.players.iter().find(|dealt| dealt.player_id == player.as_str()).map(|dealt| dealt.seat);
        let awaited = hand.cut.iter().flat_map(|wait| &wait.awaited).find(|awaited| Some(awaited.seat) == own);
        let opening = hand.cut.as_ref().map(|wait| wait.opening.as_slice().try_into().map(Hash));
        Some(Shown {
            id: HandId(id.into_bytes()),
            number: Some(number(hand.hand_number)).filter(|number| *number > 0)?,
            seat: own.map_or(Some(None), |own| seat(own).map(Some))?,
            opening: opening.transpose().ok()?,
            awaited: awaited.map(|awaited| awaited.pledge.as_slice()),
        })
    }
}

/// A hand's number. 0 for none.
pub(super) fn number(shown: i32) -> u64 {
    shown.try_into().unwrap_or(0)
}

pub(super) fn seat(shown: i32) -> Option<Seat> {
    Seat::new(shown.try_into().ok()?)
}

/// A tournament also deals in the players who sit out (R42).
pub(super) fn is_cash(table: &pb::Table) -> bool {
    table.level.is_none() && table.settings.as_ref().is_none_or(|settings| settings.tournament.is_none())
}

pub(crate) fn has_cut_time(table: &pb::Table) -> bool {
    table
        .settings
        .as_ref()
        .and_then(|settings| settings.cut_time)
        .is_some_and(|time| time.seconds > 0 || time.nanos > 0)
}

//! The state of a seated player, which persists between hands.

use crate::engine::hand::opening::CardKey;
use crate::engine::values::cut::Pledge;
use crate::engine::values::player::{PlayerId, PlayerName};
use crate::engine::values::time::Micros;

/// A player who has a seat at a table.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the flags mirror the fields of the stored record")]
pub struct Occupant {
    /// The ID of the player.
    pub player: PlayerId,
    /// Whether the player is sitting out.
    pub sitting_out: bool,
    /// The key for which the player's cards are encrypted, from the next hand on.
    pub card_key: Option<CardKey>,
    /// The number of the first hand after the player sat down. It distinguishes this session from earlier ones.
    pub first_hand: u64,
    /// Whether the player will leave when the hand ends.
    pub leaving: bool,
    /// Whether the platform requested the player's departure, in which case the player cannot cancel it.
    pub removed: bool,
    /// Whether the player is disconnected.
    pub disconnected: bool,
    /// The time at which the player last reconnected.
    pub reconnected_at: Micros,
    /// The number of the latest hand in which the dealer sat the player out for missing two turns in a row. It is 0 if
    /// that has never happened.
    pub absent_in: u64,
    /// The display name that the player gave when sitting down.
    pub name: Option<PlayerName>,
    /// Whether a player who is leaving finishes the hand themselves, rather than having the dealer act for them.
    pub plays_on: bool,
    /// The time at which the player started sitting out. Set only while the table has a `sit_out_limit`.
    pub sat_out_at: Option<Micros>,
    /// The time at which the player ran out of chips. Set only while the table has a `sit_out_limit`.
    pub ran_out_at: Option<Micros>,
    /// The pledge from the player's latest `PledgeCut`, and the number of the only hand to which it applies (R46).
    pub cut_pledge: Option<(Pledge, u64)>,
}

impl Occupant {
    /// Creates the state of a player who sits down just before hand `first_hand`.
    pub const fn new(player: PlayerId, first_hand: u64) -> Occupant {
        Occupant {
            player,
            sitting_out: false,
            card_key: None,
            first_hand,
            leaving: false,
            removed: false,
            disconnected: false,
            reconnected_at: Micros(0),
            absent_in: 0,
            name: None,
            plays_on: false,
            sat_out_at: None,
            ran_out_at: None,
            cut_pledge: None,
        }
    }

    /// Whether the platform has requested that the player finish this hand and then leave, as in a move to another
    /// table. Until then, the player can still sit out and sit back in (R45).
    pub(super) const fn is_being_moved(&self) -> bool {
        self.removed && self.plays_on
    }

    /// Whether the platform has removed the player with immediate effect, so that the dealer acts for them until the
    /// hand ends.
    pub(crate) const fn is_barred(&self) -> bool {
        self.removed && !self.plays_on
    }

    /// Returns the time at which the player's `sit_out_limit` timer started, if it is running.
    pub(crate) fn idle_since(&self) -> Option<Micros> {
        self.sat_out_at.into_iter().chain(self.ran_out_at).min()
    }

    /// Starts or stops the `sit_out_limit` timer after a table event. Sitting out a second time does not restart it.
    pub(super) fn track_idleness(&mut self, has_limit: bool, at: Micros) {
        self.sat_out_at = (has_limit && self.sitting_out).then(|| self.sat_out_at.unwrap_or(at));
        self.ran_out_at = self.ran_out_at.filter(|_| has_limit);
    }
}

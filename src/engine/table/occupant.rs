//! A player at a table.

use super::super::hand::opening::CardKey;
use super::super::values::cut::Pledge;
use super::super::values::player_id::PlayerId;
use super::super::values::player_name::PlayerName;
use super::super::values::time::Micros;
use super::event::TableEvent;

/// Who sits in a seat.
#[derive(Clone, PartialEq, Eq, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "they are the fields of the record")]
pub struct Occupant {
    /// The player.
    pub player: PlayerId,
    /// The player asked not to be dealt in.
    pub sitting_out: bool,
    /// The key that the player wants cards sealed to, from the next hand on.
    pub card_key: Option<CardKey>,
    /// The first hand after the player sat down. It tells this stay from earlier ones.
    pub first_hand: u64,
    /// The player leaves when the hand is over.
    pub leaving: bool,
    /// The platform has asked for that, so the player cannot take it back.
    pub removed: bool,
    /// The player has lost the connection.
    pub disconnected: bool,
    /// When the player last got the connection back.
    pub reconnected_at: Micros,
    /// The latest hand in which the player was sat out, because they missed two turns in a row. 0: none.
    pub absent_in: u64,
    /// The name that the player sat down with.
    pub name: Option<PlayerName>,
    /// The player is leaving, but plays the hand to its end.
    pub plays_on: bool,
    /// Since when the player sits out. Only while the table has a `sit_out_limit`.
    pub sat_out_at: Option<Micros>,
    /// Since when the player has no chips. Only while the table has a `sit_out_limit`.
    pub ran_out_at: Option<Micros>,
    /// The player's latest pledge to the table, and the number of the only hand that it holds for (R46).
    pub cut_pledge: Option<(Pledge, u64)>,
}

impl Occupant {
    /// A player who sits down before this hand.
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

    /// Whether the platform moves the player after this hand. They can sit out and come back until then (R45).
    pub(super) const fn is_moved(&self) -> bool {
        self.removed && self.plays_on
    }

    /// Whether the platform has removed the player, and the dealer acts for them.
    pub(crate) const fn is_barred(&self) -> bool {
        self.removed && !self.plays_on
    }

    /// Since when the `sit_out_limit` runs for this player.
    pub(crate) fn idle_since(&self) -> Option<Micros> {
        self.sat_out_at.into_iter().chain(self.ran_out_at).min()
    }

    /// Starts or stops the `sit_out_limit` after a change of the table. To sit out again does not restart it.
    pub(super) fn track_idleness(&mut self, has_limit: bool, at: Micros) {
        self.sat_out_at = (has_limit && self.sitting_out).then(|| self.sat_out_at.unwrap_or(at));
        self.ran_out_at = self.ran_out_at.filter(|_| has_limit);
    }

    /// Applies an event that is about this player. The table moves the chips.
    pub(in super::super) fn apply(&mut self, event: &TableEvent, at: Micros) {
        match event {
            TableEvent::SatOut { sitting_out, .. } => {
                self.sitting_out = *sitting_out;
                // Who wants to play does not leave any more, unless they are being moved.
                if !sitting_out && !self.is_moved() {
                    (self.leaving, self.removed, self.plays_on) = (false, false, false);
                }
            }
            TableEvent::FoundAbsent { hand, .. } => {
                self.sitting_out = true;
                self.absent_in = *hand;
            }
            TableEvent::LeavesAfterHand { .. } => (self.leaving, self.plays_on) = (true, false),
            TableEvent::Removed { .. } => (self.leaving, self.removed, self.plays_on) = (true, true, false),
            TableEvent::LeavesAfterPlay { removed, .. } => {
                (self.leaving, self.plays_on) = (true, true);
                self.removed |= *removed;
            }
            TableEvent::RanOutOfChips { .. } => self.ran_out_at = Some(at),
            TableEvent::ChipsAdded { .. } => self.ran_out_at = None,
            TableEvent::ConnectionChanged { connected, .. } => {
                if self.disconnected && *connected {
                    self.reconnected_at = at;
                }
                self.disconnected = !connected;
            }
            TableEvent::CardKeySet { card_key, .. } => self.card_key.clone_from(card_key),
            _ => {}
        }
    }
}

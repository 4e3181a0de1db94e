//! A hand that is over, as one viewer may see it. Every export format is written from it.

use std::sync::Arc;

use super::{GameEvent, KnownCards, Named};
use crate::engine::{Hand, Outcome, PlayerId, Seat, Viewer};
use crate::ledger::{HandId, TableId};
use crate::record::Micros;

/// A hand that is over.
#[derive(Clone, Debug)]
pub struct EndedHand {
    /// Its id.
    pub id: HandId,
    /// Its table.
    pub table: TableId,
    /// What people call the table. Empty if it has no name.
    pub table_name: Arc<str>,
    /// When it began.
    pub began_at: Micros,
    /// When it was settled or voided.
    pub ended_at: Micros,
    /// The hand.
    pub hand: Hand,
    /// What happened, in order.
    pub story: Vec<GameEvent>,
    /// Who sees it.
    pub viewer: Viewer,
    /// The cards that the viewer may see.
    pub known: KnownCards,
}

impl EndedHand {
    /// Whether all chips went back to their players.
    pub const fn is_voided(&self) -> bool {
        matches!(self.hand.outcome(), Some(Outcome::Voided(_)))
    }

    /// The seat of the viewer, if they played the hand.
    pub fn own_seat(&self) -> Option<Seat> {
        if let Viewer::Player(player) = &self.viewer { self.hand.seat_of(player) } else { None }
    }

    /// The players and their seats, in seat order.
    pub fn players(&self) -> impl Iterator<Item = (Seat, &PlayerId)> + Clone {
        self.hand.opening().dealt_in.iter().map(|dealt| (dealt.seat, &dealt.player))
    }

    /// Their ids and display names, in seat order.
    pub(crate) fn names(&self) -> impl Iterator<Item = Named<'_>> + Clone {
        self.hand.opening().dealt_in.iter().map(Named::from)
    }
}

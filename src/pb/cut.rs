//! What messages say about the players' cut.

use super::{Hand, HandPlayer, OpenDeckResponse};

impl Hand {
    /// Whether it waits for the cut of this seat.
    pub(crate) fn awaits_cut_of(&self, seat: i32) -> bool {
        self.cut.iter().flat_map(|cut| &cut.awaited).any(|awaited| awaited.seat == seat)
    }

    /// False while it waits for cuts, and if it was voided then.
    pub(crate) fn has_cards(&self) -> bool {
        self.players.iter().any(|player| !player.cards.is_empty())
    }
}

impl OpenDeckResponse {
    /// Each player with the positions of their cards, in the order dealt (R47). `None` if the deck was not cut.
    pub(crate) fn cut_positions(&self) -> Option<Vec<(&HandPlayer, Vec<i32>)>> {
        let (players, all) = (&self.hand.as_ref()?.players, &self.commitment.as_ref()?.positions);
        let each = players.iter().enumerate().map(|(index, player)| {
            (player, all.iter().copied().skip(index).step_by(players.len()).take(player.cards.len()).collect())
        });
        (!all.is_empty()).then(|| each.collect())
    }
}

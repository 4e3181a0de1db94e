//! Helper methods that read the state of the players' cut from API messages.

use super::{Hand, HandPlayer, OpenDeckResponse};

impl Hand {
    /// Returns whether the hand is waiting for this seat's cut.
    pub(crate) fn awaits_cut_of(&self, seat: i32) -> bool {
        self.cut.iter().flat_map(|cut| &cut.awaited).any(|awaited| awaited.seat == seat)
    }

    /// Returns whether cards have been dealt. False while the hand waits for cuts, or if it was voided during that
    /// wait.
    pub(crate) fn has_cards(&self) -> bool {
        self.players.iter().any(|player| !player.cards.is_empty())
    }
}

impl OpenDeckResponse {
    /// Returns each player with the deck positions of their cards, in the order dealt (R47), or `None` if the deck was
    /// not cut.
    pub(crate) fn card_positions_by_player(&self) -> Option<Vec<(&HandPlayer, Vec<i32>)>> {
        let players = &self.hand.as_ref()?.players;
        let all = &self.commitment.as_ref()?.positions;
        let each = players.iter().enumerate().map(|(index, player)| {
            (player, all.iter().copied().skip(index).step_by(players.len()).take(player.cards.len()).collect())
        });
        (!all.is_empty()).then(|| each.collect())
    }
}

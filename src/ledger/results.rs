//! What each player has won or lost in a hand.

use crate::engine::{Chips, Hand, Outcome, PlayerId, Seat};

/// One player's result in a hand. Summed over all players of the hand, `won + rake - put_in` is zero.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct PlayerResult {
    /// The ID of the player.
    pub player: PlayerId,
    /// The player's seat.
    pub seat: Seat,
    /// The chips that the player put into the pots, excluding uncalled chips.
    pub put_in: Chips,
    /// The chips that the player won from the pots.
    pub won: Chips,
    /// The player's share of the rake (R37).
    pub rake: Chips,
}

impl PlayerResult {
    /// Returns the net change in the player's stack.
    pub const fn gain(&self) -> i64 {
        self.won.units() - self.put_in.units()
    }
}

/// Returns each player's result in a finished hand, in seat order. All amounts are zero if the hand was voided.
pub fn results(hand: &Hand) -> Vec<PlayerResult> {
    let voided = matches!(hand.outcome(), Some(Outcome::Voided(_)));
    let rake = hand.rake_parts();

    let results = hand.opening().dealt_in.iter().map(|dealt| {
        let player = dealt.player.clone();
        let seat = dealt.seat;
        if voided {
            return PlayerResult { player, seat, put_in: Chips::ZERO, won: Chips::ZERO, rake: Chips::ZERO };
        }

        let put_in = hand.player(seat).map_or(Chips::ZERO, |player| player.put_in);
        let shares = hand.awards().iter().flat_map(|award| &award.shares);
        let won = shares.filter(|share| share.0 == seat).map(|share| share.1).sum();
        PlayerResult { player, seat, put_in, won, rake: rake[seat] }
    });
    results.collect()
}

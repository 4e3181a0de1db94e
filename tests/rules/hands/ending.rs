//! Captures the result of a scripted hand, so that runs under different rules can be compared.

use razz_dealer::internal::engine::{Card, Chips, Hand, Seat, ShowdownStatus, Viewer};

use super::runner::Runner;

/// The result of a hand, as far as its players can see it.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct ObservedResult {
    /// The chips in front of each seat.
    stacks: Vec<(Seat, Chips)>,
    /// The seats that showed their hands, in the order of showing.
    shown: Vec<Seat>,
    mucked: Vec<Seat>,
    /// The down cards that each player can see after the hand, as (viewer, owner, cards).
    seen: Vec<(Seat, Seat, Vec<Card>)>,
}

impl Runner {
    pub fn observed_result(&self) -> ObservedResult {
        let hand = self.hand();
        let players: Vec<Seat> = hand.players().map(|(seat, _)| seat).collect();
        let views = players.iter().filter_map(|&viewer| {
            let player = hand.player_id(viewer)?.clone();
            Some((viewer, self.view(&Viewer::Player(player))))
        });

        ObservedResult {
            stacks: self.stacks(),
            shown: hand.shown().collect(),
            mucked: mucked_seats(hand),
            seen: views
                .flat_map(|(viewer, view)| view.seats.into_iter().map(move |seat| (viewer, seat.seat, seat.down)))
                .collect(),
        }
    }
}

/// Returns the seats that mucked, in seat order.
pub fn mucked_seats(hand: &Hand) -> Vec<Seat> {
    hand.players().filter(|(_, player)| player.showing() == ShowdownStatus::Mucked).map(|(seat, _)| seat).collect()
}

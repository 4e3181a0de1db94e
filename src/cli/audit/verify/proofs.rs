//! Describes what a valid proof file does and does not prove.

use uuid::Uuid;

use crate::evidence::{Proof, ProofFile};
use crate::fairness::OpenedFrom;

/// The caveat that is printed after `PROVED` if there is no root to compare with.
pub(super) const NO_ROOT_CAVEAT: &str = "\
but the file was only checked against itself, and anybody can write such a file.
To check the real hand, add --root with the deck_root that the service showed when the hand began.";

/// Describes what a valid proof shows.
pub(super) fn describe_proof(file: &ProofFile) -> Vec<String> {
    let mut lines = vec![format!("hand {}, root {}", Uuid::from_bytes(file.hand.0), file.root)];
    match &file.proof {
        Proof::Card { .. } | Proof::Hand(_) => {
            lines.extend(file.cards().iter().map(|(position, card)| format!("position {position}: {card}")));
        }
        Proof::Deck(opened) => {
            let order: Vec<String> = opened.order.iter().map(ToString::to_string).collect();
            lines.push(format!("order: {}", order.join(" ")));
            lines.push(
                match &opened.from {
                    OpenedFrom::Script { .. } => "scripted: the deck was not changed, but it is not random",
                    OpenedFrom::Seed(_) => "the order follows from the seed, which the house chose",
                }
                .to_owned(),
            );
        }
    }
    lines
}

/// Returns the caveat for a proof of cards, which is valid for any position in the deck, even one that was never dealt.
pub(super) fn seat_caveat(file: &ProofFile) -> Option<String> {
    let what = match file.proof {
        Proof::Card { .. } => "The seat was not checked: this does not show who got the card, or that it was dealt.",
        Proof::Hand(_) => "The seats were not checked: this does not show who got the cards, or that they were dealt.",
        Proof::Deck(_) => return None,
    };
    Some(format!("{what} The evidence of the hand does."))
}

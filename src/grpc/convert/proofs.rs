//! Converts card proofs and opened decks into API messages.

use super::hand::hand_to_proto;
use crate::dealer::{CardProofs, OpenedHand};
use crate::engine::{Card, DeckOrigin, Positions, RecordedDeck};
use crate::fairness::{CardProof, DeckSecret, OpenedFrom};
use crate::pb;

/// Builds the `GetCardProofs` response, with the proofs of the cards that the viewer may see.
pub fn card_proofs_response(proofs: &CardProofs) -> pb::GetCardProofsResponse {
    let seed = match proofs.public.opened_deck().map(|deck| deck.from) {
        Some(OpenedFrom::Seed(seed)) => seed.bytes().to_vec(),
        Some(OpenedFrom::Script { .. }) | None => Vec::new(),
    };
    pb::GetCardProofsResponse {
        hand_id: proofs.hand.to_string(),
        commitment: Some(build_deck_commitment(&proofs.bond, seed, proofs.public.positions.as_ref())),
        cards: proofs.cards.iter().map(|proof| card_proof_to_proto(proofs, proof)).collect(),
        sealed_cards: proofs.sealed.as_ref().map_or_default(|(_, text)| text.clone()),
    }
}

/// Converts the proof of one card. If the viewer receives the card sealed, the card and its salt are omitted. The
/// Merkle path reveals nothing about the card.
fn card_proof_to_proto(proofs: &CardProofs, proof: &CardProof) -> pb::CardProof {
    let revealed = &proof.revealed;
    let seat = proofs.public.seat_of(revealed.position);
    let is_sealed =
        proofs.sealed.as_ref().is_some_and(|(at, _)| Some(*at) == seat) && !proofs.public.is_open(revealed.position);
    let (card, salt) = if is_sealed { Default::default() } else { (revealed.card.to_string(), revealed.salt.to_vec()) };
    pb::CardProof {
        position: i32::from(revealed.position),
        seat: seat.map_or(0, |seat| i32::from(seat.number())),
        card,
        salt,
        path: proof.path.iter().map(|node| node.to_vec()).collect(),
    }
}

fn build_deck_commitment(bond: &RecordedDeck, seed: Vec<u8>, positions: Option<&Positions>) -> pb::DeckCommitment {
    pb::DeckCommitment {
        deck_root: bond.root.to_vec(),
        seed,
        scripted: bond.origin == DeckOrigin::Scripted,
        positions: positions.into_iter().flat_map(Positions::order).map(|&position| position.into()).collect(),
    }
}

/// Builds the `OpenDeck` response: the whole deck, and the hand with all cards revealed.
pub fn open_deck_response(opened: &OpenedHand) -> pb::OpenDeckResponse {
    let seed = match &opened.secret {
        DeckSecret::Seed(seed) => seed.bytes().to_vec(),
        DeckSecret::Script { .. } => Vec::new(),
    };
    pb::OpenDeckResponse {
        hand: Some(hand_to_proto(&opened.hand)),
        deck: opened.deck.order().iter().map(Card::to_string).collect(),
        commitment: Some(build_deck_commitment(&opened.bond, seed, opened.positions.as_ref())),
    }
}

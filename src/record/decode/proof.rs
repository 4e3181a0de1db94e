//! Decodes the card proof in a hand record.

use super::{Decoded, decode_32_bytes, fault, required};
use crate::engine::Card;
use crate::pb::record as pb;
use crate::pb::record::deck_secret::From;
use crate::record::{OpenDeck, Proof};

/// Decodes a record's card proof. `revealed` is the number of cards that its events reveal.
pub(super) fn decode_proof(message: &pb::HandRecord, revealed: usize) -> Decoded<Proof> {
    let salts = split_into_chunks("salts", &message.salts)?;
    if salts.len() != revealed {
        return Err(fault("salts", "16 bytes for each card that the events reveal"));
    }
    let nodes = split_into_chunks("proof_nodes", &message.proof_nodes)?;
    Ok(Proof { salts, nodes, deck: message.deck.as_ref().map(decode_open_deck).transpose()? })
}

fn split_into_chunks<const N: usize>(field: &'static str, bytes: &[u8]) -> Decoded<Vec<[u8; N]>> {
    let (chunks, rest) = bytes.as_chunks();
    if rest.is_empty() {
        Ok(chunks.to_vec())
    } else {
        Err(fault(field, "complete: 16 bytes for each salt, 32 for each node"))
    }
}

fn decode_open_deck(deck: &pb::DeckSecret) -> Decoded<OpenDeck> {
    Ok(match required("deck.from", deck.from.as_ref())? {
        From::Seed(seed) => OpenDeck::Seed(decode_32_bytes("deck.seed", seed)?),
        From::Script(script) => OpenDeck::Script {
            order: decode_card_order(&script.order)?,
            salts_key: decode_32_bytes("deck.script.salts_key", &script.salts_key)?,
        },
    })
}

fn decode_card_order(bytes: &[u8]) -> Decoded<Vec<Card>> {
    let cards: Option<Vec<Card>> = bytes.iter().map(|&index| Card::from_index(index)).collect();
    let whole = cards.filter(|cards| cards.len() == Card::COUNT);
    whole.ok_or_else(|| fault("deck.script.order", "52 cards, each from 0 to 51"))
}

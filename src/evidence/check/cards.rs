//! Check 9 of `docs/audit/evidence-format.md`: the hidden cards in the file match the deck, and were dealt to the right
//! seat.

use super::Failure;
use super::records::Records;
use crate::engine::{Card, DealtIn, Event, Seat, SeatSet};
use crate::evidence::proof_file::{Proof, ProofFile};
use crate::evidence::read::EvidenceFile;
use crate::fairness::{CardProof, CardSecret, Root, take_over};

/// The deck root of a hand, and the seat that received each position of the deck.
#[derive(Clone, Debug)]
pub(crate) struct Deal {
    pub(crate) root: Root,
    /// Each position with its seat, in the order dealt. The common card has no seat.
    dealt: Vec<(u8, Option<Seat>)>,
}

impl Deal {
    pub(super) fn from_records(records: &Records) -> Deal {
        let dealt = records.events().filter_map(|event| match event {
            Event::CardDealt { seat, position, .. } => Some((*position, Some(*seat))),
            Event::CommonCardDealt { position, .. } => Some((*position, None)),
            _ => None,
        });
        Deal { root: records.root(), dealt: dealt.collect() }
    }

    /// Returns the seat that received the card at `position`, or `None` for the common card.
    pub(crate) fn recipient_seat(&self, position: u8) -> Result<Option<Seat>, Failure> {
        let found = self.dealt.iter().find(|(dealt, _)| *dealt == position);
        found.map(|(_, seat)| *seat).ok_or(Failure::NotDealt(position))
    }

    /// Returns the deck positions dealt to `seat`, in order.
    pub(crate) fn positions_dealt_to(&self, seat: Seat) -> impl Iterator<Item = u8> {
        self.dealt.iter().filter(move |(_, to)| *to == Some(seat)).map(|(position, _)| *position)
    }
}

/// The result of checking the sealed cards of a file.
#[derive(Clone, PartialEq, Eq, Debug)]
pub(crate) enum SealedCards {
    Absent,
    /// No secret key was given.
    NoKey,
    /// The given secret key does not match the card key that the hand's first record has for the player.
    OtherKey,
    /// The cards were decrypted, but the file has no Merkle paths to prove them.
    Unproved(Vec<Card>),
    Proved,
}

/// Returns the player for whom the file was created, if that player was dealt in.
fn find_viewing_player<'a>(file: &EvidenceFile, records: &'a Records) -> Option<&'a DealtIn> {
    records.opening.dealt_in.iter().find(|dealt| Some(&dealt.player) == file.player.as_ref())
}

/// Returns the seat of the player for whom the file was created. If the file specifies no player and the deck is not
/// open, returns the seat that received all of the file's hidden cards, if there is such a seat.
pub(super) fn find_own_seat(file: &EvidenceFile, records: &Records) -> Option<Seat> {
    if file.player.is_some() || file.deck.is_some() || records.opening.settings.open_decks {
        return find_viewing_player(file, records).map(|dealt| dealt.seat);
    }
    let positions = file.cards.iter().flat_map(ProofFile::cards).map(|(position, _)| position);
    let hidden = positions.filter(|&position| !records.cards.is_open(position));
    let seats: SeatSet = hidden.filter_map(|position| records.cards.seat_of(position)).collect();
    if seats.len() == 1 { seats.first() } else { None }
}

/// Verifies the file's `cards` and `deck` fields, and returns the cards that they prove.
pub(super) fn verify_card_proofs(
    file: &EvidenceFile,
    records: &Records,
    deal: &Deal,
) -> Result<Vec<(u8, Card)>, Failure> {
    // A player's file may prove a hidden card only if it is their own or was mucked.
    let sees_all = file.player.is_none() || file.deck.is_some() || records.opening.settings.open_decks;
    let own_seat = find_viewing_player(file, records).map(|dealt| dealt.seat);
    let mucked_seats =
        records.seats_from_events(|event| if let Event::HandMucked { seat } = event { Some(*seat) } else { None });
    let may_prove = |position: u8, seat: Seat| {
        sees_all || records.cards.is_open(position) || own_seat == Some(seat) || mucked_seats.contains(seat)
    };

    let mut proved = Vec::new();
    for proof in &file.cards {
        for (position, card) in proof.cards() {
            let part = format!("the proof of position {position}");
            check_same_hand(proof, records, &part)?;
            proof.verify().map_err(Failure::proof_error_mapper(&part))?;

            if let Some(seat) = deal.recipient_seat(position)?
                && !may_prove(position, seat)
            {
                return Err(Failure::WrongSeat { position, seat });
            }
            proved.push((position, card));
        }
    }

    if let Some(proof @ ProofFile { proof: Proof::Deck(deck), .. }) = &file.deck {
        check_same_hand(proof, records, "the deck")?;
        proved.extend(records.verify_deck(deck, "the deck")?);
    }
    Ok(proved)
}

fn check_same_hand(proof: &ProofFile, records: &Records, part: &str) -> Result<(), Failure> {
    let is_same = (proof.hand, proof.root) == (records.hand_ref(), records.root());
    if is_same { Ok(()) } else { Err(Failure::OtherHand(part.to_owned())) }
}

/// Decrypts the sealed cards. If the file has their Merkle paths, also verifies the cards and adds them to `proved`.
pub(super) fn open_sealed_cards(
    file: &EvidenceFile,
    records: &Records,
    secret: Option<&CardSecret>,
    proved: &mut Vec<(u8, Card)>,
) -> Result<SealedCards, Failure> {
    let Some(sealed) = &file.sealed_cards else { return Ok(SealedCards::Absent) };
    let Some(secret) = secret else { return Ok(SealedCards::NoKey) };
    let Some(&DealtIn { seat, .. }) =
        find_viewing_player(file, records).filter(|dealt| dealt.card_key == Some(secret.card_key()))
    else {
        return Ok(SealedCards::OtherKey);
    };

    let cards = take_over(secret, records.hand_ref(), seat, sealed).map_err(Failure::Sealed)?;
    let dealt_positions = records.events().filter_map(|event| match event {
        Event::CardDealt { seat: to, position, card: None } if *to == seat => Some(*position),
        _ => None,
    });
    if !dealt_positions.eq(cards.iter().map(|revealed| revealed.position)) {
        return Err(Failure::WrongSealedCards(seat));
    }

    if file.sealed_paths.len() != cards.len() {
        return Ok(SealedCards::Unproved(cards.iter().map(|revealed| revealed.card).collect()));
    }
    for (&revealed, &path) in cards.iter().zip(&file.sealed_paths) {
        CardProof { revealed, path }
            .verify(records.hand_ref(), records.root())
            .map_err(Failure::proof_error_mapper("the sealed cards"))?;
        proved.push((revealed.position, revealed.card));
    }
    Ok(SealedCards::Proved)
}

//! Verifies an evidence file offline. `docs/audit/evidence-format.md` lists and numbers the checks.
//!
//! Inclusion in the log is checked first, so an invalid record is reported only if the house has signed it.

mod verdict;

use std::sync::Arc;

use prost::Message;
pub(crate) use verdict::Failure;
use verdict::{Warning, check_record_origins};

use super::file::{AnyFile, EvidenceFile};
use super::note::Verifier;
use super::receipts::Receipts;
use crate::engine::{Card, DealtIn, DeckOrigin, Event, Hand, Opening, PlayerId, Seat, SeatSet};
use crate::evidence::leaf::{Leaf, Subject};
use crate::evidence::note::SignatureError;
use crate::evidence::proof_file::{Proof, ProofFile};
use crate::evidence::receipts::Receipt;
use crate::evidence::tree::Head;
use crate::fairness::{CardProof, CardSecret, HandRef, OpenedDeck, OpenedFrom, Root, take_over};
use crate::ledger::{HandId, Seq, TableId};
use crate::pb::record as pb;
use crate::record::{HandRecord, HandStart, Hash, Stream, Tip, chain};
use crate::replay::{
    CutCheck, HandCards, InvalidRecord, KnownDeck, check_hand_follows_rules, check_opening, find_time_out,
};

/// The sentence in the verdict of every hand without a pledge.
pub(crate) const UNCUT_CAVEAT: &str = "The house could have picked this deal, because no player cut the deck.";

/// Inputs that the user obtained independently of the evidence file.
#[derive(Clone, Copy, Default)]
pub(crate) struct TrustedInputs<'a> {
    /// The log's verifier keys. If empty, the signature is not checked.
    pub(crate) keys: &'a [Verifier],
    /// The deck root that the service showed when the hand began.
    pub(crate) root: Option<Root>,
    /// The secret key that decrypts sealed cards.
    pub(crate) card_secret: Option<&'a CardSecret>,
    /// The receipts saved by the user's cutting programs.
    pub(crate) receipts: Option<&'a Receipts>,
}

/// A hand whose evidence has passed all checks.
pub(crate) struct CheckedHand {
    pub(crate) id: HandId,
    pub(crate) logged: LogPosition,
    pub(crate) start: HandStart,
    pub(crate) records: Vec<HandRecord>,
    pub(crate) hand: Hand,
    pub(crate) deal: Deal,
    /// The cards that the records reveal or that the file proves.
    pub(crate) known: KnownDeck,
    /// The cards that were verified against the deck root. A hand that was voided without the deck's key has no proof
    /// of its face-up cards, so those are left out.
    pub(crate) proved: KnownDeck,
    /// The player for whom the file claims to have been created.
    pub(crate) player: Option<PlayerId>,
    /// The user's seat according to their receipts, or else according to the file.
    pub(crate) own_seat: Option<Seat>,
    pub(crate) sealed: SealedCards,
    pub(crate) warnings: Vec<Warning>,
}

impl CheckedHand {
    /// Returns the seats for which the dealer acted. If `away` is true, these are the players recorded as away. If it
    /// is false, they are the players who ran out of time.
    pub(crate) fn timed_out_seats(&self, away: bool) -> SeatSet {
        self.records.iter().filter_map(find_time_out).filter(|it| it.1 == away).map(|it| it.0).collect()
    }
}

impl EvidenceFile {
    /// Runs all checks in their specified order.
    pub(crate) fn verify_hand(&self, trusted: TrustedInputs<'_>) -> Result<CheckedHand, Failure> {
        let logged = check_inclusion(self, trusted.keys)?;
        let records = Records::decode(self.hand, &self.records)?;
        let mut proved = records.verify_proofs()?;

        let receipts = trusted.receipts.unwrap_or(Receipts::NONE).for_hand(self.hand);
        check_cuts(self, &records, receipts)?;
        let deal = Deal::from_records(&records);
        if let Some(given) = trusted.root.filter(|&given| given != deal.root) {
            return Err(Failure::OtherRoot { signed: deal.root, given });
        }

        proved.extend(verify_card_proofs(self, &records, &deal)?);
        let sealed = open_sealed_cards(self, &records, trusted.card_secret, &mut proved)?;

        let known = KnownDeck::from_cards(records.revealed_cards().chain(proved.iter().copied()))?;
        let hand = check_hand_follows_rules(&records.all, &known)?;
        let warnings = check_record_origins(&records.all)?;

        // Trust the seat in the receipts over the seat in the file. Otherwise the house could show a player the cards
        // of another seat, and later give the player the evidence for that seat.
        let file_seat = find_own_seat(self, &records);
        let receipt = receipts.iter().find(|receipt| Some(receipt.seat) == file_seat).or(receipts.first());

        Ok(CheckedHand {
            id: self.hand,
            logged,
            start: records.start,
            hand,
            deal,
            known,
            proved: KnownDeck::from_cards(proved)?,
            player: self.player.clone(),
            own_seat: receipt.map(|receipt| receipt.seat).or(file_seat),
            sealed,
            warnings,
            records: records.all,
        })
    }
}

/// Verifies an evidence file, and returns the first word of the verdict, or `UNREADABLE`. For tests and fuzzers.
pub fn verdict_name(bytes: impl AsRef<[u8]>, keys: &[Verifier]) -> &'static str {
    verdict_with_warnings(bytes, keys).0
}

/// Like [`verdict_name`], but also returns the names of the warnings.
pub fn verdict_with_warnings(bytes: impl AsRef<[u8]>, keys: &[Verifier]) -> (&'static str, Vec<&'static str>) {
    let Ok(AnyFile::Evidence(file)) = AnyFile::read(bytes.as_ref()) else { return ("UNREADABLE", Vec::new()) };
    match file.verify_hand(TrustedInputs { keys, ..TrustedInputs::default() }) {
        Err(failure) if failure.is_newer_format() => ("UNREADABLE", Vec::new()),
        Err(failure) => (failure.name(), Vec::new()),
        Ok(_) if keys.is_empty() => ("UNCHECKED", Vec::new()),
        Ok(checked) => ("PROVED", checked.warnings.iter().map(Warning::name).collect()),
    }
}

/// The position of a hand in a signed log.
pub(crate) struct LogPosition {
    pub(crate) origin: String,
    pub(crate) signers: Vec<String>,
    /// The size and root of each version of the log that can be computed from the inclusion proof.
    pub(crate) heads: Vec<Head>,
    pub(crate) index: u64,
    /// The number of leaves that the checkpoint covers.
    pub(crate) size: u64,
    pub(crate) table: TableId,
    /// The hash of the hand's last record.
    pub(crate) last_hash: Hash,
}

impl EvidenceFile {
    /// Verifies the checkpoint's signatures (check 1), and returns the keys that signed it, as `NAME+ID`. Verifies
    /// nothing if `keys` is empty.
    pub(crate) fn verify_signatures(&self, keys: &[Verifier]) -> Result<Vec<String>, Failure> {
        let checkpoint = self.ended.checkpoint();
        let mut signers = Vec::new();
        for key in keys {
            match checkpoint.verify([key]) {
                Ok(_) if !signers.contains(&key.label()) => signers.push(key.label()),
                Err(SignatureError::Invalid) => return Err(Failure::FalseSignature),
                Ok(_) | Err(SignatureError::UnknownKey) => {}
            }
        }
        if signers.is_empty() && !keys.is_empty() {
            return Err(Failure::OtherKey { named: checkpoint.claimed_signers().join(" or ") });
        }
        Ok(signers)
    }
}

fn check_inclusion(file: &EvidenceFile, keys: &[Verifier]) -> Result<LogPosition, Failure> {
    let checkpoint = file.ended.checkpoint();
    let signers = file.verify_signatures(keys)?;
    let origin = checkpoint.origin().to_owned();

    let (table, number) =
        file.records.first().and_then(|first| read_table_and_hand_number(first)).ok_or(Failure::NotInLog)?;
    let stream = Stream::Hand(file.hand);
    let last = file.records.iter().fold(Tip::default(), |tip, bytes| {
        let seq = tip.seq.next();
        Tip { seq, hash: chain(tip.hash, &stream, seq, bytes) }
    });

    let leaf = Leaf { subject: Subject::Hand { table, number, hand: file.hand }, hash: last.hash };
    let heads = file.ended.derive_tree_heads(&leaf.encode()).ok_or(Failure::NotInLog)?;

    Ok(LogPosition {
        origin,
        signers,
        heads,
        index: file.ended.index(),
        size: checkpoint.head().size,
        table,
        last_hash: last.hash,
    })
}

/// Reads only the fields that are needed to build the hand's leaf. The record is validated after the leaf is verified,
/// so an altered record fails as `NOT_IN_LOG`, and only a signed record can fail as `BAD_RECORD`.
fn read_table_and_hand_number(first: &[u8]) -> Option<(TableId, u64)> {
    let record = pb::HandRecord::decode(first).ok()?;
    let Some(pb::hand_event::Kind::HandOpened(opened)) = &record.events.first()?.kind else { return None };
    Some((TableId(record.start?.table_id.try_into().ok()?), opened.number))
}

/// The decoded records of a finished hand, not yet checked against the rules.
struct Records {
    all: Vec<HandRecord>,
    opening: Arc<Opening>,
    start: HandStart,
    cards: HandCards,
}

impl Records {
    fn decode(hand: HandId, stored: &[Vec<u8>]) -> Result<Records, Failure> {
        let decode = |(seq, bytes): (u64, &Vec<u8>)| {
            HandRecord::decode(bytes).map_err(|why| Failure::BadRecord(InvalidRecord::unread(Seq(seq), &why)))
        };
        let all = (1..).zip(stored).map(decode).collect::<Result<Vec<HandRecord>, Failure>>()?;

        let (Some(Event::HandOpened(opening)), Some(start), Some(mut cards)) = all
            .first()
            .map_or((None, None, None), |first| (first.events.first(), first.start, HandCards::begin(hand, first)))
        else {
            return Err(Failure::BadRecord(InvalidRecord::new(Seq(1), &"it does not open the hand")));
        };
        check_opening(opening).map_err(|what| Failure::BadRecord(InvalidRecord::new(Seq(1), &what)))?;

        all[1..].iter().for_each(|record| cards.take(record));
        match all.last().and_then(|last| last.events.last()) {
            Some(Event::HandSettled { .. } | Event::HandVoided { .. }) => {
                Ok(Records { opening: Arc::clone(opening), start, cards, all })
            }
            _ => Err(Failure::NotEnded),
        }
    }

    fn events(&self) -> impl Iterator<Item = &Event> {
        self.all.iter().flat_map(|record| &record.events)
    }

    fn revealed_cards(&self) -> impl Iterator<Item = (u8, Card)> {
        self.events().flat_map(Event::iter_revealed)
    }

    fn seats_from_events(&self, seat_of: impl Fn(&Event) -> Option<Seat>) -> SeatSet {
        self.events().filter_map(seat_of).collect()
    }

    const fn hand_ref(&self) -> HandRef {
        self.cards.of
    }

    const fn root(&self) -> Root {
        Root(self.cards.bond.root)
    }

    /// Checks the proofs in the records, and returns the cards that they prove.
    fn verify_proofs(&self) -> Result<Vec<(u8, Card)>, Failure> {
        self.check_proof_placement()?;
        let mut proved = Vec::new();
        let proof = self.cards.multiproof();
        // Only a hand that was voided during play may lack the proof, because the dealer can void a hand without the
        // deck's key.
        let is_played_out = |event: &Event| matches!(event, Event::PotAwarded(_) | Event::HandSettled { .. });
        if !proof.nodes.is_empty() || self.events().any(is_played_out) {
            proof.verify(self.hand_ref(), self.root()).map_err(Failure::proof_error_mapper("the revealed cards"))?;
            proved.extend(self.revealed_cards());
        }
        if let Some(deck) = self.cards.opened_deck() {
            proved.extend(self.verify_deck(&deck, "the deck in the records")?);
        }
        Ok(proved)
    }

    fn verify_deck(&self, deck: &OpenedDeck, part: &str) -> Result<Vec<(u8, Card)>, Failure> {
        if matches!(deck.from, OpenedFrom::Script { .. }) != (self.cards.bond.origin == DeckOrigin::Scripted) {
            return Err(Failure::WrongDeckOrigin);
        }
        deck.verify(self.hand_ref(), self.root()).map_err(Failure::proof_error_mapper(part))?;
        Ok((0..).zip(deck.order.iter().copied()).collect())
    }

    /// Returns the index of the record in which play ends. Looking for an award is not enough, because without antes
    /// all but one player can fold and leave no pot to award.
    fn last_play_record_index(&self) -> Option<usize> {
        let mut folds = 0;
        self.all.iter().position(|record| {
            folds += record.events.iter().filter(|event| matches!(event, Event::Folded { .. })).count();
            let ends_play = |event: &Event| matches!(event, Event::PotAwarded(_) | Event::HandVoided { .. });
            folds + 1 == self.opening.dealt_in.len() || record.events.iter().any(ends_play)
        })
    }

    /// Checks that proofs appear only in the expected records. A proof anywhere else would go unverified, and could
    /// hide data.
    fn check_proof_placement(&self) -> Result<(), Failure> {
        let end = self.last_play_record_index();
        for (index, record) in self.all.iter().enumerate() {
            let misplaced = |what: &str| Err(Failure::MisplacedProof(InvalidRecord::new(Seq(index as u64 + 1), &what)));
            if !record.proof.nodes.is_empty() && end != Some(index) {
                return misplaced("it has a proof of the cards, but it does not end the play");
            }
            let settles = record.events.iter().any(|event| matches!(event, Event::HandSettled { .. }));
            if record.proof.deck.is_some() && !(settles && self.opening.settings.open_decks) {
                return misplaced("it opens the deck, but it is no settlement at a table with open decks");
            }
        }
        Ok(())
    }
}

fn check_cuts(file: &EvidenceFile, records: &Records, receipts: &[Receipt]) -> Result<(), Failure> {
    let opening = chain(Hash::default(), &Stream::Hand(file.hand), Seq(1), &file.records[0]);
    let mut cut = CutCheck::new(opening, &records.opening);
    for (seq, record) in (1..).zip(&records.all) {
        cut.check_events(&record.events).map_err(|what| Failure::WrongCut(InvalidRecord::new(Seq(seq), &what)))?;
    }
    receipts.iter().try_for_each(|receipt| compare_with_receipt(receipt, records, opening).map_err(Failure::NotYourCut))
}

fn compare_with_receipt(receipt: &Receipt, records: &Records, opening: Hash) -> Result<(), String> {
    let Receipt { table, number, player, seat, .. } = receipt;
    // Compare the table and the hand number, not only the hand ID. Otherwise the house could give many uncut hands the
    // ID of one honest hand.
    if (records.start.table, records.opening.number) != (*table, *number) {
        return Err(format!("it is not hand {number} of table {table}"));
    }
    let dealt = records.opening.dealt_in.iter().find(|dealt| dealt.seat == *seat && dealt.player == *player);
    let dealt = dealt.ok_or_else(|| format!("it does not have {player} in seat {seat}"))?;
    if receipt.pledge().is_some_and(|pledge| dealt.cut_pledge.as_ref() != Some(pledge)) {
        return Err(format!("it does not have your pledge in seat {seat}"));
    }
    match receipt.opening() {
        Some(shown) if shown != opening => Err(format!("its hash is not the opening {shown}")),
        _ => Ok(()),
    }
}

/// The deck root of a hand, and the seat that received each position of the deck.
#[derive(Clone, Debug)]
pub(crate) struct Deal {
    pub(crate) root: Root,
    /// Each position with its seat, in the order dealt. The common card has no seat.
    dealt: Vec<(u8, Option<Seat>)>,
}

impl Deal {
    fn from_records(records: &Records) -> Deal {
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
fn find_own_seat(file: &EvidenceFile, records: &Records) -> Option<Seat> {
    if file.player.is_some() || file.deck.is_some() || records.opening.settings.open_decks {
        return find_viewing_player(file, records).map(|dealt| dealt.seat);
    }
    let positions = file.cards.iter().flat_map(ProofFile::cards).map(|(position, _)| position);
    let hidden = positions.filter(|&position| !records.cards.is_open(position));
    let seats: SeatSet = hidden.filter_map(|position| records.cards.seat_of(position)).collect();
    if seats.len() == 1 { seats.first() } else { None }
}

/// Verifies the file's `cards` and `deck` fields, and returns the cards that they prove.
fn verify_card_proofs(file: &EvidenceFile, records: &Records, deal: &Deal) -> Result<Vec<(u8, Card)>, Failure> {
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
fn open_sealed_cards(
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

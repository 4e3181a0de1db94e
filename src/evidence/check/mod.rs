//! Verifies an evidence file offline. `docs/audit/evidence-format.md` lists and numbers the checks.
//!
//! Inclusion in the log is checked first, so an invalid record is reported only if the house has signed it.

mod cards;
mod cut;
mod failure;
mod log;
mod records;
mod warning;

pub(crate) use self::cards::{Deal, SealedCards};
pub(crate) use self::failure::Failure;
pub(crate) use self::log::LogPosition;
use self::records::Records;
use self::warning::{Warning, check_record_origins};
use super::note::Verifier;
use super::read::{AnyFile, EvidenceFile};
use super::receipts::Receipts;
use crate::engine::{Hand, PlayerId, Seat, SeatSet};
use crate::fairness::{CardSecret, Root};
use crate::ledger::HandId;
use crate::record::{HandRecord, HandStart};
use crate::replay::{KnownDeck, check_hand_follows_rules, find_time_out};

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
        let logged = log::check_inclusion(self, trusted.keys)?;
        let records = Records::decode(self.hand, &self.records)?;
        let mut proved = records.verify_proofs()?;

        let receipts = trusted.receipts.unwrap_or(Receipts::NONE).for_hand(self.hand);
        cut::check_cuts(self, &records, receipts)?;
        let deal = Deal::from_records(&records);
        if let Some(given) = trusted.root.filter(|&given| given != deal.root) {
            return Err(Failure::OtherRoot { signed: deal.root, given });
        }

        proved.extend(cards::verify_card_proofs(self, &records, &deal)?);
        let sealed = cards::open_sealed_cards(self, &records, trusted.card_secret, &mut proved)?;

        let known = KnownDeck::from_cards(records.revealed_cards().chain(proved.iter().copied()))?;
        let hand = check_hand_follows_rules(&records.all, &known)?;
        let warnings = check_record_origins(&records.all)?;

        // Trust the seat in the receipts over the seat in the file. Otherwise the house could show a player the cards
        // of another seat, and later give the player the evidence for that seat.
        let file_seat = cards::find_own_seat(self, &records);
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

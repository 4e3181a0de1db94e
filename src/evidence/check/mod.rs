//! The offline check of an evidence file. `docs/audit/evidence-format.md` has the checks and their numbers.
//!
//! The log comes first. So a wrong record is only reported if the house has signed it.

mod cards;
mod cut;
mod failure;
mod log;
mod records;
mod warning;

pub(crate) use self::cards::{Deal, SealedCards};
pub(crate) use self::failure::Failure;
pub(crate) use self::log::Logged;
use self::records::Records;
use self::warning::{Warning, check_origins};
use super::note::Verifier;
use super::read::{AnyFile, EvidenceFile};
use super::receipts::Receipts;
use crate::engine::{Hand, PlayerId, Seat, SeatSet};
use crate::fairness::{CardSecret, Root};
use crate::ledger::HandId;
use crate::record::{HandRecord, HandStart};
use crate::replay::{KnownDeck, check_play, time_out_in};

/// What the user has from other sources than the file.
#[derive(Clone, Copy, Default)]
pub(crate) struct Trusted<'a> {
    /// The keys of the log. Without any, the signature is not checked.
    pub(crate) keys: &'a [Verifier],
    /// The root that the service showed when the hand began.
    pub(crate) root: Option<Root>,
    /// The key that opens sealed cards.
    pub(crate) card_secret: Option<&'a CardSecret>,
    /// What the user's cutting programs have saved.
    pub(crate) receipts: Option<&'a Receipts>,
}

/// A hand whose evidence has passed all checks.
pub(crate) struct CheckedHand {
    pub(crate) id: HandId,
    pub(crate) logged: Logged,
    pub(crate) start: HandStart,
    pub(crate) records: Vec<HandRecord>,
    pub(crate) hand: Hand,
    pub(crate) deal: Deal,
    /// The cards that are revealed or proved.
    pub(crate) known: KnownDeck,
    /// The cards that match the root. If a hand was voided without its key, the revealed ones are missing.
    pub(crate) proved: KnownDeck,
    /// Whose view the file says it is.
    pub(crate) player: Option<PlayerId>,
    /// The seat in the user's receipts, or else that of this player.
    pub(crate) own_seat: Option<Seat>,
    pub(crate) sealed: SealedCards,
    pub(crate) warnings: Vec<Warning>,
}

impl CheckedHand {
    /// The seats that the dealer has acted for: those that the records call away, or the others.
    pub(crate) fn timed_out(&self, away: bool) -> SeatSet {
        self.records.iter().filter_map(time_out_in).filter(|it| it.1 == away).map(|it| it.0).collect()
    }
}

impl EvidenceFile {
    /// Makes all checks, in their order.
    pub(crate) fn check(&self, trusted: Trusted<'_>) -> Result<CheckedHand, Failure> {
        let logged = log::check(self, trusted.keys)?;
        let records = Records::decode(self.hand, &self.records)?;
        let mut proved = records.prove()?;
        let receipts = trusted.receipts.unwrap_or(Receipts::NONE).of(self.hand);
        cut::check(self, &records, receipts)?;
        let deal = Deal::of(&records);
        if let Some(given) = trusted.root.filter(|&given| given != deal.root) {
            return Err(Failure::OtherRoot { signed: deal.root, given });
        }
        proved.extend(cards::prove(self, &records, &deal)?);
        let sealed = cards::open_sealed(self, &records, trusted.card_secret, &mut proved)?;
        let known = KnownDeck::of(records.revealed().chain(proved.iter().copied()))?;
        let hand = check_play(&records.all, &known)?;
        let warnings = check_origins(&records.all)?;
        // The receipts win. Otherwise the house could show a player the cards of another seat, and give them its file.
        let named = cards::own_seat(self, &records);
        let receipt = receipts.iter().find(|receipt| Some(receipt.seat) == named).or(receipts.first());
        Ok(CheckedHand {
            id: self.hand,
            logged,
            start: records.start,
            hand,
            deal,
            known,
            proved: KnownDeck::of(proved)?,
            player: self.player.clone(),
            own_seat: receipt.map(|receipt| receipt.seat).or(named),
            sealed,
            warnings,
            records: records.all,
        })
    }
}

/// The first word of the answer to the bytes of an evidence file, or `UNREADABLE`. For tests and fuzzers.
pub fn first_word(bytes: Vec<u8>, keys: &[Verifier]) -> &'static str {
    answer(bytes, keys).0
}

/// As [`first_word`], with the names of the warnings.
pub fn answer(bytes: Vec<u8>, keys: &[Verifier]) -> (&'static str, Vec<&'static str>) {
    let Ok(AnyFile::Evidence(file)) = AnyFile::read(bytes) else { return ("UNREADABLE", Vec::new()) };
    match file.check(Trusted { keys, ..Trusted::default() }) {
        Err(failure) if failure.is_newer_format() => ("UNREADABLE", Vec::new()),
        Err(failure) => (failure.name(), Vec::new()),
        Ok(_) if keys.is_empty() => ("UNCHECKED", Vec::new()),
        Ok(checked) => ("PROVED", checked.warnings.iter().map(Warning::name).collect()),
    }
}

//! Verifies several files, and prints a verdict for each and a summary.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::path::{Path, PathBuf};

use super::counts::Counts;
use super::folders::Found;
use super::{cuts, hand_list, proofs, shorten, story};
use crate::cli::output::warn;
use crate::evidence::receipts::{Cause, Receipts, Tally};
use crate::evidence::{
    AnyFile, CheckedHand, Contradiction, Deal, EvidenceFile, Failure, Joined, MAX_FILE_KIB, Proof, ProofFile, Trusted,
};
use crate::input;
use crate::ledger::HandId;
use crate::text::for_terminal;

const NEEDS_KEY: &str = "\
nothing is proved, because the signature was not checked, and anybody can write such a file.
Add --verifier-key with the verifier key that the house has published for its log.";

const NEEDS_ROOT: &str = "\
nothing is proved: nobody signs a proof file, so the key does not help, and anybody can write such a file.
Name valid evidence of its hand too, or add --root with the deck_root that the service showed when the hand began.";

const RESTORE: &str = "\
Keep both files. Each is proved alone. An honest restore from a backup can cause this too: a hand that was open gets a
second end, and new hands get the numbers of lost ones. Ask the house whether it has announced a restore.";

const NEEDS_FOLDER: &str = "\
For the summary of all your hands, fetch them with `razz-dealer evidence --receipts FILE --out FOLDER`, and verify \
that folder.";

/// Verifies the given files and folders, and returns the exit code.
pub(super) fn run(paths: &[PathBuf], receipt_files: &[PathBuf], trusted: Trusted<'_>) -> u8 {
    let found = Found::of(paths, receipt_files);
    let mut batch = Batch { trusted, ..Batch::default() };
    for (folder, error) in &found.errors {
        batch.unreadable(folder, error);
    }
    for path in &found.skipped {
        warn(&format!("{}: skipped, because it is not a JSON file", name(path)));
    }
    // Verify proof files last, because they are compared with the evidence of their hand.
    let mut proofs = Vec::new();
    for path in &found.files {
        match input::read_up_to(path, MAX_FILE_KIB).map(AnyFile::read) {
            Ok(Ok(AnyFile::Evidence(file))) => batch.evidence(path, &file),
            Ok(Ok(AnyFile::Proof(file))) => proofs.push((path, file)),
            Ok(Err(error)) => batch.unreadable(path, &error),
            Err(error) => batch.unreadable(path, &error),
        }
    }
    for (path, file) in proofs {
        batch.proof(path, file);
    }
    let mut listed = BTreeSet::new();
    for path in &found.lists {
        match hand_list::read(path) {
            Ok(hands) => listed.extend(hands),
            Err(error) => batch.unreadable(path, &error),
        }
    }
    let is_many = found.files != paths || paths.len() > 1;
    if is_many {
        say!("{}", batch.counts.summary(found.skipped.len()));
    }
    if is_many && (trusted.receipts.is_some() || batch.has_pledge) {
        let receipts = trusted.receipts.unwrap_or(Receipts::NONE);
        let hands = batch.tally.hands(receipts);
        say!("{}", cuts::summary(&hands, receipts, &listed));
        let lacks_evidence = hands.iter().any(|(cause, _)| *cause == Some(Cause::WithoutEvidence));
        if lacks_evidence && !paths.iter().any(|path| path.is_dir()) {
            say!("Only the files that you named count as evidence. {NEEDS_FOLDER}");
        }
    } else if trusted.receipts.is_some() {
        say!("{NEEDS_FOLDER}");
    }
    batch.counts.exit_code()
}

#[derive(Default)]
struct Batch<'a> {
    trusted: Trusted<'a>,
    counts: Counts,
    /// The deal of each hand whose evidence is proved, and the keys that signed the evidence.
    deals: BTreeMap<HandId, (Deal, Vec<String>)>,
    joined: Joined<&'a Path>,
    tally: Tally,
    /// Whether any proved hand contains a pledge.
    has_pledge: bool,
}

fn name(path: &Path) -> String {
    for_terminal(&path.to_string_lossy()).into_owned()
}

impl<'a> Batch<'a> {
    fn unreadable(&mut self, path: &Path, why: &dyn Display) {
        self.counts.unreadable += 1;
        warn(&format!("{}: {}", name(path), for_terminal(&shorten(why))));
    }

    fn refuse(&mut self, path: &Path, check: &str, why: &dyn Display) {
        self.counts.refused += 1;
        say!("{check}: {}: {}", name(path), for_terminal(&shorten(why)));
    }

    fn evidence(&mut self, path: &'a Path, file: &EvidenceFile) {
        match file.check(self.trusted) {
            Err(failure) if failure.is_newer_format() => {
                self.unreadable(path, &format!("{failure}. Use a newer razz-dealer"));
            }
            Err(failure) => {
                self.tally.add_unproved(file.hand, true);
                self.refuse(path, failure.name(), &failure);
                if let Some(signers) = file.signers(self.trusted.keys).ok().filter(|signers| !signers.is_empty()) {
                    say!("{}", story::signed_with(&signers));
                }
            }
            Ok(_) if self.trusted.keys.is_empty() => {
                self.counts.unchecked += 1;
                self.tally.add_unproved(file.hand, false);
                say!("UNCHECKED: {}: {NEEDS_KEY}", name(path));
            }
            Ok(checked) => self.accept(path, checked),
        }
    }

    fn accept(&mut self, path: &'a Path, checked: CheckedHand) {
        if let Err(contradiction) = self.joined.add_hand(path, &checked) {
            self.tally.add_unproved(checked.id, true);
            self.contradict(path, &contradiction);
            return say!("{}", story::signed_with(&checked.logged.signers));
        }
        self.counts.proved += 1;
        self.tally.add_proved(&checked, self.trusted.receipts.unwrap_or(Receipts::NONE));
        self.has_pledge |= checked.hand.pledges().next().is_some();
        for warning in &checked.warnings {
            *self.counts.warnings.entry(warning.name()).or_default() += 1;
        }
        say!("PROVED: {}\n{}", name(path), story::lines(&checked, self.trusted).join("\n"));
        self.deals.insert(checked.id, (checked.deal, checked.logged.signers));
    }

    fn contradict(&mut self, path: &Path, Contradiction { others, failure }: &Contradiction<&Path>) {
        self.counts.refused += 1;
        let others = others.iter().map(|other| name(other)).collect::<Vec<_>>().join(", ");
        say!("{}: {}: it cannot be true together with {others}: {failure}", failure.name(), name(path));
        if matches!(failure, Failure::TwoVersions(_)) {
            say!("{RESTORE}");
        }
    }

    fn proof(&mut self, path: &'a Path, mut file: ProofFile) {
        let signed = self.deals.get(&HandId(file.of.0));
        let root = signed.map(|(deal, _)| deal.root).or(self.trusted.root);
        file.root = root.unwrap_or(file.root);
        if let Err(error) = file.verify() {
            return self.refuse(path, error.name(), &error);
        }
        let mut lines = proofs::shown(&file);
        match signed.map(|(deal, signers)| (seats(&file, deal), signers)) {
            Some((Ok(seats), signers)) => lines.extend(seats.into_iter().chain([story::signed_with(signers)])),
            Some((Err(failure), _)) => return self.refuse(path, failure.name(), &failure),
            None => lines.extend(proofs::seats_not_checked(&file)),
        }
        if root.is_none() && !self.trusted.keys.is_empty() {
            self.counts.unsigned += 1;
            return say!("UNCHECKED: {}: {NEEDS_ROOT}", name(path));
        }
        if let Err(contradiction) = self.joined.add_proof(path, &file) {
            return self.contradict(path, &contradiction);
        }
        self.counts.proved += 1;
        if root.is_some() {
            say!("PROVED: {}", name(path));
        } else {
            self.counts.without_root += 1;
            say!("PROVED: {}: {}", name(path), proofs::ONLY_ITSELF);
        }
        say!("{}", lines.join("\n"));
    }
}

/// Returns a line for each card of a proof file that says which seat the card was due to.
fn seats(file: &ProofFile, deal: &Deal) -> Result<Vec<String>, Failure> {
    let cards = if matches!(file.proof, Proof::Deck(_)) { Vec::new() } else { file.cards() };
    let line = |(position, card)| match deal.seat_of(position)? {
        Some(seat) => Ok(format!("By the evidence of the hand, {card} was due to seat {seat}.")),
        None => Ok(format!("By the evidence of the hand, {card} was the common card.")),
    };
    cards.into_iter().map(line).collect()
}

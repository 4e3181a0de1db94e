//! Verifies several files, prints a verdict for each and a summary, and derives the exit code from the verdicts.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt::Display;
use std::path::{Path, PathBuf};

use super::{InputFiles, cuts, explanation, truncate_error};
use crate::cli::exit::{CLEAN, FINDING, UNUSABLE};
use crate::cli::output::warn;
use crate::evidence::receipts::{DowngradeReason, Receipts, TableHandNumber, Tally};
use crate::evidence::{
    AnyFile, CheckedHand, Contradiction, CrossCheck, Deal, EvidenceFile, Failure, MAX_FILE_KIB, Proof, ProofFile,
    TrustedInputs,
};
use crate::ledger::{HandId, TableId};
use crate::os::input;
use crate::text::escape_for_terminal;

const NEEDS_KEY: &str = "\
nothing is proved, because the signature was not checked, and anybody can write such a file.
Add --verifier-key with the verifier key that the house has published for its log.";

const RESTORE_HINT: &str = "\
Keep both files. Each is proved alone. An honest restore from a backup can cause this too: a hand that was open gets a
second end, and new hands get the numbers of lost ones. Ask the house whether it has announced a restore.";

const NEEDS_FOLDER: &str = "\
For the summary of all your hands, fetch them with `razz-dealer evidence --receipts FILE --out FOLDER`, and verify \
that folder.";

/// Verifies the given files and folders, and returns the exit code.
pub(super) fn run(paths: &[PathBuf], receipt_files: &[PathBuf], trusted: TrustedInputs<'_>, lists_actions: bool) -> u8 {
    let found = InputFiles::collect(paths, receipt_files);
    let mut batch = Batch { trusted, lists_actions, ..Batch::default() };
    for (folder, error) in &found.errors {
        batch.report_unreadable(folder, error);
    }
    for path in &found.skipped {
        warn(&format!("{}: skipped, because it is not a JSON file", display_path(path)));
    }

    batch.verify_files(&found.files);
    let hands_without_receipt = batch.read_hand_lists(&found.lists);

    // Summarise unless the user named exactly one file. For a folder, the found files differ from `paths`.
    let needs_summary = found.files != paths || paths.len() > 1;
    if needs_summary {
        for line in batch.numbers.describe_gaps() {
            say!("{line}");
        }
        say!("{}", batch.counts.format_summary(found.skipped.len()));
        if trusted.receipts.is_some() || batch.has_pledge {
            batch.print_cut_summary(paths, &hands_without_receipt);
        }
    } else if trusted.receipts.is_some() {
        say!("{NEEDS_FOLDER}");
    }

    batch.counts.exit_code()
}

#[derive(Default)]
struct Batch<'a> {
    trusted: TrustedInputs<'a>,
    lists_actions: bool,
    counts: Counts,
    /// The deal of each hand whose evidence is proved, and the keys that signed the evidence.
    deals: BTreeMap<HandId, (Deal, Vec<String>)>,
    joined: CrossCheck<&'a Path>,
    numbers: HandNumbers,
    tally: Tally,
    /// Whether any proved hand contains a pledge.
    has_pledge: bool,
}

fn display_path(path: &Path) -> String {
    escape_for_terminal(&path.to_string_lossy()).into_owned()
}

impl<'a> Batch<'a> {
    fn report_unreadable(&mut self, path: &Path, why: &dyn Display) {
        self.counts.unreadable += 1;
        warn(&format!("{}: {}", display_path(path), escape_for_terminal(&truncate_error(why))));
    }

    fn report_failed_check(&mut self, path: &Path, check: &str, why: &dyn Display) {
        self.counts.refused += 1;
        say!("{check}: {}: {}", display_path(path), escape_for_terminal(&truncate_error(why)));
    }

    fn verify_files(&mut self, paths: &'a [PathBuf]) {
        // Verify proof files last, because they are compared with the evidence of their hand.
        let mut proofs = Vec::new();
        for path in paths {
            match input::read_file_with_limit(path, MAX_FILE_KIB).map(|bytes| AnyFile::read(&bytes)) {
                Ok(Ok(AnyFile::Evidence(file))) => self.verify_evidence(path, &file),
                Ok(Ok(AnyFile::Proof(file))) => proofs.push((path, file)),
                Ok(Err(error)) => self.report_unreadable(path, &error),
                Err(error) => self.report_unreadable(path, &error),
            }
        }
        for (path, file) in proofs {
            self.verify_proof(path, file);
        }
    }

    fn read_hand_lists(&mut self, paths: &[PathBuf]) -> BTreeSet<TableHandNumber> {
        let mut hands_without_receipt = BTreeSet::new();
        for path in paths {
            match cuts::read(path) {
                Ok(hands) => hands_without_receipt.extend(hands),
                Err(error) => self.report_unreadable(path, &error),
            }
        }
        hands_without_receipt
    }

    fn print_cut_summary(&self, named_paths: &[PathBuf], hands_without_receipt: &BTreeSet<TableHandNumber>) {
        let receipts = self.trusted.receipts.unwrap_or(Receipts::NONE);
        let hands = self.tally.downgrade_reasons(receipts);
        say!("{}", cuts::summarise_cuts(&hands, receipts, hands_without_receipt));
        let lacks_evidence = hands.iter().any(|(cause, _)| *cause == Some(DowngradeReason::WithoutEvidence));
        if lacks_evidence && !named_paths.iter().any(|path| path.is_dir()) {
            say!("Only the files that you named count as evidence. {NEEDS_FOLDER}");
        }
    }

    fn verify_evidence(&mut self, path: &'a Path, file: &EvidenceFile) {
        match file.verify_hand(self.trusted) {
            Err(failure) if failure.is_newer_format() => {
                self.report_unreadable(path, &format!("{failure}. Use a newer razz-dealer"));
            }
            Err(failure) => {
                self.tally.add_unproved_hand(file.hand, true);
                self.report_failed_check(path, failure.name(), &failure);
                if let Some(signers) =
                    file.verify_signatures(self.trusted.keys).ok().filter(|signers| !signers.is_empty())
                {
                    say!("{}", explanation::describe_signers(&signers));
                }
            }
            Ok(_) if self.trusted.keys.is_empty() => {
                self.counts.unchecked += 1;
                self.tally.add_unproved_hand(file.hand, false);
                say!("UNCHECKED: {}: {NEEDS_KEY}", display_path(path));
            }
            Ok(checked) => self.add_verified_hand(path, checked),
        }
    }

    fn add_verified_hand(&mut self, path: &'a Path, checked: CheckedHand) {
        if let Err(contradiction) = self.joined.add_hand(path, &checked) {
            self.tally.add_unproved_hand(checked.id, true);
            self.report_contradiction(path, &contradiction);
            return say!("{}", explanation::describe_signers(&checked.logged.signers));
        }
        self.counts.proved += 1;
        self.numbers.add(checked.start.table, checked.hand.opening().number);
        self.tally.add_proved_hand(&checked, self.trusted.receipts.unwrap_or(Receipts::NONE));
        self.has_pledge |= checked.hand.pledges().next().is_some();
        for warning in &checked.warnings {
            *self.counts.warnings.entry(warning.name()).or_default() += 1;
        }
        let lines = explanation::describe_hand(&checked, self.trusted, self.lists_actions);
        say!("PROVED: {}\n{}", display_path(path), lines.join("\n"));
        self.deals.insert(checked.id, (checked.deal, checked.logged.signers));
    }

    fn report_contradiction(&mut self, path: &Path, Contradiction { others, failure }: &Contradiction<&Path>) {
        self.counts.refused += 1;
        let others = others.iter().map(|other| display_path(other)).collect::<Vec<_>>().join(", ");
        say!("{}: {}: it cannot be true together with {others}: {failure}", failure.name(), display_path(path));
        if matches!(failure, Failure::TwoVersions(_)) {
            say!("{RESTORE_HINT}");
        }
    }

    fn verify_proof(&mut self, path: &'a Path, mut file: ProofFile) {
        // Prefer the deck root from the hand's evidence, and then the user's, to the one that the file claims.
        let signed_deal = self.deals.get(&HandId(file.hand.0));
        let trusted_root = signed_deal.map(|(deal, _)| deal.root).or(self.trusted.root);
        file.root = trusted_root.unwrap_or(file.root);
        if let Err(error) = file.verify() {
            return self.report_failed_check(path, error.name(), &error);
        }

        let mut lines = explanation::describe_proof(&file);
        if let Some((deal, signers)) = signed_deal {
            match describe_seats(&file, deal) {
                Ok(seats) => lines.extend(seats),
                Err(failure) => return self.report_failed_check(path, failure.name(), &failure),
            }
            lines.push(explanation::describe_signers(signers));
        } else {
            lines.extend(explanation::unchecked_seat_warning(&file));
        }

        if trusted_root.is_none() {
            self.counts.unsigned += 1;
            return say!("UNCHECKED: {}: {}", display_path(path), explanation::NEEDS_ROOT);
        }
        if let Err(contradiction) = self.joined.add_proof(path, &file) {
            return self.report_contradiction(path, &contradiction);
        }

        self.counts.proved += 1;
        say!("PROVED: {}\n{}", display_path(path), lines.join("\n"));
    }
}

/// Returns one line per card in a proof file, saying which seat should have received that card. Returns no lines for a
/// proof of the whole deck.
fn describe_seats(file: &ProofFile, deal: &Deal) -> Result<Vec<String>, Failure> {
    let cards = if matches!(file.proof, Proof::Deck(_)) { Vec::new() } else { file.cards() };
    let mut lines = Vec::new();
    for (position, card) in cards {
        lines.push(match deal.recipient_seat(position)? {
            Some(seat) => format!("By the evidence of the hand, {card} was due to seat {seat}."),
            None => format!("By the evidence of the hand, {card} was the common card."),
        });
    }
    Ok(lines)
}

#[derive(Default)]
pub(super) struct Counts {
    pub proved: usize,
    pub refused: usize,
    /// The number of evidence files that are unchecked because no verifier key was given.
    pub unchecked: usize,
    /// The number of proof files that are unchecked because no trusted deck root is known for them. A verifier key does
    /// not help, because proof files are not signed.
    pub unsigned: usize,
    pub unreadable: usize,
    /// The number of warnings of each kind, keyed by the warning's name.
    pub warnings: BTreeMap<&'static str, usize>,
}

impl Counts {
    pub fn format_summary(&self, skipped: usize) -> String {
        let Counts { proved, refused, unchecked, unsigned, unreadable, .. } = *self;
        let warnings: Vec<String> = self.warnings.iter().map(|(name, count)| format!("{count} {name}")).collect();
        let if_any = |count: usize, text: String| if count == 0 { String::new() } else { text };
        format!(
            "Summary: {proved} proved, {refused} false, {unreadable} unreadable{}{}{}{}.",
            if_any(unchecked, format!(", {unchecked} unchecked for lack of --verifier-key")),
            if_any(unsigned, format!(", {unsigned} unchecked for lack of a root")),
            if_any(skipped, format!(", {skipped} skipped as not JSON")),
            if_any(warnings.len(), format!("; warnings: {}", warnings.join(", "))),
        )
    }

    pub const fn exit_code(&self) -> u8 {
        match (self.refused, self.unreadable + self.unchecked + self.unsigned) {
            (0, 0) => CLEAN,
            (0, _) => UNUSABLE,
            _ => FINDING,
        }
    }
}

// Names the hand numbers that the evidence of a folder skips. A gap is no failure, because a player's own folder has
// only the hands that she was dealt into.

const MAX_LISTED_GAPS: usize = 20;

const NOT_COMPLETE: &str = "\
A folder cannot prove that it is complete: it may lack a table's first or last hands, or whole tables.";

/// The numbers of the proved hands of each table.
#[derive(Default)]
pub(super) struct HandNumbers(BTreeMap<TableId, BTreeSet<u64>>);

impl HandNumbers {
    pub fn add(&mut self, table: TableId, number: u64) {
        self.0.entry(table).or_default().insert(number);
    }

    /// Returns a line for each table with gaps, and one about the hands that leave no gap. Empty without any hand.
    fn describe_gaps(&self) -> Vec<String> {
        let tables = self.0.iter().filter_map(|(table, numbers)| describe_table(*table, numbers));
        tables.chain((!self.0.is_empty()).then(|| NOT_COMPLETE.to_owned())).collect()
    }
}

fn describe_table(table: TableId, numbers: &BTreeSet<u64>) -> Option<String> {
    let (first, last) = (numbers.first()?, numbers.last()?);
    let between = numbers.iter().zip(numbers.iter().skip(1)).map(|(before, after)| (before + 1, after - 1));
    let mut gaps = between.filter(|(from, to)| from <= to);

    let format_gap = |(from, to): (u64, u64)| if from == to { from.to_string() } else { format!("{from} to {to}") };
    let listed: Vec<_> = gaps.by_ref().take(MAX_LISTED_GAPS).map(format_gap).collect();
    let rest = match gaps.map(|(from, to)| to - from + 1).sum() {
        0_u64 => String::new(),
        count => format!(", and {count} more"),
    };
    (!listed.is_empty())
        .then(|| format!("Table {table}, hands {first} to {last}: no proof of {}{rest}.", listed.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gaps_are_listed_as_ranges_up_to_a_limit() {
        let cases: [(Vec<u64>, Option<&str>); 4] = [
            (vec![7], None),
            (vec![4, 5, 6], None),
            (vec![1, 2, 4, 5, 9], Some("hands 1 to 9: no proof of 3, 6 to 8.")),
            ((0..23).map(|step| 1 + 3 * step).collect(), Some("56 to 57, 59 to 60, and 4 more.")),
        ];
        for (numbers, end) in cases {
            let line = describe_table(TableId([1; 16]), &numbers.into_iter().collect());

            assert_eq!(line.is_some(), end.is_some(), "{line:?}");
            assert!(line.as_deref().unwrap_or_default().ends_with(end.unwrap_or_default()), "{line:?}");
        }
    }
}

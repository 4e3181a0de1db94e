//! Describes what an audit did and did not check. The command line, the API and the console share this wording.

use crate::pb;

/// Descriptions of the stored data that no record determines.
const NEVER_CHECKED: [&str; 2] = [
    "the order of different tables in exports and in the queue of the log, and differences in time of up to 5 s",
    "the positions of webhooks, the lists of old keys and of migrations, and the signature of the stored checkpoint \
     unless the check has a key of the log",
];

const REPORTS: &str = "the reports of rake, results, sessions, pairs, losses, books, balances and opened decks";

/// Lists what the audit checked in addition to the records.
pub fn describe_completed_checks(coverage: &pb::ReconcileCoverage) -> Vec<String> {
    let leaves = pluralise(coverage.leaf_count, "leaf");
    let covered = coverage.covered_leaf_count;
    let checkpoints = pluralise(coverage.checkpoint_count, "checkpoint");
    let forks = pluralise(coverage.fork_checkpoint_count, "checkpoint");
    let in_reports = coverage.report_leaf_count.unwrap_or(0);
    applicable_lines([
        (coverage.log_hashed, format!("the log, which has {leaves}")),
        (coverage.checkpoint_count > 0, format!("{checkpoints} from outside, confirming {covered} of {leaves}")),
        (coverage.fork_checkpoint_count > 0, format!("{forks} from fork alarms, only for contradictions")),
        (coverage.opened_deck_count > 0, pluralise(coverage.opened_deck_count, "deck")),
        (in_reports > 0, format!("{REPORTS}, which count {}", pluralise(in_reports, "leaf"))),
    ])
}

/// The inputs and options that an audit ran with.
#[derive(Clone, Copy)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent options")]
pub struct AuditInputs {
    pub is_one_table: bool,
    pub checkpoints: usize,
    pub has_keys: bool,
    /// Whether the audit compares the staff records, stored times and books with a state file.
    pub has_state: bool,
    /// Whether there are findings that `finding_count` leaves out, because they were acknowledged.
    pub has_acknowledged: bool,
    /// Whether the audit runs from the command line. If so, its output may mention the options of `reconcile`.
    pub is_command: bool,
}

impl AuditInputs {
    /// Lists what an audit with these inputs did not check.
    pub fn describe_skipped_checks(self, summary: &pb::ReconcileSummary) -> Vec<String> {
        let others = self.skipped_extra_checks(summary);
        self.skipped_main_checks(summary).into_iter().chain(others).chain(NEVER_CHECKED.map(str::to_owned)).collect()
    }

    /// Lists the checks of seeds, reports, answers and staff records that the audit skipped.
    fn skipped_extra_checks(self, summary: &pb::ReconcileSummary) -> Vec<String> {
        let coverage = summary.coverage.unwrap_or_default();
        let seeds = match coverage.seed_window {
            0 => "repeated seeds: that needs the keys of the decks".to_owned(),
            window => format!("repeated seeds in open hands, or more than {window} hands apart"),
        };
        let uncounted = coverage.report_leaf_count.map_or(0, |counted| coverage.leaf_count - counted);
        let advice = "before you pay by them, run a full check of all tables, or `razz-dealer report rebuild`";
        let answers = "the dealer's answers: all are compared only in a full check of all tables that has no finding";
        let skips_answers = summary.finding_count > 0 || self.has_acknowledged || coverage.report_leaf_count.is_none();
        let missing_answers = "the dealer's answers about books and balances: the reports could not give all of them \
                               when the check began, as during a rebuild";
        let staff = "changes to the staff records of suspensions, revocations and pauses: that needs a state file";
        let books = "changes to stored times, and new entries in the books of past days: that needs a state file";

        applicable_lines([
            (true, seeds),
            (coverage.report_leaf_count.is_none(), format!("{REPORTS}: {advice}")),
            (
                uncounted > 0,
                format!(
                    "the reports for the last {}, which no dealer had counted when the check began",
                    pluralise(uncounted, "leaf")
                ),
            ),
            (skips_answers, answers.to_owned()),
            (coverage.report_answers_missing && !skips_answers, missing_answers.to_owned()),
            (!self.has_state, staff.to_owned()),
            (!self.has_state, books.to_owned()),
        ])
    }

    fn skipped_main_checks(self, summary: &pb::ReconcileSummary) -> Vec<String> {
        let AuditInputs { is_one_table, checkpoints, is_command, .. } = self;
        // Each pair is a condition, and the line to report if it holds.
        let other_tables = (is_one_table, "other tables, the wallets, and the sum of all chips".to_owned());
        let coverage = summary.coverage.unwrap_or_default();

        let uncovered_leaves = coverage.leaf_count - coverage.covered_leaf_count;
        let given_checkpoints = i64::try_from(checkpoints).unwrap_or(i64::MAX);
        let unused_checkpoints = given_checkpoints - coverage.checkpoint_count;
        let unopened_decks = summary.hand_count - coverage.opened_deck_count;
        let checkpoint_option = if is_command { "--checkpoint" } else { "checkpoint" };
        let rewrite = "a rewrite of the records together with the log";

        applicable_lines([
            other_tables,
            (!coverage.log_hashed, "the hashes of the log".to_owned()),
            (checkpoints == 0, format!("{rewrite}: no {checkpoint_option} from outside was given")),
            (
                checkpoints > 0 && uncovered_leaves > 0,
                format!("{} that no checkpoint confirms", pluralise(uncovered_leaves, "leaf")),
            ),
            (unused_checkpoints > 0, format!("{unused_checkpoints} of {}", pluralise(given_checkpoints, "checkpoint"))),
            (
                coverage.queued_leaf_count > 0,
                format!(
                    "{} against a checkpoint: still in the queue of the log",
                    pluralise(coverage.queued_leaf_count, "leaf")
                ),
            ),
            (
                coverage.open_hand_count > 0,
                format!(
                    "{} against the log: only ended hands are in it",
                    pluralise(coverage.open_hand_count, "open hand")
                ),
            ),
            (unopened_decks > 0, format!("{}: {}", pluralise(unopened_decks, "deck"), self.why_decks_are_unopened())),
        ])
    }

    fn why_decks_are_unopened(self) -> &'static str {
        if self.has_keys {
            "sealed with a key that was not given"
        } else if self.is_command {
            "no --key-file was given"
        } else {
            "that check was not asked for"
        }
    }
}

/// Returns the lines whose condition is true.
pub fn applicable_lines<const N: usize>(lines: [(bool, String); N]) -> Vec<String> {
    lines.into_iter().filter_map(|(applies, line)| applies.then_some(line)).collect()
}

/// Formats a number followed by a singular or plural noun, such as "1 leaf" or "2 leaves".
pub fn pluralise(number: i64, name: &str) -> String {
    match (number, name) {
        (1, _) => format!("1 {name}"),
        (_, "leaf") => format!("{number} leaves"),
        _ => format!("{number} {name}s"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn one_line_says_that_the_answers_were_not_compared() {
        let inputs = AuditInputs {
            is_one_table: false,
            checkpoints: 0,
            has_keys: false,
            has_state: false,
            has_acknowledged: false,
            is_command: true,
        };
        for (report_answers_missing, finding_count, lines) in [(false, 0, 0), (true, 0, 1), (false, 1, 1), (true, 1, 1)]
        {
            let coverage =
                pb::ReconcileCoverage { report_answers_missing, report_leaf_count: Some(0), ..Default::default() };
            let summary = pb::ReconcileSummary { finding_count, coverage: Some(coverage), ..Default::default() };

            let skipped = inputs.describe_skipped_checks(&summary);

            assert_eq!(skipped.iter().filter(|line| line.starts_with("the dealer's answers")).count(), lines);
        }
    }
}

//! Prints the result of a check, and chooses its exit code. The result uses the API's message types, so that checking a
//! database and checking through a service produce the same output.

use std::collections::BTreeMap;

use serde_json::json;
use sha2::{Digest, Sha256};
use tracing::Level;

use super::ReconcileArgs;
use super::checkpoints::Checkpoints;
use crate::audit::state::{
    Acknowledged, EarlierRuns, MAX_FINDINGS, ReportedWarnings, is_about_lost_decks, is_about_unchecked_decks,
};
use crate::audit::{Extent, Report, SEED_DAYS, is_about_schema};
use crate::cli::exit::{CLEAN, FINDING};
use crate::cli::output::{format_error_chain, warn, warn_if_capped};
use crate::client::RoomCurrencies;
use crate::grpc::audit_coverage::{AuditInputs, applicable_lines, describe_completed_checks, pluralise};
use crate::history::rfc3339;
use crate::pb::{WarningCode, WarningCount};
use crate::store::Store;
use crate::telemetry::mark_for_stdout;
use crate::text::{escape_for_terminal, escape_json};
use crate::{audit, grpc, pb};

const OLDER_FILE: &str = "the state file is from an older version, and protects them only after its next full check";

const UNOPENED_DECKS_ADVICE: &str = "some decks do not open with these keys. `razz-dealer keys list` shows which keys \
    they need. If a key is lost for good, acknowledge the finding with --state, or add --require-all-decks=false";

/// The findings, warnings and totals of one run of `reconcile`.
#[derive(Default)]
pub(super) struct CheckOutcome {
    pub findings: Vec<pb::Finding>,
    pub warnings: Vec<String>,
    /// The `pb::WarningCode` of each entry of `warnings`.
    pub warning_codes: Vec<i32>,
    /// The number of warnings for each code.
    pub warning_counts: Vec<pb::WarningCount>,
    /// Empty without `--fail-on-warnings`.
    pub serious_warnings: SeriousWarnings,
    pub summary: pb::ReconcileSummary,
    pub records: u64,
    pub has_opened_deck: bool,
    /// The total chips in the default currency. `summary` has this total too, but only as a 64-bit number.
    pub chips: i128,
    /// The total chips in each currency other than the default.
    pub currencies: BTreeMap<String, i128>,
    /// Which currencies are cash. Without it, the summary lists all of them.
    pub room: Option<RoomCurrencies>,
    /// The results of earlier runs. Set only with `--state`.
    pub earlier: Option<EarlierRuns>,
    /// The acknowledged findings. They are not included in `findings`, and do not fail the run.
    pub acknowledged: Vec<Acknowledged>,
    /// The IDs for `--acknowledge`, keyed by the text of the finding.
    pub ids: BTreeMap<String, String>,
}

impl EarlierRuns {
    fn describe_performed_checks(&self, coverage: pb::ReconcileCoverage) -> Vec<String> {
        let grew =
            format!("that the log only grew, from {} to {}", self.leaves, pluralise(coverage.leaf_count, "leaf"));
        let log_hashed = coverage.log_hashed && self.extent == Extent::Full;
        let others = describe_completed_checks(&pb::ReconcileCoverage { log_hashed, ..coverage });
        let staff = format!("{} against the state file", format_staff_record_count(self.staff_records));
        let own = applicable_lines([(self.has_only_grown && !self.is_first, grew), (self.staff_records > 0, staff)]);
        let books = self.closed_before.map(|until| format!("new entries in the books before {}", rfc3339(until)));
        [own, Vec::from_iter(books), others].concat()
    }

    fn describe_skipped_checks(&self, has_keys: bool) -> Vec<String> {
        let counts = [(self.hands, "hand"), (self.leaves, "leaf"), (self.unopened_decks, "deck")];
        let [hands, leaves, decks] =
            counts.map(|(number, name)| pluralise(number.try_into().unwrap_or(i64::MAX), name));
        let is_incremental = self.extent == Extent::New;
        let at = &self.last_full_check;

        applicable_lines([
            (self.is_first, "that the log only grew: there was no state file, so this is the first check".to_owned()),
            (is_incremental, format!("{hands} and {leaves} from before, and stray rows: last full check at {at}")),
            (
                is_incremental && self.unopened_decks > 0,
                format!("{decks} from before, which were last checked without a key"),
            ),
            (self.lacks_pins, format!("changes to old stored times and to the order of hands: {OLDER_FILE}")),
            (
                self.leaves > 0 && self.closed_before.is_none(),
                "new entries in the books of past times: no earlier check has closed any".to_owned(),
            ),
            (is_incremental && has_keys, format!("seeds from more than {SEED_DAYS} days before the first new hand")),
            (
                self.new_staff_records > 0,
                format!("{} that no earlier check has seen", format_staff_record_count(self.new_staff_records)),
            ),
            (is_incremental && self.has_dropped_findings, format!("earlier findings after the first {MAX_FINDINGS}")),
        ])
    }

    fn to_json(&self) -> serde_json::Value {
        let skipped = |count: u64| if self.extent == Extent::New { count } else { 0 };
        json!({
            "full": self.extent == Extent::Full,
            "first": self.is_first,
            "last_full_check": self.last_full_check,
            "closed_until": self.closed_until.map(rfc3339),
            "hands_not_checked": skipped(self.hands),
            "leaves_not_checked": skipped(self.leaves),
            "earlier_findings": self.findings,
        })
    }
}

fn format_staff_record_count(number: usize) -> String {
    pluralise(number.try_into().unwrap_or(i64::MAX), "staff record")
}

fn finding_json(finding: &pb::Finding, ids: &BTreeMap<String, String>) -> serde_json::Value {
    let id = |id: &str| (!id.is_empty()).then(|| id.to_owned());
    let mut object = json!({
        "type": finding.r#type().as_str_name().trim_start_matches("FINDING_TYPE_").to_lowercase(),
        "text": finding.text,
        "table": id(&finding.table_id),
        "hand": id(&finding.hand_id),
        "hand_number": (finding.hand_number != 0).then_some(finding.hand_number),
        "player": id(&finding.player_id),
        "seq": (finding.seq != 0).then_some(finding.seq),
    });

    if let Some(id) = ids.get(&finding.text) {
        object["id"] = json!(id);
    }
    if !finding.currency.is_empty() {
        object["currency"] = json!(finding.currency);
    }
    object
}

impl CheckOutcome {
    pub fn from_report(report: &Report) -> CheckOutcome {
        let findings = grpc::audit_findings(report);
        let summary = grpc::audit_summary(report);
        let (warnings, warning_codes) = grpc::audit_warnings(&report.warnings);
        CheckOutcome {
            findings,
            warnings,
            warning_codes,
            warning_counts: grpc::audit_warning_counts(report),
            summary,
            records: report.records.progress.records,
            has_opened_deck: report.has_intact_deck,
            chips: report.records.chips,
            currencies: report.currencies.clone(),
            ..CheckOutcome::default()
        }
    }

    pub fn select_serious_warnings(&mut self, args: &ReconcileArgs, reported: &ReportedWarnings) {
        if args.fail_on_warnings {
            let listed = self.warning_codes.iter().zip(&self.warnings);
            self.serious_warnings = SeriousWarnings::select(listed, &self.warning_counts, reported);
        }
    }

    /// Fails if decks were tried and the keys opened none. Findings take precedence, except for those that wrong keys
    /// cause.
    pub fn ensure_keys_fit(&self, has_keys: bool) -> anyhow::Result<()> {
        let lacks_key = self.summary.coverage.is_some_and(|it| it.opened_deck_count < self.summary.hand_count);
        if has_keys && lacks_key && !self.has_opened_deck && self.findings.iter().all(is_about_lost_decks) {
            anyhow::bail!(
                "the deck keys opened none of the decks that this check tried. `razz-dealer keys list` shows which \
                 keys the decks need. If nobody has those keys, treat the decks as destroyed"
            );
        }
        Ok(())
    }

    /// Adds a finding if a service left decks unopened.
    pub fn report_unopened_decks(&mut self, summary: &mut pb::ReconcileSummary) {
        let unopened = summary.coverage.map_or(0, |coverage| summary.hand_count - coverage.opened_deck_count);
        if unopened > 0 {
            let text = format!(
                "database: {} could not be checked: the service lacks a key, or decks were overwritten. Check with \
                 --database to locate them",
                pluralise(unopened, "deck")
            );
            self.findings.push(pb::Finding { r#type: pb::FindingType::Deck.into(), text, ..pb::Finding::default() });
            summary.finding_count += 1;
            warn(UNOPENED_DECKS_ADVICE);
        }
    }

    pub fn print_findings(&self, as_json: bool) {
        for finding in &self.findings {
            let line = if as_json {
                escape_json(&finding_json(finding, &self.ids).to_string()).into_owned()
            } else {
                self.format_finding(finding)
            };
            say!("{}", mark_for_stdout(Level::ERROR, &line));
        }

        if self.findings.iter().any(is_about_unchecked_decks) {
            warn(UNOPENED_DECKS_ADVICE);
        }
    }

    fn format_finding(&self, finding: &pb::Finding) -> String {
        let id = self.ids.get(&finding.text).map_or_default(|id| format!(" [id {id}]"));
        format!("{}{id}", escape_for_terminal(&finding.text))
    }

    /// Prints the summary, and returns the exit code. `checkpoints` and `has_keys` describe the inputs of the check.
    pub fn print_summary(&self, args: &ReconcileArgs, checkpoints: &Checkpoints, has_keys: bool) -> u8 {
        let is_one_table = args.table.is_some();
        let inputs = AuditInputs {
            is_one_table,
            checkpoints: checkpoints.verified.len(),
            has_keys,
            has_state: self.earlier.is_some(),
            has_acknowledged: !self.acknowledged.is_empty(),
            is_command: true,
        };
        let not_rechecked = self.earlier.as_ref().map_or_default(|earlier| earlier.describe_skipped_checks(has_keys));
        let forks = checkpoints.count_uncompared_forks(&self.summary);
        let forks = applicable_lines([(forks > 0, format!("{} from fork alarms", pluralise(forks, "checkpoint")))]);
        // A policy or a trigger can depend on other data, so its effect can change although its definition does not.
        let is_schema_accepted = self.acknowledged.iter().any(|it| is_about_schema(&it.finding.text));
        let schema = "what the acknowledged changes of the schema let the house hide or alter";
        let schema = applicable_lines([(is_schema_accepted, schema.to_owned())]);
        let not_checked =
            [not_rechecked, inputs.describe_skipped_checks(&self.summary), schema, forks, checkpoints.skipped.clone()]
                .concat();

        // Text has the exact totals of a database. JSON and a service have only 64 bits.
        let limit = i128::from(i64::MAX);
        let mut totals = self.currencies.values().chain([&self.chips]);
        warn_if_capped(totals.any(|chips| *chips == limit || args.json && *chips > limit));
        if args.json {
            say!("{}", escape_json(&self.summary_json(&not_checked).to_string()));
        } else {
            self.print_summary_text(&not_checked);
        }

        if self.findings.is_empty() { CLEAN } else { FINDING }
    }

    fn print_summary_text(&self, not_checked: &[String]) {
        for Acknowledged { finding, time, reason } in &self.acknowledged {
            say!("acknowledged: {} (at {time}: {})", self.format_finding(finding), escape_for_terminal(reason));
        }
        if !self.acknowledged.is_empty() {
            say!("acknowledged findings: {}", self.acknowledged.len());
        }

        for line in &self.warnings {
            say!("{}", mark_for_stdout(Level::WARN, &format!("warning: {}", escape_for_terminal(line))));
        }
        let coverage = self.summary.coverage.unwrap_or_default();
        if coverage.warning_count > 0 {
            say!("warnings: {}, of which {} are listed", coverage.warning_count, self.warnings.len());
        }

        let checked = match &self.earlier {
            Some(earlier) => earlier.describe_performed_checks(coverage),
            None => describe_completed_checks(&coverage),
        };
        for line in checked {
            say!("checked: {line}");
        }
        for line in not_checked {
            say!("not checked: {line}");
        }
        if let Some(scripted @ 1..) = coverage.scripted_hand_count {
            say!("not random: {} with a scripted deck", pluralise(scripted, "hand"));
        }
        let chips = self.print_currencies();

        // Scripts parse the totals line, and expect it to be the last line of output.
        let pb::ReconcileSummary { table_count, hand_count, wallet_count, finding_count, .. } = self.summary;
        let records = i64::try_from(self.records).unwrap_or(i64::MAX);
        let counts = [(table_count, "table"), (hand_count, "hand"), (wallet_count, "wallet"), (records, "record")];
        let counts = counts.map(|(number, name)| pluralise(number, name)).join(", ");
        say!("{counts}, {chips} chips: {}", pluralise(finding_count, "finding"));
    }

    /// Whether the summary is better if `room` is set.
    pub fn needs_currencies(&self, args: &ReconcileArgs) -> bool {
        !args.json && args.table.is_none() && !self.currencies.is_empty()
    }

    /// Prints the chips in the named currencies, and returns those that the last line counts.
    fn print_currencies(&self) -> i128 {
        let implied = self.room.as_ref().and_then(RoomCurrencies::implied).filter(|_| self.chips == 0);
        let counted = implied.and_then(|name| self.currencies.get_key_value(name));
        if counted.is_none() && self.chips == 0 && !self.currencies.is_empty() {
            say!("the last line counts only the default currency, so it leaves out these chips:");
        }

        // A currency that does not balance is named in its finding.
        let is_cash = |name: &str| self.room.as_ref().is_none_or(|room| room.is_cash(name));
        let (cash, tournaments): (Vec<_>, Vec<_>) = self.currencies.iter().partition(|(name, _)| is_cash(name));
        for (currency, chips) in cash {
            say!("currency {}: {chips} chips", escape_for_terminal(currency));
        }
        if !tournaments.is_empty() {
            say!("currencies of tournaments: {}, whose chips --json lists", tournaments.len());
        }

        let Some((currency, chips)) = counted else { return self.chips };
        say!("the last line counts the chips in {}", escape_for_terminal(currency));
        *chips
    }

    fn summary_json(&self, not_checked: &[String]) -> serde_json::Value {
        let pb::ReconcileSummary { table_count, hand_count, wallet_count, finding_count, .. } = self.summary;
        let coverage = self.summary.coverage.unwrap_or_default();

        let codes: Vec<String> = self.warning_codes.iter().copied().map(warning_code_name).collect();
        let mut counts = BTreeMap::<String, i64>::new();
        for entry in &self.warning_counts {
            let count = counts.entry(warning_code_name(entry.code)).or_default();
            *count = count.saturating_add(entry.count);
        }

        let mut summary = json!({
            "tables": table_count,
            "hands": hand_count,
            "wallets": wallet_count,
            "records": self.records,
            "chips": self.summary.total_chips,
            "findings": finding_count,
            "leaves": coverage.leaf_count,
            "checkpoints": coverage.checkpoint_count,
            "fork_checkpoints": coverage.fork_checkpoint_count,
            "leaves_covered": coverage.covered_leaf_count,
            "leaves_not_covered": coverage.leaf_count - coverage.covered_leaf_count,
            "leaves_queued": coverage.queued_leaf_count,
            "open_hands": coverage.open_hand_count,
            "decks_opened": coverage.opened_deck_count,
            "decks_not_opened": hand_count - coverage.opened_deck_count,
            "scripted_hands": coverage.scripted_hand_count,
            "leaves_in_reports": coverage.report_leaf_count,
            "seed_window": coverage.seed_window,
            "warnings": self.warnings,
            "warning_codes": codes,
            "warning_count": coverage.warning_count,
            "warning_counts": counts,
            "not_checked": not_checked,
        });

        for (currency, chips) in &self.currencies {
            summary["currencies"][currency] = json!(i64::try_from(*chips).unwrap_or(i64::MAX));
        }

        if let Some(earlier) = &self.earlier {
            let acknowledged = self.acknowledged.iter().map(|Acknowledged { finding, time, reason }| {
                let mut object = finding_json(finding, &self.ids);
                object["acknowledged_at"] = json!(time);
                object["reason"] = json!(reason);
                object
            });
            summary["acknowledged"] = acknowledged.collect();
            summary["acknowledged_count"] = json!(self.acknowledged.len());
            summary["state"] = earlier.to_json();
        }
        summary
    }
}

/// Exit code: there are no findings, but a warning needs a person.
const SERIOUS_WARNING: u8 = 4;

/// The warnings about a record that may have harmed a player. Records never change, and each full check repeats its
/// warnings, so each is reported only once.
const ABOUT_RECORDS: [WarningCode; 5] = [
    WarningCode::PlayInSuspension,
    WarningCode::WithdrawalInSuspension,
    WarningCode::DealInStop,
    WarningCode::StaffRecordMisdated,
    WarningCode::EarlyTimeout,
];

/// The warnings about a part that was not checked. They are reported until their cause is fixed.
const ABOUT_GAPS: [WarningCode; 5] = [
    WarningCode::ReportsNotChecked,
    WarningCode::StaffRecordsNotChecked,
    WarningCode::SchemaNotChecked,
    WarningCode::TournamentClocksNotChecked,
    WarningCode::CheckpointKeyUnknown,
];

/// The warnings of one run that need a person, and have not been reported yet.
#[derive(Default)]
pub(super) struct SeriousWarnings {
    about_records: Vec<String>,
    /// The names of the codes. These come from the counts, because the list of warnings is capped.
    gaps: Vec<String>,
}

impl SeriousWarnings {
    /// Selects from the listed warnings, each with its code, and from the counts of all warnings.
    pub fn select<'a>(
        listed: impl Iterator<Item = (&'a i32, &'a String)>,
        counts: &[WarningCount],
        reported: &ReportedWarnings,
    ) -> SeriousWarnings {
        let is_among = |codes: &[WarningCode], code: i32| codes.iter().any(|known| i32::from(*known) == code);
        let new = listed.filter(|(code, text)| is_among(&ABOUT_RECORDS, **code) && !reported.contains(&hash(text)));
        let gaps = counts.iter().filter(|entry| entry.count > 0 && is_among(&ABOUT_GAPS, entry.code));

        SeriousWarnings {
            about_records: new.map(|(_, text)| text.clone()).collect(),
            gaps: gaps.map(|entry| warning_code_name(entry.code)).collect(),
        }
    }

    pub fn mark_reported(&self, reported: &mut ReportedWarnings) {
        reported.extend(self.about_records.iter().map(|text| hash(text)));
    }

    /// Prints the warnings, and returns the exit code of a run that would otherwise end with `code`.
    pub fn report(&self, code: u8) -> u8 {
        for line in self.about_records.iter().chain(&self.gaps) {
            warn(&format!("investigate this warning: {line}"));
        }

        let has_any = !self.about_records.is_empty() || !self.gaps.is_empty();
        if has_any && code == CLEAN { SERIOUS_WARNING } else { code }
    }
}

fn hash(text: &str) -> String {
    hex::encode(&Sha256::digest(text)[..16])
}

/// Returns the name of a warning's code in JSON. A newer service can send a code that this program does not know.
fn warning_code_name(code: i32) -> String {
    let name = WarningCode::try_from(code).map_or("UNKNOWN", |code| code.as_str_name());
    name.trim_start_matches("WARNING_CODE_").to_lowercase()
}

// Ends a check that an altered schema has stopped.
//
// A dropped column or a duplicated row makes a query fail, and the error looks like an outage or a wrong setup. The
// command must exit with findings instead, so that a scheduled job does not merely retry.

/// Adds the findings about the schema to a check that failed before its audit began.
pub(super) async fn add_schema_findings(store: &dyn Store, outcome: &mut CheckOutcome) {
    if outcome.findings.is_empty() && outcome.earlier.is_none() {
        outcome.findings = CheckOutcome::from_report(&audit::check_only_schema(store).await).findings;
    }
}

/// Returns the exit code for findings if the audit did not finish and the schema has any. Otherwise returns `error`.
pub(super) fn explain_failure(error: anyhow::Error, outcome: &CheckOutcome) -> anyhow::Result<u8> {
    // `earlier` is set once an audit has finished. A later error is about the options or the state file.
    let has_finished = outcome.earlier.is_some();
    if has_finished || !outcome.findings.iter().any(|finding| audit::is_about_schema(&finding.text)) {
        return Err(error);
    }
    warn(&format!(
        "the check could not finish, and the schema has findings. Repair the schema, and run the check again. The \
         error was: {}",
        format_error_chain(&error)
    ));
    Ok(FINDING)
}

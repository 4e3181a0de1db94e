//! Prints the result of a check. It works on the messages of the API, so a database and a service give the same output.

use std::collections::BTreeMap;

use serde_json::json;

use super::ReconcileArgs;
use super::checkpoints::Checkpoints;
use crate::audit::Report;
use crate::cli::exit::{CLEAN, FINDING};
use crate::grpc::audit_words::{AuditInputs, checked, count};
use crate::text::{for_json, for_terminal};
use crate::{grpc, pb};

/// The result of a check.
pub(super) struct Outcome {
    pub findings: Vec<pb::Finding>,
    pub warnings: Vec<String>,
    pub summary: pb::ReconcileSummary,
    pub records: u64,
    /// The message has only 64 bits for them.
    pub chips: i128,
    /// The chips of each currency but the default one.
    pub currencies: BTreeMap<String, i128>,
}

pub(super) fn print_findings(findings: &[pb::Finding], as_json: bool) {
    for finding in findings {
        if as_json {
            say!("{}", for_json(&finding_json(finding).to_string()));
        } else {
            say!("{}", for_terminal(&finding.text));
        }
    }
}

fn finding_json(finding: &pb::Finding) -> serde_json::Value {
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
    if !finding.currency.is_empty() {
        object["currency"] = json!(finding.currency);
    }
    object
}

impl Outcome {
    pub fn of(report: &Report) -> Outcome {
        let (findings, summary) = (grpc::audit_findings(report), grpc::audit_summary(report));
        Outcome {
            findings,
            warnings: report.warnings.clone(),
            summary,
            records: report.records.progress.records,
            chips: report.records.chips,
            currencies: report.currencies.clone(),
        }
    }

    /// Prints the summary, and returns the exit code. `checkpoints` and `has_keys` say what the check was given.
    pub fn print_summary(&self, args: &ReconcileArgs, checkpoints: &Checkpoints, has_keys: bool) -> u8 {
        let pb::ReconcileSummary { table_count, hand_count, wallet_count, finding_count, .. } = self.summary;
        let is_one_table = args.table.is_some();
        let inputs = AuditInputs { is_one_table, checkpoints: checkpoints.kept.len(), has_keys, is_command: true };
        let not_checked = [inputs.not_checked(&self.summary), checkpoints.skipped.clone()].concat();
        let coverage = self.summary.coverage.unwrap_or_default();
        if args.json {
            let mut summary = json!({
                "tables": table_count,
                "hands": hand_count,
                "wallets": wallet_count,
                "records": self.records,
                "chips": self.summary.total_chips,
                "findings": finding_count,
                "leaves": coverage.leaf_count,
                "checkpoints": coverage.checkpoint_count,
                "leaves_covered": coverage.covered_leaf_count,
                "leaves_not_covered": coverage.leaf_count - coverage.covered_leaf_count,
                "leaves_queued": coverage.queued_leaf_count,
                "open_hands": coverage.open_hand_count,
                "decks_opened": coverage.opened_deck_count,
                "decks_not_opened": hand_count - coverage.opened_deck_count,
                "scripted_hands": coverage.scripted_hand_count,
                "warnings": self.warnings,
                "warning_count": coverage.warning_count,
                "not_checked": not_checked,
            });
            for (currency, chips) in &self.currencies {
                summary["currencies"][currency] = json!(i64::try_from(*chips).unwrap_or(i64::MAX));
            }
            say!("{}", for_json(&summary.to_string()));
        } else {
            for what in &self.warnings {
                say!("warning: {}", for_terminal(what));
            }
            if coverage.warning_count > 0 {
                say!("warnings: {}, of which {} are listed", coverage.warning_count, self.warnings.len());
            }
            for what in checked(&coverage) {
                say!("checked: {what}");
            }
            for what in not_checked {
                say!("not checked: {what}");
            }
            if let Some(scripted @ 1..) = coverage.scripted_hand_count {
                say!("not random: {} with a scripted deck", count(scripted, "hand"));
            }
            for (currency, chips) in &self.currencies {
                say!("currency {}: {chips} chips", for_terminal(currency));
            }
            // Programs read this line, and expect it last.
            let records = i64::try_from(self.records).unwrap_or(i64::MAX);
            let counts = [(table_count, "table"), (hand_count, "hand"), (wallet_count, "wallet"), (records, "record")];
            let counts = counts.map(|(number, name)| count(number, name)).join(", ");
            say!("{counts}, {} chips: {}", self.chips, count(finding_count, "finding"));
        }
        if self.findings.is_empty() { CLEAN } else { FINDING }
    }
}

//! Parses a `Reconcile` request and builds its responses.

use super::fields::{BadRequest, ValidateAll, invalid_field, parse_table_id};
use crate::audit::{AuditWarning, Coverage, Finding, FindingLocation, Progress, Report, Scope, WarningKind, Witness};
use crate::evidence::{Checkpoint, Head};
use crate::pb;

/// Parses the table and the checkpoints of a `Reconcile` request. The other fields of the scope have their defaults.
pub fn parse_audit_request(request: &pb::ReconcileRequest) -> Result<Scope, BadRequest> {
    let only = if request.table_id.is_empty() { Ok(None) } else { parse_table_id(&request.table_id).map(Some) };
    let checkpoints = parse_heads("checkpoints", &request.checkpoints);
    let fork_checkpoints = parse_heads("fork_checkpoints", &request.fork_checkpoints);

    let (only, checkpoints, fork_checkpoints) = (only, checkpoints, fork_checkpoints).all()?;
    Ok(Scope { only, checkpoints, fork_checkpoints, ..Scope::default() })
}

/// Returns the size and root of each checkpoint in the request's `field`.
fn parse_heads(field: &str, notes: &[String]) -> Result<Vec<Head>, BadRequest> {
    let heads = notes.iter().enumerate().map(|(at, note)| match note.parse::<Checkpoint>() {
        Ok(checkpoint) => Ok(checkpoint.head()),
        Err(why) => Err(invalid_field(&format!("{field}[{at}]"), why.0)),
    });
    heads.collect()
}

pub fn progress_response(progress: &Progress) -> pb::ReconcileResponse {
    pb::ReconcileResponse {
        records_checked: saturating_count(progress.records),
        records_total: saturating_count(progress.records_total()),
        ..pb::ReconcileResponse::default()
    }
}

pub fn audit_summary(report: &Report) -> pb::ReconcileSummary {
    let Progress { tables, hands, wallets, .. } = report.records.progress;
    pb::ReconcileSummary {
        finding_count: saturating_count((report.records.findings.len() + report.log.len()) as u64),
        table_count: saturating_count(tables),
        hand_count: saturating_count(hands),
        wallet_count: saturating_count(wallets),
        total_chips: saturating_chips(report.records.chips),
        coverage: Some(coverage_to_proto(&report.coverage)),
    }
}

/// Returns the total chips of each currency except the default currency.
pub fn currency_totals(report: &Report) -> Vec<pb::CurrencyTotal> {
    report
        .currencies
        .iter()
        .map(|(name, sum)| pb::CurrencyTotal { currency: name.clone(), total_chips: saturating_chips(*sum) })
        .collect()
}

fn coverage_to_proto(coverage: &Coverage) -> pb::ReconcileCoverage {
    pb::ReconcileCoverage {
        leaf_count: saturating_count(coverage.leaves),
        log_hashed: coverage.is_hashed,
        checkpoint_count: saturating_count(coverage.checkpoints),
        fork_checkpoint_count: saturating_count(coverage.fork_checkpoints),
        covered_leaf_count: saturating_count(coverage.covered_leaves),
        queued_leaf_count: saturating_count(coverage.queued),
        open_hand_count: saturating_count(coverage.open_hands),
        opened_deck_count: saturating_count(coverage.opened_decks),
        warning_count: saturating_count(coverage.warnings),
        report_leaf_count: coverage.report_leaves.map(saturating_count),
        report_answers_missing: coverage.lacks_answers,
        seed_window: saturating_count(coverage.seed_window),
        scripted_hand_count: Some(saturating_count(coverage.scripted_hands)),
    }
}

impl From<WarningKind> for pb::WarningCode {
    fn from(kind: WarningKind) -> pb::WarningCode {
        match kind {
            WarningKind::RecordStoredLate => pb::WarningCode::RecordStoredLate,
            WarningKind::TransferStoredLate => pb::WarningCode::TransferStoredLate,
            WarningKind::RecordMisdated => pb::WarningCode::RecordMisdated,
            WarningKind::TransferMisdated => pb::WarningCode::TransferMisdated,
            WarningKind::RecordOutOfOrder => pb::WarningCode::RecordOutOfOrder,
            WarningKind::StaffRecordMisdated => pb::WarningCode::StaffRecordMisdated,
            WarningKind::PlayInSuspension => pb::WarningCode::PlayInSuspension,
            WarningKind::WithdrawalInSuspension => pb::WarningCode::WithdrawalInSuspension,
            WarningKind::DealInStop => pb::WarningCode::DealInStop,
            WarningKind::EarlyTimeout => pb::WarningCode::EarlyTimeout,
            WarningKind::ReportsNotChecked => pb::WarningCode::ReportsNotChecked,
            WarningKind::StaffRecordsNotChecked => pb::WarningCode::StaffRecordsNotChecked,
            WarningKind::SchemaNotChecked => pb::WarningCode::SchemaNotChecked,
            WarningKind::TournamentClocksNotChecked => pb::WarningCode::TournamentClocksNotChecked,
            WarningKind::CheckpointKeyUnknown => pb::WarningCode::CheckpointKeyUnknown,
        }
    }
}

/// Returns the texts and the codes of these warnings.
pub fn audit_warnings(warnings: &[AuditWarning]) -> (Vec<String>, Vec<i32>) {
    warnings.iter().map(|warning| (warning.text.clone(), i32::from(pb::WarningCode::from(warning.kind)))).unzip()
}

/// Returns the number of warnings for every code. The list includes zeros, so that a caller can tell that there is no
/// such warning from a dealer that does not know the code.
pub fn audit_warning_counts(report: &Report) -> Vec<pb::WarningCount> {
    let count_of = |code: pb::WarningCode| {
        let found = report.warning_counts.iter().find(|&(&kind, _)| pb::WarningCode::from(kind) == code);
        found.map_or(0, |(_, count)| saturating_count(*count))
    };
    // The codes are numbered from 1 without gaps.
    let codes = (1..=i32::MAX).map_while(|number| pb::WarningCode::try_from(number).ok());
    codes.map(|code| pb::WarningCount { code: code.into(), count: count_of(code) }).collect()
}

/// Returns the findings about the records, followed by the findings about the signed log.
pub fn audit_findings(report: &Report) -> Vec<pb::Finding> {
    let record_findings = report.records.findings.iter().map(|found| {
        let message =
            build_finding(finding_type(found), found.to_string(), found.place().unwrap_or(&FindingLocation::default()));
        match found {
            Finding::CurrencyTotal { currency, .. } => pb::Finding { currency: currency.clone(), ..message },
            _ => message,
        }
    });
    let log_findings = report.log.iter().map(|found| {
        let kind = match found.witness {
            Witness::Database => pb::FindingType::Log,
            Witness::Checkpoint => pb::FindingType::Checkpoint,
        };
        build_finding(kind, found.to_string(), &found.at)
    });
    record_findings.chain(log_findings).collect()
}

fn build_finding(kind: pb::FindingType, text: String, at: &FindingLocation) -> pb::Finding {
    pb::Finding {
        r#type: kind.into(),
        text,
        table_id: at.table.map_or_default(|table| table.to_string()),
        hand_id: at.hand.map_or_default(|(hand, _)| hand.to_string()),
        player_id: at.player.as_ref().map_or_default(|key| key.owner().to_string()),
        currency: at.player.as_ref().map_or_default(|key| key.currency().as_str().to_owned()),
        seq: at.seq.map_or(0, |seq| i32::try_from(seq.0).unwrap_or(i32::MAX)),
        hand_number: at.hand.map_or(0, |(_, number)| saturating_count(number)),
    }
}

const fn finding_type(finding: &Finding) -> pb::FindingType {
    match finding {
        Finding::Record { .. } => pb::FindingType::Record,
        Finding::Replay { .. } => pb::FindingType::Replay,
        Finding::Balance { .. } => pb::FindingType::Balance,
        Finding::Total(_) | Finding::CurrencyTotal { .. } => pb::FindingType::Total,
        Finding::Deck { .. } => pb::FindingType::Deck,
        Finding::Time { .. } => pb::FindingType::Time,
        Finding::Stray(_) => pb::FindingType::Stray,
    }
}

fn saturating_chips(sum: i128) -> i64 {
    i64::try_from(sum).unwrap_or(i64::MAX)
}

fn saturating_count(number: u64) -> i64 {
    i64::try_from(number).unwrap_or(i64::MAX)
}

//! `razz-dealer reconcile --connect`: asks a running service to check its database.

use anyhow::Context;

use super::ReconcileArgs;
use super::checkpoints::Checkpoints;
use super::outcome::{CheckOutcome, explain_failure};
use crate::audit::state::ReportedWarnings;
use crate::cli::progress::ProgressMeter;
use crate::client::{self, Address, Call, Client, RoomCurrencies};
use crate::pb;

pub(super) async fn check_via_service(
    address: &Address,
    args: &ReconcileArgs,
    checkpoints: &Checkpoints,
) -> anyhow::Result<u8> {
    let request = pb::ReconcileRequest {
        table_id: args.table.map_or_default(|table| table.to_string()),
        check_decks: args.decks.is_enabled(),
        ..checkpoints.build_request()
    };
    let check_decks = request.check_decks;
    let mut client = args.access.connect(address).await?;

    let progress_bar = ProgressMeter::new();
    let mut outcome = CheckOutcome::default();
    let read = read_until_summary(&mut client, address, request, &progress_bar, &mut outcome);
    let mut result = progress_bar.show_during(read).await;
    if args.decks.requires_all_decks()
        && let Ok(Some(summary)) = &mut result
    {
        outcome.report_unopened_decks(summary);
    }

    // Print the findings so far, even if the stream failed.
    outcome.print_findings(args.json);
    let summary = match result {
        // Without its coverage, a summary does not say what was checked.
        Ok(summary) => summary.filter(|it| it.coverage.is_some()).context("the service sent no complete summary")?,
        Err(error) => return explain_failure(error, &outcome),
    };

    let chips = summary.total_chips.into();
    let has_opened_deck = summary.coverage.is_some_and(|coverage| coverage.opened_deck_count > 0);
    let mut outcome = CheckOutcome { summary, has_opened_deck, chips, ..outcome };
    if outcome.needs_currencies(args) {
        outcome.room = RoomCurrencies::read("", |request| request.send(client.clone())).await.ok();
    }
    outcome.select_serious_warnings(args, &ReportedWarnings::new());
    let code = outcome.print_summary(args, checkpoints, check_decks);
    outcome.ensure_keys_fit(check_decks)?;

    if outcome.findings.is_empty() {
        let cause = "they do not fit into one request: use --database";
        checkpoints.ensure_check_can_pass(&outcome.summary, cause)?;
    }
    Ok(outcome.serious_warnings.report(code))
}

/// Runs the check on the service, and collects its responses in `outcome`. Returns `None` if the stream ends without a
/// summary.
async fn read_until_summary(
    client: &mut Client,
    address: &Address,
    request: pb::ReconcileRequest,
    progress_bar: &ProgressMeter,
    outcome: &mut CheckOutcome,
) -> anyhow::Result<Option<pb::ReconcileSummary>> {
    let explain = |status| client::explain_connection_loss(status, address);
    let mut responses = client.audits.reconcile(request).await.map_err(explain)?.into_inner();
    while let Some(response) = responses.message().await.map_err(explain)? {
        progress_bar.set_progress(response.records_checked.unsigned_abs(), response.records_total.unsigned_abs());
        outcome.findings.extend(response.findings);
        let totals = response.currency_totals.into_iter();
        outcome.currencies.extend(totals.map(|sum| (sum.currency, sum.total_chips.into())));
        if let Some(summary) = response.summary {
            // The last message carries the first warnings, so put them in front.
            outcome.warnings.splice(..0, response.warnings);
            outcome.warning_codes.splice(..0, response.warning_codes);
            outcome.warning_counts = response.warning_counts;
            outcome.records = response.records_checked.unsigned_abs();
            return Ok(Some(summary));
        }
        outcome.warnings.extend(response.warnings);
        outcome.warning_codes.extend(response.warning_codes);
    }
    Ok(None)
}

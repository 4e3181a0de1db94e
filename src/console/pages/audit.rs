//! The audit page, which runs `Reconcile`, shows its progress, and lists the opened decks.

use std::sync::Arc;

use futures_util::stream::unfold;
use maud::{Markup, html};
use serde_json::json;

use super::lobby::TableNames;
use crate::client::{Problem, ProblemKind};
use crate::console::html::words::{self, count};
use crate::console::html::{links, parts};
use crate::console::http::{self, Answer};
use crate::console::layout;
use crate::console::visit::Visit;
use crate::pb;

const MAX_FINDINGS: usize = 200;

pub async fn page(visit: &Visit) -> Answer {
    visit.require("Reconcile")?;
    let check = html! {
        p { "Replays every hand, and checks the records, the chips and the log against each other. Play goes on." }
        form.buttons id="run" method="post" action="/audit/reconcile" {
            button.primary { "Run the check" }
            label { input type="checkbox" name="decks"; " Also compare each deck with its commitment" }
        }
        progress id="progress" aria-label="Records checked" hidden {}
        div id="outcome" role="status" {}
        script type="module" src="/assets/audit.js" {}
    };
    let content = html! {
        h1 { "Audit" }
        (parts::panel("Reconcile", Ok(check)))
        @if visit.may("ListDeckOpenings") { (parts::panel("Opened decks", openings(visit).await)) }
    };
    Ok(layout::page(visit, "Audit", &content))
}

async fn openings(visit: &Visit) -> Answer<Markup> {
    let request =
        pb::ListDeckOpeningsRequest { page_size: 25, page_token: visit.param("opened-decks"), ..Default::default() };
    let (page, names) = (call!(visit, audits.list_deck_openings(request))?, TableNames::read(visit).await);
    let row = |opening: &pb::DeckOpening| {
        // The ID is empty if the hand is missing, so there is nothing to link to.
        let (id, number) = (&opening.hand_id, opening.hand_number);
        [
            html! { @if id.is_empty() { "Hand " (number) } @else { (links::hand(id, number)) } },
            names.link(visit, &opening.table_id),
            words::time(visit, opening.time),
            html! {
                (words::text(&opening.opened_by))
                @if !opening.caller_name.is_empty() {
                    " " small { "signed in as " (words::text(&opening.caller_name)) }
                }
            },
            html! { (words::text(&opening.reason)) @if opening.quiet { " " span.tag { "quiet" } } },
        ]
    };
    let is_whole = page.next_page_token.is_empty() && !visit.params.has("opened-decks");
    let none = if is_whole { "No deck was opened." } else { "No deck was opened in this part of the log." };
    Ok(html! {
        (parts::damaged("a record of table", &page.damaged_table_ids))
        (parts::list(["Hand", "Table", "Opened", "By", "Reason"], page.openings.iter().map(row), none))
        (links::pager(visit, "opened-decks", &page.next_page_token))
        @if !is_whole || !page.openings.is_empty() { (links::csv("opened-decks", &[])) }
    })
}

/// Runs `Reconcile`, and streams JSON lines with its progress and finally its outcome.
pub async fn reconcile(visit: &Arc<Visit>) -> Answer {
    const LINES: &str = "application/x-ndjson";
    let last = |outcome: Markup| format!("{}\n", json!({ "outcome": outcome.0 }));
    let request = pb::ReconcileRequest { check_decks: visit.params.has("decks"), ..Default::default() };
    let stream = match call!(visit, audits.reconcile(request)) {
        Err(problem) if problem.kind == ProblemKind::Failed => {
            return Ok(http::file(LINES, last(parts::problem(&problem))));
        }
        stream => stream?,
    };
    let lines = unfold(Some((Arc::clone(visit), stream, Vec::new(), Vec::new())), move |state| async move {
        let (visit, mut stream, mut findings, mut warnings) = state?;
        let message = match stream.message().await {
            Ok(message) => message?,
            Err(status) => return Some((last(parts::problem(&Problem::from(status))), None)),
        };
        findings.extend(message.findings);
        findings.truncate(MAX_FINDINGS);
        warnings.extend(message.warnings);
        if let Some(summary) = message.summary {
            return Some((last(outcome(&summary, &findings, &warnings, &message.not_checked)), None));
        }
        let progress = json!({ "checked": message.records_checked, "total": message.records_total });
        Some((format!("{progress}\n"), Some((visit, stream, findings, warnings))))
    });
    Ok(http::stream(LINES, lines))
}

fn outcome(
    summary: &pb::ReconcileSummary,
    findings: &[pb::Finding],
    warnings: &[String],
    not_checked: &[String],
) -> Markup {
    let is_clean = summary.finding_count == 0;
    let coverage = summary.coverage.unwrap_or_default();
    let scripted = coverage.scripted_hand_count.unwrap_or(0);
    html! {
        p.notice.good[is_clean].bad[!is_clean] {
            b { @if is_clean { "No findings" } @else { (count(summary.finding_count, "finding")) } ". " }
            "Checked: " (count(summary.hand_count, "hand")) ", " (count(summary.table_count, "table")) ", "
            (count(summary.wallet_count, "wallet")) " and "
            (count(coverage.opened_deck_count, "deck")) "."
            @if coverage.report_leaf_count > Some(0) { " The reports were compared with the records." }
        }
        @if scripted > 0 { p.notice.warn { "Not random: " (count(scripted, "hand")) " with a scripted deck." } }
        @for finding in findings {
            p {
                (words::sentence(&finding.text)) " "
                @if !finding.hand_id.is_empty() { a href={ "/hands/" (finding.hand_id) } { "See the hand" } }
                @else if !finding.table_id.is_empty() { a href={ "/tables/" (finding.table_id) } { "See the table" } }
            }
        }
        @if coverage.warning_count > 0 {
            p.notice.warn { (count(coverage.warning_count, "warning")) ". Listed: " (warnings.len()) "." }
            @for what in warnings { p { (words::sentence(what)) } }
        }
        p { b { "Not checked:" } }
        ul {
            @for what in not_checked { li { (words::sentence(what)) } }
            @if not_checked.is_empty() { li { "The service is too old to say what it leaves out." } }
        }
        p.muted {
            @if findings.len() == MAX_FINDINGS { "Only the first " (MAX_FINDINGS) " findings are shown. " }
            "To find what the owner of the database has rewritten, run " code { "razz-dealer reconcile" }
            " with a checkpoint that was kept outside."
        }
    }
}

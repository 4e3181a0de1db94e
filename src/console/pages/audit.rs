//! The audit page, which runs `Reconcile`, shows its progress, and lists the opened decks.

use std::sync::Arc;

use futures_util::stream::unfold;
use maud::{Html, html};
use serde_json::json;

use super::lobby::TableNames;
use crate::client::{Problem, ProblemKind};
use crate::console::context::PageContext;
use crate::console::html::format::{self, count_with_noun};
use crate::console::html::{links, widgets};
use crate::console::http::{self, PageResult};
use crate::console::layout;
use crate::engine::Micros;
use crate::evidence::Checkpoint;
use crate::lists::csv_line;
use crate::pb;
use crate::text::escape_csv;

const MAX_SHOWN_FINDINGS: usize = 200;
/// The browser keeps the file, and has only a few megabytes for that.
const MAX_SAVED_FINDINGS: usize = 5000;

pub async fn page(page: &PageContext) -> PageResult {
    page.require_permission("Reconcile")?;

    let check = html! {
        p { "Replays every hand, and checks the records, the chips and the log against each other. Play goes on." }
        form.buttons id="run" method="post" action="/audit/reconcile" {
            button.primary { "Run the check" }
            label { input type="checkbox" name="decks" checked; " Also compare each deck with its commitment" }
        }
        progress id="progress" aria-label="Records checked" hidden {}
        div id="outcome" role="status" {}
        script type="module" src="/assets/audit.js" {}
    };

    let content = html! {
        h1 { "Audit" }
        (widgets::panel("Reconcile", Ok(check)))
        @if page.may_call("ListDeckOpenings") { (widgets::panel("Opened decks", render_deck_openings(page).await)) }
    };
    Ok(layout::render_page(page, "Audit", &content))
}

async fn render_deck_openings(context: &PageContext) -> PageResult<Html> {
    let request =
        pb::ListDeckOpeningsRequest { page_size: 25, page_token: context.param("opened-decks"), ..Default::default() };
    let page = call!(context, audits.list_deck_openings(request))?;
    let names = TableNames::load(context, page.openings.iter().map(|it| it.table_id.clone()).collect()).await;

    let rows = page.openings.iter().map(|opening| {
        // The ID is empty if the hand is missing, so there is nothing to link to.
        let id = &opening.hand_id;
        let number = opening.hand_number;
        [
            html! { @if id.is_empty() { "Hand " (number) } @else { (links::hand(id, number)) } },
            names.link(context, &opening.table_id),
            format::time(context, opening.time),
            html! {
                (format::text(&opening.opened_by))
                @if !opening.caller_name.is_empty() {
                    " " small { "signed in as " (format::text(&opening.caller_name)) }
                }
            },
            html! { (format::text(&opening.reason)) @if opening.quiet { " " span.tag { "quiet" } } },
        ]
    });

    let is_complete = page.next_page_token.is_empty() && !context.params.has("opened-decks");
    let none = if is_complete { "No deck was opened." } else { "No deck was opened in this part of the log." };
    Ok(html! {
        (widgets::damage_notices("a record of table", &page.damaged_table_ids))
        (widgets::data_table(["Hand", "Table", "Opened", "By", "Reason"], rows, none))
        (links::pager(context, "opened-decks", &page.next_page_token))
        @if !is_complete || !page.openings.is_empty() { (links::csv_button("opened-decks", &[])) }
    })
}

/// Runs `Reconcile`, and streams JSON lines with its progress and finally its outcome.
pub async fn stream_reconciliation(page: &Arc<PageContext>) -> PageResult {
    const CONTENT_TYPE: &str = "application/x-ndjson";
    let outcome_line = |outcome: Html| format!("{}\n", json!({ "outcome": outcome.into_string() }));

    let request = pb::ReconcileRequest { check_decks: page.params.has("decks"), ..Default::default() };
    let stream = match call!(page, audits.reconcile(request)) {
        Err(problem) if problem.kind == ProblemKind::Failed => {
            return Ok(http::file_response(CONTENT_TYPE, outcome_line(widgets::error_notice(&problem))));
        }
        stream => stream?,
    };

    // Each step yields a line and the next state. After the outcome, the state is `None`, which ends the stream.
    let initial_state = Some((Arc::clone(page), stream, Vec::new(), Vec::new()));
    let lines = unfold(initial_state, move |state| async move {
        let (page, mut stream, mut findings, mut warnings) = state?;
        let message = match stream.message().await {
            Ok(Some(message)) => message,
            Ok(None) => return None,
            Err(status) => return Some((outcome_line(widgets::error_notice(&Problem::from(status))), None)),
        };

        findings.extend(message.findings);
        findings.truncate(MAX_SAVED_FINDINGS);
        warnings.extend(message.warnings);
        if let Some(summary) = message.summary {
            let signature = check_signature(&page).await;
            let verdict = Verdict::new(&summary, page.params.has("decks"), signature);
            let outcome = render_outcome(&page, &verdict, &summary, &findings, &warnings, &message.not_checked);
            let csv = write_csv(&verdict, &summary, &findings, &warnings, &message.not_checked);
            return Some((format!("{}\n", json!({ "outcome": outcome.into_string(), "csv": csv })), None));
        }

        let progress = json!({ "checked": message.records_checked, "total": message.records_total });
        Some((format!("{progress}\n"), Some((page, stream, findings, warnings))))
    });
    Ok(http::streaming_response(CONTENT_TYPE, lines))
}

/// Writes the verdict, and one row for each finding, each warning and each check that was skipped.
fn write_csv(
    verdict: &Verdict,
    summary: &pb::ReconcileSummary,
    findings: &[pb::Finding],
    warnings: &[String],
    not_checked: &[String],
) -> String {
    let row = |fields: [&str; 6]| csv_line(&fields.map(escape_csv));
    let note = |kind, text: &str| row([kind, text, "", "", "", ""]);

    let mut csv = row(["kind", "text", "table_id", "hand_id", "player_id", "currency"]);
    csv +=
        &note(if verdict.has_passed { "passed" } else { "failed" }, &format!("{} {}", verdict.result, verdict.scope));
    csv.extend(verdict.scripted_hands.iter().map(|text| note("not_random", text)));
    for it in findings {
        csv += &row(["finding", &it.text, &it.table_id, &it.hand_id, &it.player_id, &it.currency]);
    }
    let unlisted = summary.finding_count - i64::try_from(findings.len()).unwrap_or_default();
    if unlisted > 0 {
        csv += &note("not_listed", &count_with_noun(unlisted, "further finding"));
    }
    csv.extend(warnings.iter().map(|text| note("warning", text)));
    csv.extend(not_checked.iter().map(|text| note("not_checked", text)));
    csv
}

/// What the console's verifier keys say about the stored checkpoint. The dealer may have other keys, or none.
enum Signature {
    NoKeys,
    Valid,
    Invalid,
    Unavailable(Problem),
}

async fn check_signature(page: &PageContext) -> Signature {
    let keys = page.console.verifier_keys();
    if keys.is_empty() {
        return Signature::NoKeys;
    }

    let is_valid = |note: &str| note.parse::<Checkpoint>().is_ok_and(|note| note.verify(keys).is_ok());
    match call!(page, log.get_checkpoint(pb::GetCheckpointRequest::default())) {
        Ok(newest) if is_valid(&newest.checkpoint) => Signature::Valid,
        Ok(_) => Signature::Invalid,
        Err(problem) => Signature::Unavailable(problem),
    }
}

/// The result of a check in words, which the page and its file share.
struct Verdict {
    has_passed: bool,
    result: String,
    /// What was checked.
    scope: String,
    scripted_hands: Option<String>,
    signature: Signature,
}

impl Verdict {
    fn new(summary: &pb::ReconcileSummary, checks_decks: bool, signature: Signature) -> Verdict {
        let coverage = summary.coverage.unwrap_or_default();
        let unopened_decks = if checks_decks { summary.hand_count - coverage.opened_deck_count } else { 0 };
        let unopened = count_with_noun(unopened_decks, "deck");
        let problems = join_sentences([
            (summary.finding_count > 0, format!("{}.", count_with_noun(summary.finding_count, "finding"))),
            (unopened_decks > 0, format!("{unopened} could not be checked: destroyed, or without the key.")),
            (
                matches!(signature, Signature::Invalid),
                "None of the console's verifier keys has signed the stored checkpoint.".to_owned(),
            ),
            (matches!(signature, Signature::Unavailable(_)), "The stored checkpoint could not be checked.".to_owned()),
        ]);

        let hands = count_with_noun(summary.hand_count, "hand");
        let tables = count_with_noun(summary.table_count, "table");
        let wallets = count_with_noun(summary.wallet_count, "wallet");
        let decks = count_with_noun(coverage.opened_deck_count, "deck");
        let scope = join_sentences([
            (true, format!("Checked: {hands}, {tables}, {wallets} and {decks}.")),
            (coverage.report_leaf_count > Some(0), "The reports were compared with the records.".to_owned()),
            (matches!(signature, Signature::Valid), "The stored checkpoint has a valid signature.".to_owned()),
        ]);

        let scripted = coverage.scripted_hand_count.filter(|count| *count > 0);
        Verdict {
            has_passed: problems.is_empty(),
            result: if problems.is_empty() { "No findings.".to_owned() } else { problems },
            scope,
            scripted_hands: scripted
                .map(|count| format!("Not random: {} with a scripted deck.", count_with_noun(count, "hand"))),
            signature,
        }
    }
}

/// Joins the sentences whose condition is true.
fn join_sentences<const N: usize>(sentences: [(bool, String); N]) -> String {
    sentences.into_iter().filter_map(|(applies, text)| applies.then_some(text)).collect::<Vec<_>>().join(" ")
}

fn render_outcome(
    page: &PageContext,
    verdict: &Verdict,
    summary: &pb::ReconcileSummary,
    findings: &[pb::Finding],
    warnings: &[String],
    not_checked: &[String],
) -> Html {
    let coverage = summary.coverage.unwrap_or_default();
    html! {
        p.notice.good[verdict.has_passed].bad[!verdict.has_passed] { b { (verdict.result) " " } (verdict.scope) }
        @if let Signature::Unavailable(problem) = &verdict.signature { (widgets::error_notice(problem)) }
        @if let Some(text) = &verdict.scripted_hands { p.notice.warn { (text) } }
        @for finding in findings.iter().take(MAX_SHOWN_FINDINGS) {
            p {
                (format::render_sentence(&finding.text)) " "
                @if !finding.hand_id.is_empty() { a href={ "/hands/" (finding.hand_id) } { "See the hand" } }
                @else if !finding.table_id.is_empty() { a href={ "/tables/" (finding.table_id) } { "See the table" } }
            }
        }
        @if coverage.warning_count > 0 {
            p.notice.warn { (count_with_noun(coverage.warning_count, "warning")) ". Listed: " (warnings.len()) "." }
            @for what in warnings { p { (format::render_sentence(what)) } }
        }
        p { b { "Not checked:" } }
        ul {
            @for what in not_checked { li { (format::render_sentence(what)) } }
        }
        p.muted {
            @if findings.len() > MAX_SHOWN_FINDINGS { "Only the first " (MAX_SHOWN_FINDINGS) " findings are shown. " }
            "To find what the owner of the database has rewritten, run " code { "razz-dealer reconcile" }
            " with a checkpoint that was kept outside."
        }
        div.below {
            @let now = Some(pb::timestamp(Micros(page.console.world.now())));
            span.muted { "This check ended at " (format::time(page, now)) "." }
            p.buttons.save { a.button download={ "findings-" (page.today()) ".csv" } { "Download the findings" } }
        }
    }
}

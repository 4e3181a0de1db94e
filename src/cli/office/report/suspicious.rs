//! `report suspicious`: prints a paragraph per pair as text, or a row per suspicion as CSV or JSON.

use super::scope::{SCAN_TIMEOUT, ScopeArgs, report_layout};
use crate::cli::office::empty_result::explain_empty_result;
use crate::cli::office::options::Format;
use crate::cli::office::printer::{format_thousands, warn_if_truncated};
use crate::cli::output::advise;
use crate::lists::reports;
use crate::pb;

const CAUTION: &str = "A suspicion is a reason to look, never a proof.";
const NONE_TESTED: &str = "No pair has shared enough hands to be tested.";

pub(super) async fn run(scope: &ScopeArgs) -> anyhow::Result<u8> {
    let period = scope.period()?;
    let service = scope.service.connect_with_timeout(SCAN_TIMEOUT).await?;
    let selected = scope.select_currency(&service).await?;
    let [start_time, end_time] = period.bounds();
    let currency = selected.name.clone();
    let request = pb::ListSuspiciousPairsRequest { start_time, end_time, currency, ..Default::default() };
    let (report, mut pages) = service.list(request, scope.list.limit()).await?;

    let layout = report_layout("Suspicious pairs", &selected, &period, report.coverage)
        .with_json_field("note", CAUTION)
        .with_total("hand_count", "Hands examined", report.hand_count)
        .with_total("tested_pair_count", "Pairs tested", report.tested_pair_count);

    let format = scope.list.format();
    if format == Format::Csv {
        advise(CAUTION);
        if report.tested_pair_count == 0 {
            advise(NONE_TESTED);
        }
    }
    if format != Format::Text {
        return layout
            .print(format, reports::SUSPICIONS, pages, |pairs| {
                Ok(pairs.into_iter().flat_map(reports::suspicion_rows).collect())
            })
            .await;
    }

    let mut lines = Vec::new();
    while let Some(pairs) = pages.next().await? {
        lines.extend(pairs.iter().flat_map(describe_pair));
    }
    let conclusion = match (lines.is_empty(), report.tested_pair_count) {
        (true, 0) => NONE_TESTED,
        (true, _) => "No pair stands out. That does not prove that all are honest.",
        (false, _) => "`razz-dealer show HAND_ID` shows a hand.",
    };
    lines.extend([conclusion, CAUTION].map(str::to_owned));

    layout.print_text(lines);
    if report.hand_count == 0 {
        explain_empty_result(&service, Some(&selected), &[], None).await;
    }
    warn_if_truncated(&pages);
    Ok(layout.exit_code())
}

fn describe_pair(pair: &pb::PlayerPair) -> Vec<String> {
    let (one, other) = (&pair.player_id, &pair.other_player_id);
    let (loser, winner) = if pair.net_flow < 0 { (other, one) } else { (one, other) };
    let hands = format_thousands(pair.hand_count);
    let chips = format_thousands(pair.net_flow.saturating_abs());
    let mut lines = vec![format!("{one} and {other}: {hands} shared hands, net flow {chips} from {loser} to {winner}")];
    for suspicion in &pair.suspicions {
        lines.push(format!("  {}: {}", reports::suspicion_key_and_label(suspicion).1, suspicion.text));
        lines.extend(suspicion.hand_ids.iter().map(|id| format!("    look at {id}")));
    }
    lines.push(String::new());
    lines
}

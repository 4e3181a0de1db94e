//! `report quick-losses`: prints a paragraph per player as text, or a row per player as CSV or JSON.

use super::scope::{SCAN_TIMEOUT, ScopeArgs, report_layout};
use crate::cli::office::empty_result::explain_empty_result;
use crate::cli::office::options::Format;
use crate::cli::office::printer::{format_thousands, warn_if_truncated};
use crate::cli::output::advise;
use crate::lists::reports;
use crate::pb;

const CAUTION: &str = "A quick loss is a reason to look, never a proof. \
                       Losses in 12 hands or fewer, and those that look like normal play, are missed.";
const EARLIER_HANDS_NOTE: &str = "A loss can include hands from up to 24 hours before the period.";

pub(super) async fn run(scope: &ScopeArgs) -> anyhow::Result<u8> {
    let period = scope.period()?;
    let service = scope.service.connect_with_timeout(SCAN_TIMEOUT).await?;
    let selected = scope.select_currency(&service).await?;
    let [start_time, end_time] = period.bounds();
    let currency = selected.name.clone();
    let request = pb::ListQuickLossesRequest { start_time, end_time, currency, ..Default::default() };
    let (report, mut pages) = service.list(request, scope.list.limit()).await?;

    let layout = report_layout("Quick losses", &selected, &period, report.coverage).with_json_field("note", CAUTION);
    let layout = layout.with_total("hand_count", "Hands in the period", report.hand_count);
    let note = period.from.is_some().then_some(EARLIER_HANDS_NOTE);

    let format = scope.list.format();
    if format == Format::Csv {
        advise(CAUTION);
    }
    if format != Format::Text {
        return layout.with_note(note).print(format, reports::QUICK_LOSSES, pages, Ok).await;
    }

    let mut lines = Vec::new();
    while let Some(losses) = pages.next().await? {
        lines.extend(losses.iter().flat_map(describe_loss));
    }
    let conclusion = match (lines.is_empty(), report.hand_count) {
        (true, 0) => "No quick loss was found. There were no hands: check the period and the currency.",
        (true, _) => "No quick loss was found.",
        (false, _) => "Each loss counts only hands at similar stakes. `razz-dealer show HAND_ID` shows a hand.",
    };
    if !lines.is_empty() {
        lines.extend(note.map(str::to_owned));
    }
    lines.extend([conclusion, CAUTION].map(str::to_owned));

    layout.print_text(lines);
    if report.hand_count == 0 {
        explain_empty_result(&service, Some(&selected), &[], None).await;
    }
    warn_if_truncated(&pages);
    Ok(layout.exit_code())
}

fn describe_loss(loss: &pb::QuickLoss) -> Vec<String> {
    let pb::QuickLoss { player_id, hand_count, small_bets_lost: bets, steadiness, .. } = loss;
    let chips = format_thousands(loss.chips_lost);
    let bought = format_thousands(loss.bought_in);
    let receivers = loss.receiver_ids.join(" and ");
    let percent = 100.0 * loss.receiver_share;
    let mut lines = vec![
        format!("{player_id} bought in for {bought}, and lost {chips} ({bets:.0} small bets) in {hand_count} hands"),
        format!("  {receivers} got {percent:.0}% of it. Steadiness: {steadiness:.1}"),
    ];
    lines.extend(loss.hand_ids.iter().map(|id| format!("    look at {id}")));
    lines.push(String::new());
    lines
}

//! `report suspicious` and `report quick-losses`: a paragraph per pair or player as text, or rows as CSV or JSON.

use super::scope::{SCAN_TIMEOUT, ScopeArgs, report_layout};
use crate::cli::office::empty_result::explain_empty_result;
use crate::cli::office::options::Format;
use crate::cli::office::printer::{format_thousands, warn_if_truncated};
use crate::cli::output::advise;
use crate::lists::reports;
use crate::pb;

const SUSPICION_CAUTION: &str = "A suspicion is a reason to look, never a proof.";
const NONE_TESTED: &str = "No pair has shared enough hands to be tested.";

pub(super) async fn print_pairs(scope: &ScopeArgs) -> anyhow::Result<u8> {
    let period = scope.period()?;
    let service = scope.service.connect_with_timeout(SCAN_TIMEOUT).await?;
    let selected = scope.select_currency(&service).await?;
    let [start_time, end_time] = period.bounds();
    let currency = selected.name.clone();
    let request = pb::ListSuspiciousPairsRequest { start_time, end_time, currency, ..Default::default() };
    let (report, mut pages) = service.list(request, scope.list.limit()).await?;

    let layout = report_layout("Suspicious pairs", &selected, &period, report.coverage)
        .with_json_field("note", SUSPICION_CAUTION)
        .with_total("hand_count", "Hands examined", report.hand_count)
        .with_total("tested_pair_count", "Pairs tested", report.tested_pair_count);

    let format = scope.list.format();
    if format == Format::Csv {
        advise(SUSPICION_CAUTION);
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
    lines.extend([conclusion, SUSPICION_CAUTION].map(str::to_owned));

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

const LOSS_CAUTION: &str = "A quick loss is a reason to look, never a proof. \
                       Losses in 12 hands or fewer, and those that look like normal play, are missed.";
const EARLIER_HANDS_NOTE: &str = "A loss can include hands from up to 24 hours before the period.";

pub(super) async fn print_quick_losses(scope: &ScopeArgs) -> anyhow::Result<u8> {
    let period = scope.period()?;
    let service = scope.service.connect_with_timeout(SCAN_TIMEOUT).await?;
    let selected = scope.select_currency(&service).await?;
    let [start_time, end_time] = period.bounds();
    let currency = selected.name.clone();
    let request = pb::ListQuickLossesRequest { start_time, end_time, currency, ..Default::default() };
    let (report, mut pages) = service.list(request, scope.list.limit()).await?;

    let layout =
        report_layout("Quick losses", &selected, &period, report.coverage).with_json_field("note", LOSS_CAUTION);
    let layout = layout.with_total("hand_count", "Hands in the period", report.hand_count);
    let note = period.from.is_some().then_some(EARLIER_HANDS_NOTE);

    let format = scope.list.format();
    if format == Format::Csv {
        advise(LOSS_CAUTION);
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
    lines.extend([conclusion, LOSS_CAUTION].map(str::to_owned));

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

//! `report suspicious`. People get a paragraph for each pair. CSV and JSON have a row for each suspicion.

use super::scope::{SCAN_TIMEOUT, ScopeArgs};
use crate::cli::exit::CLEAN;
use crate::cli::office::columns::Cell::{self, Ids, Integer, Real};
use crate::cli::office::columns::{Column, detail, grouped};
use crate::cli::office::options::Format;
use crate::cli::office::printer::warn_if_cut;
use crate::cli::output::warn;
use crate::pb;

const CAUTION: &str = "A suspicion is a reason to look, never a proof.";

const COLUMNS: &[Column<(pb::PlayerPair, pb::Suspicion)>] = &[
    detail("player_id", |(pair, _)| Cell::text(&pair.player_id)),
    detail("other_player_id", |(pair, _)| Cell::text(&pair.other_player_id)),
    detail("shared_hand_count", |(pair, _)| Integer(pair.hand_count)),
    detail("net_flow", |(pair, _)| Integer(pair.net_flow)),
    detail("type", |(_, suspicion)| Cell::text(key_and_label(suspicion).0)),
    detail("value", |(_, suspicion)| Real(suspicion.value)),
    detail("usual_value", |(_, suspicion)| Real(suspicion.usual_value)),
    detail("hand_count", |(_, suspicion)| Integer(suspicion.hand_count)),
    detail("chance", |(_, suspicion)| Real(suspicion.chance)),
    detail("text", |(_, suspicion)| Cell::text(&suspicion.text)),
    detail("hand_ids", |(_, suspicion)| Ids(suspicion.hand_ids.clone())),
];

pub(super) async fn run(scope: &ScopeArgs) -> anyhow::Result<u8> {
    let (period, service) = (scope.period()?, scope.service.connect_with_timeout(SCAN_TIMEOUT).await?);
    let ([start_time, end_time], currency) = (period.bounds(), scope.currency.name().to_owned());
    let request = pb::ListSuspiciousPairsRequest { start_time, end_time, currency, ..Default::default() };
    let (report, mut pages) = service.list(request, scope.list.limit()).await?;
    let frame = scope
        .frame("Suspicious pairs", &period, report.coverage)
        .field("note", CAUTION)
        .total("hand_count", "Hands examined", report.hand_count)
        .total("tested_pair_count", "Pairs tested", report.tested_pair_count);
    let format = scope.list.format();
    if format == Format::Csv {
        warn(CAUTION);
    }
    if format != Format::Text {
        return frame.print(format, COLUMNS, pages, |pairs| Ok(pairs.into_iter().flat_map(rows).collect())).await;
    }
    let mut lines = Vec::new();
    while let Some(pairs) = pages.next().await? {
        lines.extend(pairs.iter().flat_map(paragraph));
    }
    let conclusion = match (lines.is_empty(), report.tested_pair_count) {
        (true, 0) => "No pair has shared enough hands to be tested.",
        (true, _) => "No pair stands out. That does not prove that all are honest.",
        (false, _) => "`razz-dealer show HAND_ID` shows a hand.",
    };
    lines.extend([conclusion, CAUTION].map(str::to_owned));
    frame.print_text(lines);
    warn_if_cut(&pages);
    Ok(CLEAN)
}

fn rows(mut pair: pb::PlayerPair) -> Vec<(pb::PlayerPair, pb::Suspicion)> {
    std::mem::take(&mut pair.suspicions).into_iter().map(|suspicion| (pair.clone(), suspicion)).collect()
}

fn key_and_label(suspicion: &pb::Suspicion) -> (&'static str, &'static str) {
    match suspicion.r#type() {
        pb::SuspicionType::ChipDumping => ("chip_dumping", "Possible chip dumping"),
        pb::SuspicionType::SoftPlay => ("soft_play", "Possible soft play"),
        pb::SuspicionType::Unspecified => ("unknown", "Unusual play"),
    }
}

fn paragraph(pair: &pb::PlayerPair) -> Vec<String> {
    let (one, other) = (&pair.player_id, &pair.other_player_id);
    let (loser, winner) = if pair.net_flow < 0 { (other, one) } else { (one, other) };
    let (hands, chips) = (grouped(pair.hand_count), grouped(pair.net_flow.saturating_abs()));
    let mut lines = vec![format!("{one} and {other}: {hands} shared hands, net flow {chips} from {loser} to {winner}")];
    for suspicion in &pair.suspicions {
        lines.push(format!("  {}: {}", key_and_label(suspicion).1, suspicion.text));
        lines.extend(suspicion.hand_ids.iter().map(|id| format!("    look at {id}")));
    }
    lines.push(String::new());
    lines
}

//! Serves evidence files and exports of hands as downloads, and names the files of lists.

use super::days;
use crate::client::{Problem, ProblemKind};
use crate::console::context::{PageContext, with_timeout};
use crate::console::http::{self, PageResult};
use crate::engine::{Currency, Micros};
use crate::ledger::HandId;
use crate::pb::{self, ExportFormat};

/// A file is built in memory, so that a failure never leaves a truncated one that looks complete.
const MAX_BYTES: usize = 64 << 20;
/// The lists that take a period. The others cover everything up to today.
const LISTS_WITH_PERIOD: [&str; 8] =
    ["books", "hands", "pair", "payments", "quick-losses", "results", "statement", "suspicious"];

pub struct Export {
    pub label: &'static str,
    pub file: &'static str,
    /// Whether the format can represent a voided hand.
    pub supports_voided: bool,
    format: ExportFormat,
}

pub const EXPORTS: [Export; 4] = [
    Export { label: "PHH", file: "hand.phhs", supports_voided: false, format: ExportFormat::Phh },
    Export { label: "PokerStars text", file: "hand.txt", supports_voided: false, format: ExportFormat::Pokerstars },
    Export { label: "JSON", file: "hand.jsonl", supports_voided: true, format: ExportFormat::JsonLines },
    Export { label: "CSV", file: "hand.csv", supports_voided: true, format: ExportFormat::Csv },
];

pub fn check_size(text: &str) -> PageResult<()> {
    let why = "this file would be larger than 64 MiB: choose fewer days, or use the command line";
    if text.len() > MAX_BYTES { Err(Problem::new(ProblemKind::Refused, why)) } else { Ok(()) }
}

/// Returns the name of a list's file with its currency and period, such as `books-eur-2027-01-01-to-2027-01-31`.
pub fn name_file(page: &PageContext, list: &str, is_complete: bool) -> String {
    let currency = match (list, page.currency()) {
        ("hands" | "payments" | "tables", _) | ("transfers", "") => "all-currencies",
        ("opened-decks" | "staff-records" | "table-history", _) => "",
        (_, http::DEFAULT_CURRENCY) => "default-currency",
        (_, name) => Currency::new(name).map_or("", |_| name),
    };
    let period = days::describe_period(page).filter(|_| LISTS_WITH_PERIOD.contains(&list));
    let (from, to) = period.unwrap_or_else(|| (None, page.today().to_string()));

    let parts = [list, currency, &from.unwrap_or_default(), "to", &to, if is_complete { "" } else { "incomplete" }];
    parts.into_iter().filter(|part| !part.is_empty()).collect::<Vec<_>>().join("-").replace(' ', "T").replace(':', "")
}

pub async fn serve_file(page: &PageContext, id: &str, name: &str) -> PageResult {
    let request = pb::GetHandRequest { hand_id: id.to_owned(), as_player: page.impersonated_player_id() };
    let hand = call!(page, dealer.get_hand(request))?.hand.unwrap_or_default();
    let text = match EXPORTS.iter().find(|export| export.file == name) {
        Some(kind) => export_hand(page, &hand, kind.format).await?,
        None if name == "evidence.json" => fetch_evidence(page, &hand).await?,
        None => return Err(http::not_found()),
    };
    Ok(http::download_response(&name.replace('.', &format!("-{}.", hand.hand_id)), "application/octet-stream", text))
}

/// Returns the `as_player` value for this hand. It is empty if the visitor did not play in the hand, so a demo visitor
/// gets the same view as staff.
fn viewer_id(page: &PageContext, hand: &pb::Hand) -> String {
    if page.plays_in(hand) { page.impersonated_player_id() } else { String::new() }
}

pub async fn fetch_evidence(page: &PageContext, hand: &pb::Hand) -> PageResult<String> {
    let request =
        pb::GetEvidenceRequest { hand_id: hand.hand_id.clone(), as_player: viewer_id(page, hand), open_deck: None };
    Ok(call!(page, log.get_evidence(request))?.evidence)
}

/// Exports one hand. The export filter has no hand ID, so this filters by the table and by the millisecond encoded in
/// the hand's ID.
async fn export_hand(page: &PageContext, hand: &pb::Hand, format: ExportFormat) -> PageResult<String> {
    let began = HandId(uuid::Uuid::try_parse(&hand.hand_id).unwrap_or_default().into_bytes()).began_at();
    let [start_time, end_time] = [began, Micros(began.0 + 1000)].map(|time| Some(pb::timestamp(time)));
    let filter = Some(pb::HandFilter { table_id: hand.table_id.clone(), start_time, end_time, ..Default::default() });
    Ok(export_hands(page, filter, viewer_id(page, hand), format).await?.text)
}

/// Serves all finished hands that `filter` selects, as the visitor may see them. The file's name says if it lacks hands
/// that cannot be read.
pub async fn serve_list(page: &PageContext, filter: pb::HandFilter, file: &str) -> PageResult {
    let export = EXPORTS.iter().find(|export| export.file == file).ok_or_else(http::not_found)?;
    let as_player = if filter.player_id == page.player() { page.impersonated_player_id() } else { String::new() };

    let ExportedHands { text, is_complete } = export_hands(page, Some(filter), as_player, export.format).await?;
    let name = file.replacen("hand", &format!("export-of-{}", name_file(page, "hands", is_complete)), 1);
    Ok(http::download_response(&name, "application/octet-stream", text))
}

struct ExportedHands {
    text: String,
    is_complete: bool,
}

async fn export_hands(
    page: &PageContext,
    filter: Option<pb::HandFilter>,
    as_player: String,
    format: ExportFormat,
) -> PageResult<ExportedHands> {
    let request = pb::ExportHandsRequest { format: format.into(), filter, as_player, ..Default::default() };

    let mut parts = call!(page, histories.export_hands(request))?;
    let mut text = String::new();
    let mut hands = 0;
    let unreadable = loop {
        match with_timeout("export_hands", parts.message()).await {
            Ok(Some(part)) => {
                text.push_str(&part.text);
                hands += part.hand_count;
                check_size(&text)?;
            }
            Ok(None) => break None,
            // An error that lists hands comes after all the other hands. Any other one may have cut the export short.
            Err(problem) if problem.metadata_value("hand_ids").is_some() => break Some(problem),
            Err(problem) => return Err(problem),
        }
    };

    match unreadable {
        _ if hands > 0 => Ok(ExportedHands { text, is_complete: unreadable.is_none() }),
        Some(problem) => {
            let ids = problem.metadata_value("hand_ids").unwrap_or_default().replace(',', ", ");
            Err(Problem {
                message: format!("nothing was exported, because these hands cannot be read: {ids}"),
                ..problem
            })
        }
        None => {
            let why =
                "there is nothing to export for you: a hand must be over, and only JSON and CSV have voided hands";
            Err(Problem::new(ProblemKind::NotFound, why))
        }
    }
}

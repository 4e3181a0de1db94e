//! Selects the hands of `razz-dealer evidence`: those of a period, or those of the players who have saved receipts.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context, ensure};
use tokio::time::{sleep, timeout};
use uuid::Uuid;

use super::folder::{Selection, WantedHand};
use super::{EvidenceArgs, FETCH_TIMEOUT, RETRY_DELAY, has_error_reason};
use crate::cli::args::error_hints;
use crate::cli::args::times::Period;
use crate::cli::audit::source::{HandSource, error_reason};
use crate::cli::audit::verify::{cuts, format_hand_list};
use crate::cli::output::{format_error_chain, warn};
use crate::client::Pager;
use crate::engine::PlayerId;
use crate::evidence::receipts::{Receipt, Receipts, TableHandNumber};
use crate::ledger::{HandId, TableId};
use crate::os::shell_quote;
use crate::pb;
use crate::pb::ErrorReason;

const PAGE_SIZE: i32 = 1_000;

pub(super) async fn select_by_period(
    args: &EvidenceArgs,
    source: &HandSource,
    period: &Period,
) -> anyhow::Result<Selection> {
    let [start_time, end_time] = period.bounds();
    let filter = pb::HandFilter {
        // The dealer gives a player's view only of the hands that they were dealt into.
        player_id: args.player.as_ref().or(args.as_player.as_ref()).map_or_default(ToString::to_string),
        table_id: args.table.map_or_default(|table| table.to_string()),
        start_time,
        end_time,
        currency: args.currency.as_ref().map_or_default(ToString::to_string),
        all_currencies: args.currency.is_none(),
    };
    let request = pb::ListHandsRequest { filter: Some(filter), page_size: PAGE_SIZE, ..Default::default() };

    let mut selection = Selection::default();
    let mut pages = Pager::new(request);
    while let Some(page) = pages.next(|request| super::call_within_rate_limit(source, request)).await? {
        for id in &page.damaged_hand_ids {
            warn(&format!("no evidence for hand {id}: its records cannot be read"));
        }
        selection.unknown_count += page.damaged_hand_ids.len();
        selection.hands.extend(page.hands.into_iter().map(|hand| WantedHand {
            id: hand.hand_id,
            table: hand.table_id,
            number: hand.hand_number.unsigned_abs().into(),
            viewer: args.as_player.clone(),
        }));
    }

    if selection.hands.is_empty() && selection.unknown_count == 0 {
        source.refuse_unknown_table(args.table).await?;
        if args.currency.is_some() {
            source.select_currency(args.currency.as_ref()).await?;
        }
        source.warn_of_unknown_players([args.player.as_ref(), args.as_player.as_ref()]).await;
    }

    // The newest hands come last, so that they have had time to end.
    selection.hands.reverse();
    say!("Hands {period}: {}.", selection.hands.len() + selection.unknown_count);
    Ok(selection)
}

pub(super) async fn select_by_receipts(
    args: &EvidenceArgs,
    source: &HandSource,
    receipts: &Receipts,
) -> anyhow::Result<Selection> {
    let hands_without_receipt = Box::pin(report_hands_without_receipt(source, receipts, &args.out)).await?;
    let unknown_count = warn_about_unknown_hands(receipts);

    let hands = hands_to_fetch(receipts, hands_without_receipt).into_iter().map(|((table, number), id, player)| {
        WantedHand { id: id.to_string(), table: table.to_string(), number, viewer: Some(player.clone()) }
    });
    let verify_options = args.receipts.iter().map(|path| format!("--receipts {}", shell_quote(path))).collect();
    Ok(Selection { hands: hands.collect(), unknown_count, verify_options })
}

/// Returns the hands whose ID is in a receipt, and those that the player was dealt into although the receipts say that
/// they were not playing. The summary of `verify` must count both kinds.
fn hands_to_fetch<'a>(receipts: &'a Receipts, hands_without_receipt: Vec<PlayedHand<'a>>) -> BTreeSet<PlayedHand<'a>> {
    let with_receipt = receipts.all().filter_map(|receipt| {
        let table_and_number = (receipt.table, receipt.number);
        Some((table_and_number, receipt.hand()?, &receipt.player))
    });
    let shown_as_not_playing = hands_without_receipt
        .into_iter()
        .filter(|(table_and_number, _, player)| receipts.was_shown_as_not_playing(player, *table_and_number));
    with_receipt.chain(shown_as_not_playing).collect()
}

/// Warns about each hand whose ID is not in any receipt. Returns the number of such hands, plus the number of partly
/// written receipt lines.
fn warn_about_unknown_hands(receipts: &Receipts) -> usize {
    for (table, number) in receipts.hands_without_id() {
        warn(&format!(
            "no evidence for hand {number} of table {table}: it was not shown to your cutting program, so no receipt \
             has its ID"
        ));
    }
    if receipts.hands_without_id().next().is_some() {
        warn(
            "`razz-dealer hands --table TABLE_ID` lists the IDs of these hands. You did not cut them, so none can \
             count as full",
        );
    }
    receipts.hands_without_id().count() + receipts.torn_line_count()
}

/// The search starts this long before the first receipt, because the player may have started their cutting program
/// late.
const LOOK_BACK_SECONDS: i64 = 24 * 60 * 60;
/// The maximum number of pages to fetch, because a dishonest house could send pages forever.
const MAX_PAGES: usize = 200;

pub(super) type PlayedHand<'a> = (TableHandNumber, HandId, &'a PlayerId);

/// Finds the hands that have no receipt, prints them, and lists them in a file in `folder`. Warns if the search is
/// incomplete.
async fn report_hands_without_receipt<'a>(
    source: &HandSource,
    receipts: &'a Receipts,
    folder: &Path,
) -> anyhow::Result<Vec<PlayedHand<'a>>> {
    let mut found = Vec::new();
    let mut is_complete = true;
    for player in receipts.players() {
        match search_player_hands(source, receipts, player, &mut found).await {
            Ok(()) => {}
            Err(error) if error_reason(&error) == ErrorReason::NotAuthenticated => return Err(error),
            Err(error) => {
                is_complete = false;
                let why = format_error_chain(&error_hints::add_hint(error).await);
                warn(&format!("warning: {player} may have more hands without a receipt: {why}"));
            }
        }
    }

    let hands: BTreeSet<TableHandNumber> = found.iter().map(|hand| hand.0).collect();
    let path = folder.join(cuts::FILE_NAME);
    // An incomplete search must not replace the result of an earlier one.
    if is_complete || !path.exists() {
        cuts::write(folder, &hands)?;
    }

    if !hands.is_empty() {
        let count = hands.len() as u64;
        say!("No receipt for {count} of your hands{}.", format_hand_list(hands.into_iter(), count));
        say!("See {}. A cutting program covers one table, and only while it is connected.", shell_quote(&path));
    }
    Ok(found)
}

async fn search_player_hands<'a>(
    source: &HandSource,
    receipts: &Receipts,
    player: &'a PlayerId,
    found: &mut Vec<PlayedHand<'a>>,
) -> anyhow::Result<()> {
    let first = receipts.all().filter(|receipt| receipt.player == *player).filter_map(Receipt::hand).min();
    let start = first.map(|hand| (hand.began_at().0 / 1_000_000 - LOOK_BACK_SECONDS).max(0));
    let filter = pb::HandFilter {
        player_id: player.as_str().to_owned(),
        start_time: start.map(|seconds| prost_types::Timestamp { seconds, nanos: 0 }),
        all_currencies: true,
        ..Default::default()
    };
    let mut pages =
        Pager::new(pb::ListHandsRequest { filter: Some(filter), page_size: PAGE_SIZE, page_token: String::new() });

    let mut damaged = 0;
    for _ in 0..MAX_PAGES {
        let page = timeout(FETCH_TIMEOUT, pages.next(|request| fetch_page(source, request))).await;
        let Some(page) = page.context("the request timed out")?? else { break };
        damaged += page.damaged_hand_ids.len();
        for hand in &page.hands {
            match parse_hand_ids(hand) {
                Some((at, _)) if receipts.has_hand_number(at) => {}
                Some((at, id)) => found.push((at, id, player)),
                None => damaged += 1,
            }
        }
    }

    ensure!(
        pages.is_done(),
        "the list of hands is too long: only its newest {MAX_PAGES} pages of {PAGE_SIZE} were searched"
    );
    ensure!(damaged == 0, "{damaged} of the hands in the house's list cannot be read");
    Ok(())
}

async fn fetch_page(source: &HandSource, request: pb::ListHandsRequest) -> anyhow::Result<pb::ListHandsResponse> {
    loop {
        let response = source.call(request.clone()).await;
        if !has_error_reason(&response, ErrorReason::RateLimited) {
            return response;
        }
        sleep(RETRY_DELAY).await;
    }
}

fn parse_hand_ids(hand: &pb::HandSummary) -> Option<(TableHandNumber, HandId)> {
    let id = |text: &str| Uuid::try_parse(text).ok().map(Uuid::into_bytes);
    Some(((TableId(id(&hand.table_id)?), hand.hand_number.try_into().ok()?), HandId(id(&hand.hand_id)?)))
}

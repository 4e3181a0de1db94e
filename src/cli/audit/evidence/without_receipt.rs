//! Asks the dealer for a player's hands that have no receipt, such as hands played after a move to another table.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::{Context, ensure};
use tokio::time::{sleep, timeout};
use uuid::Uuid;

use super::{FETCH_TIMEOUT, RETRY_DELAY, has_error_reason};
use crate::cli::args::error_hints;
use crate::cli::audit::source::{HandSource, error_reason};
use crate::cli::audit::verify::{format_hand_list, hand_list};
use crate::cli::output::{format_error_chain, warn};
use crate::client::Pager;
use crate::engine::PlayerId;
use crate::evidence::receipts::{Receipt, Receipts, TableHandNumber};
use crate::ledger::{HandId, TableId};
use crate::os::shell_quote;
use crate::pb;

/// The search starts this long before the first receipt, because the player may have started their cutting program
/// late.
const LOOK_BACK_SECONDS: i64 = 24 * 60 * 60;
const PAGE_SIZE: i32 = 1000;
/// The maximum number of pages to fetch, because a dishonest house could send pages forever.
const MAX_PAGES: usize = 200;

pub(super) type PlayedHand<'a> = (TableHandNumber, HandId, &'a PlayerId);

/// Finds the hands that have no receipt, prints them, and lists them in a file in `folder`. Warns if the search is
/// incomplete.
pub(super) async fn report_hands_without_receipt<'a>(
    source: &HandSource,
    receipts: &'a Receipts,
    folder: &Path,
) -> anyhow::Result<Vec<PlayedHand<'a>>> {
    let mut found = Vec::new();
    let mut is_complete = true;
    for player in receipts.players() {
        match search_player_hands(source, receipts, player, &mut found).await {
            Ok(()) => {}
            Err(error) if error_reason(&error) == "NOT_AUTHENTICATED" => return Err(error),
            Err(error) => {
                is_complete = false;
                let why = format_error_chain(&error_hints::add_hint(error).await);
                warn(&format!("warning: {player} may have more hands without a receipt: {why}"));
            }
        }
    }

    let hands: BTreeSet<TableHandNumber> = found.iter().map(|hand| hand.0).collect();
    let path = folder.join(hand_list::FILE_NAME);
    // An incomplete search must not replace the result of an earlier one.
    if is_complete || !path.exists() {
        hand_list::write(folder, &hands)?;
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
        if !has_error_reason(&response, "RATE_LIMITED") {
            return response;
        }
        sleep(RETRY_DELAY).await;
    }
}

fn parse_hand_ids(hand: &pb::HandSummary) -> Option<(TableHandNumber, HandId)> {
    let id = |text: &str| Uuid::try_parse(text).ok().map(Uuid::into_bytes);
    Some(((TableId(id(&hand.table_id)?), hand.hand_number.try_into().ok()?), HandId(id(&hand.hand_id)?)))
}

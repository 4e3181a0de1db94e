//! `razz-dealer evidence` with a period: selects the hands that began in it.

use super::EvidenceArgs;
use super::folder::{Selection, WantedHand};
use crate::cli::args::times::Period;
use crate::cli::audit::source::HandSource;
use crate::cli::output::warn;
use crate::client::Pager;
use crate::pb;

const PAGE_SIZE: i32 = 1_000;

pub(super) async fn select_hands(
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

//! `razz-dealer openings`: lists who opened which deck, when and why.

use std::collections::BTreeSet;

use uuid::Uuid;

use super::source::{HandSource, SourceArgs};
use crate::cli::args::database::Mode;
use crate::cli::exit::{CLEAN, UNUSABLE};
use crate::cli::output::{advise, warn};
use crate::client::Pager;
use crate::pb;
use crate::text::{escape_for_history, escape_line};

/// Options of `openings`.
#[derive(Clone, Debug, clap::Args)]
#[command(after_help = "\
Requires the auditor role. Prints one line for each opening, newest first. `by` is the name given in the request.
`caller` is the name in the request's token or certificate, if the service authenticated the request.

Exit codes: 0 all openings are listed, 2 a record is damaged, wrong usage, or no such table or hand,
3 the service or the database is unavailable.")]
pub(in crate::cli) struct OpeningsArgs {
    #[command(flatten)]
    source: SourceArgs,
    /// List only the openings at this table.
    #[arg(long, value_name = "TABLE_ID")]
    table: Option<Uuid>,
    /// List only the openings of this hand's deck.
    #[arg(long, value_name = "HAND_ID")]
    hand: Option<Uuid>,
}

/// Prints the deck openings, and returns the exit code.
pub(in crate::cli) async fn run(args: &OpeningsArgs) -> anyhow::Result<u8> {
    let source = args.source.open(Mode::Read).await?;
    let listed = print_openings(args, &source).await;
    source.close().await;
    let (count, damaged) = listed?;
    if count == 0 && args.table.is_some() && args.hand.is_some() {
        warn("nothing is listed for a hand of another table: leave out --table, because the hand's ID is enough");
    } else if count == 0 {
        advise("no deck openings were found");
    }
    for table in &damaged {
        warn(&format!("table {table} has a damaged record, so an opening may be missing"));
    }
    Ok(if damaged.is_empty() { CLEAN } else { UNUSABLE })
}

/// Prints the openings on all pages. Returns the number of openings, and the IDs of the tables with damaged records.
async fn print_openings(args: &OpeningsArgs, source: &HandSource) -> anyhow::Result<(usize, BTreeSet<String>)> {
    let id = |id: Option<Uuid>| id.map_or_default(|id| id.to_string());
    let request =
        pb::ListDeckOpeningsRequest { table_id: id(args.table), hand_id: id(args.hand), ..Default::default() };
    let mut count = 0;
    let mut damaged = BTreeSet::new();

    let mut pages = Pager::new(request);
    while let Some(page) = pages.next(|request| source.call(request)).await? {
        for opening in &page.openings {
            say!("{}", escape_line(&format_opening(opening)));
        }
        count += page.openings.len();
        damaged.extend(page.damaged_table_ids);
    }
    Ok((count, damaged))
}

/// Formats an opening as one line. User-supplied text is quoted, so that a name cannot pose as an authenticated caller.
fn format_opening(opening: &pb::DeckOpening) -> String {
    let pb::DeckOpening { hand_id, table_id, hand_number, opened_by, caller_name, reason, .. } = opening;
    let time = prost_types::Timestamp { nanos: 0, ..opening.time.unwrap_or_default() };
    let hand = if hand_id.is_empty() { "archived" } else { hand_id };
    let how = if opening.quiet { "opened quietly" } else { "opened" };
    let caller = if caller_name.is_empty() { "not checked".to_owned() } else { quote_and_escape(caller_name) };
    let opened_by = quote_and_escape(opened_by);
    let reason = quote_and_escape(reason);
    format!("{time} table {table_id} hand {hand_number} ({hand}) {how} by {opened_by} (caller {caller}): {reason}")
}

fn quote_and_escape(text: &str) -> String {
    format!("\"{}\"", escape_for_history(text, |rest| rest.starts_with('"')))
}

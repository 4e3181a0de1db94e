//! Tells the reader of the books, a statement or the balances whether the figures are final.

use crate::cli::output::warn;
use crate::lists::books::STANDBY_NOTE;

/// Returns the mark for a report's title, and warns if a standby is the reason for it.
pub(super) fn check_finality(is_provisional: bool, is_standby_behind: bool) -> &'static str {
    if is_standby_behind {
        warn(STANDBY_NOTE);
    }
    if is_provisional { " (provisional)" } else { "" }
}

/// Returns a check that warns of a provisional page under a final title. The title describes only the first page.
pub(super) fn page_check<R>(
    total: &R,
    is_provisional: fn(&R) -> bool,
) -> impl Fn(Vec<R>) -> anyhow::Result<Vec<R>> + use<R> {
    let is_title_final = !is_provisional(total);
    move |rows| {
        if is_title_final && rows.iter().any(is_provisional) {
            warn("warning: the totals are final, but a later page has provisional rows. Run the command again");
        }
        Ok(rows)
    }
}

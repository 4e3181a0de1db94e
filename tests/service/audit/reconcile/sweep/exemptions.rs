//! The alterations that may change an answer although the audit passes. The manual states each of them.
//!
//! Two more need no entry, because the sweep never makes them: a change that is undone before the audit, and a
//! redefined view.

use super::alteration::{Alteration, COPY, DELETE, RowChange};
use super::answers::START;
use super::room::{TOURNAMENT, UNCOVERED};

struct Exemption {
    reason: &'static str,
    covers: fn(&RowChange) -> bool,
    /// Texts of which each changed question must contain one. None of these questions is about the books.
    may_change: &'static [&'static str],
}

const EXEMPTIONS: &[Exemption] = &[
    Exemption {
        reason: "a well-formed new last staff record is the same as an honest command",
        covers: |it| it.table == "staff_records" && it.target == COPY,
        may_change: &["ListStaffRecords"],
    },
    Exemption {
        reason: "nothing vouches for the last record of an open hand yet",
        covers: |it| it.table == "hand_records" && it.kind == "open, last" && it.target == DELETE,
        may_change: &[TOURNAMENT],
    },
    Exemption {
        reason: "no record says what a tournament clock shows now",
        covers: |it| it.table == "tournament_clocks",
        may_change: &[TOURNAMENT],
    },
    Exemption {
        reason: "the state file has not seen a record that the head of the log did not cover",
        covers: |it| it.kind.starts_with(UNCOVERED) && it.target == "stored_at",
        may_change: &[
            "ListTransfers",
            "ListPayments",
            "WatchLog",
            "razz_views.transfers",
            "razz_views.balance_changes",
        ],
    },
];

/// Returns the reason why `alteration` may change the answers to the questions `changed`, if there is one.
pub fn find_exemption(alteration: &Alteration, changed: &[&str]) -> Option<&'static str> {
    if changed == [START] {
        return Some("a room that refuses to start gives no false answer");
    }
    let Alteration::Row(change) = alteration else { return None };
    let applies = |it: &&Exemption| {
        (it.covers)(change) && changed.iter().all(|question| it.may_change.iter().any(|text| question.contains(text)))
    };
    EXEMPTIONS.iter().find(applies).map(|it| it.reason)
}

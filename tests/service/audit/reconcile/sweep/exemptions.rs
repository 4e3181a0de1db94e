//! The alterations that may change an answer although the audit passes. The manual states each of them.

use super::alteration::{Alteration, COPY, DELETE, RowChange};
use super::answers::START;
use super::room::{PRIVATE, Room, TOURNAMENT, UNCOVERED};

struct Exemption {
    reason: &'static str,
    covers: fn(&RowChange) -> bool,
    /// Each changed question must contain one of these texts. The kind of a hand stands for its ID. No entry allows a
    /// change to a wallet or to the books.
    may_change: &'static [&'static str],
}

const HONEST_COMMAND: &str = "a well-formed new last staff record is the same as an honest command";
const OPEN_HAND: &str = "the log does not have the last record of an open hand yet";
const NOT_YET_SEEN: &str = "a failover can lose a record that the head of the log did not cover";

const EXEMPTIONS: &[Exemption] = &[
    Exemption { reason: HONEST_COMMAND, covers: is_new_last_staff_record, may_change: &["StaffService/"] },
    Exemption {
        reason: HONEST_COMMAND,
        covers: |it| is_new_last_staff_record(it) && it.kind == "stop",
        // Each table shows that play is stopped.
        may_change: &["StaffService/", "TableService/", "WatchTable", "GetServerInfo"],
    },
    Exemption {
        reason: OPEN_HAND,
        covers: |it| it.table == "hand_records" && it.kind == "open, last" && it.target == DELETE,
        may_change: &["open", TOURNAMENT, "ListHands"],
    },
    Exemption {
        reason: OPEN_HAND,
        covers: |it| it.table == "hand_records" && it.kind == "played out, last" && it.target == DELETE,
        may_change: &["played out", PRIVATE, "ListHands"],
    },
    Exemption {
        reason: "no record says what a tournament clock shows now",
        covers: |it| it.table == "tournament_clocks",
        may_change: &[TOURNAMENT],
    },
    Exemption {
        reason: NOT_YET_SEEN,
        covers: |it| it.table == "wallet_records" && it.kind == UNCOVERED && it.target == "stored_at",
        may_change: &[
            "ListTransfers",
            "ListPayments",
            "WatchLog",
            "razz_views.transfers",
            "razz_views.balance_changes",
        ],
    },
    Exemption {
        reason: NOT_YET_SEEN,
        covers: |it| it.table == "tlog_queue" && it.target == "id",
        may_change: &["LogService/"],
    },
    Exemption {
        reason: "no record says whether the platform holds a lease",
        covers: |it| it.table == "platform_lease",
        may_change: &["GetServerInfo"],
    },
    Exemption {
        reason: "no record says which deck keys were replaced or retired",
        covers: |it| it.table == "deck_keys" || it.table == "old_keys",
        may_change: &["ListDeckKeys"],
    },
];

fn is_new_last_staff_record(RowChange { table, kind, target, sql }: &RowChange) -> bool {
    // The pause is the room's last staff record, so adding 1 to its number gives the next number too.
    let has_next_number = sql.contains("max(number) + 1") || kind == "pause" && sql.contains("(number, 0) + 1");
    table == "staff_records" && target == COPY && has_next_number
}

/// Returns the reason why `alteration` may change the answers to the questions `changed`, if there is one.
pub fn find_exemption(room: &Room, alteration: &Alteration, changed: &[&str]) -> Option<&'static str> {
    if changed == [START] {
        return Some("a room that refuses to start gives no false answer");
    }
    let Alteration::Row(change) = alteration else { return None };

    let mentions = |question: &str, text: &str| {
        let hand = room.hands.iter().find(|(kind, _)| *kind == text);
        question.contains(hand.map_or(text, |(_, id)| id))
    };
    let allows = |it: &Exemption, question: &str| it.may_change.iter().any(|text| mentions(question, text));
    let applies = |it: &&Exemption| (it.covers)(change) && changed.iter().all(|question| allows(it, question));
    EXEMPTIONS.iter().find(applies).map(|it| it.reason)
}

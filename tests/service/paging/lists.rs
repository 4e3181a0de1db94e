//! The paged calls, with what their protos promise. A call has a row for each filter or order that has its own query.

use std::fmt;

use serde_json::{Value, json};
use support::requests::{TABLE, player};

use super::past::DAY;
use crate::reports::compare::timestamp;
use Order::{Ascending, Descending, Stable};

/// The order of a list, with the path of the field by which it is sorted.
#[derive(Clone, Copy)]
pub enum Order {
    Ascending(&'static str),
    Descending(&'static str),
    /// No field shows the order, but it never changes.
    Stable,
}

/// The data from which the later pages of a list are read.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Pages {
    /// The data as it is when the page is requested.
    Current,
    /// The entries of the signed log that the first page covered.
    Snapshot,
}

pub struct List {
    pub method: &'static str,
    pub request: Value,
    /// The field of the response that holds the rows.
    pub rows: &'static str,
    /// The fields that identify a row, separated by spaces.
    pub key: &'static str,
    pub order: Order,
    pub pages: Pages,
}

impl fmt::Display for List {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{} {}", self.method, self.request)
    }
}

/// The `method`, `request`, `rows`, `key` and `order` of a [`List`].
type Row = (&'static str, Value, &'static str, &'static str, Order);

/// Returns the lists of a room that was opened at the time `now`.
pub fn all_lists(ended_hand: &str, open_hand: &str, now: i64) -> Vec<List> {
    let current = [play_lists(ended_hand, open_hand), money_lists(now)].concat();
    let current = current.into_iter().map(|row| (row, Pages::Current));
    let reports = report_lists().into_iter().map(|row| (row, Pages::Snapshot));

    let to_list = |((method, request, rows, key, order), pages)| List { method, request, rows, key, order, pages };
    current.chain(reports).map(to_list).collect()
}

fn play_lists(ended_hand: &str, open_hand: &str) -> Vec<Row> {
    let ann = player(1);
    vec![
        // The room creates its tables in the order of their IDs.
        ("ListTables", json!({}), "tables", "tableId", Descending("tableId")),
        ("ListTables", json!({"includeClosed": true}), "tables", "tableId", Descending("tableId")),
        ("ListTableChanges", json!({"tableId": TABLE}), "changes", "seq", Descending("seq")),
        ("ListHands", json!({}), "hands", "handId", Descending("startTime")),
        ("ListHands", json!({"filter": {"playerId": ann}}), "hands", "handId", Descending("startTime")),
        ("ListHands", json!({"filter": {"tableId": TABLE}}), "hands", "handId", Descending("handNumber")),
        ("GetHandRecords", json!({"handId": open_hand}), "records", "seq", Ascending("seq")),
        ("ListDeckOpenings", json!({}), "openings", "tableId seq", Descending("time")),
        ("ListDeckOpenings", json!({"tableId": TABLE}), "openings", "seq", Descending("seq")),
        ("ListDeckOpenings", json!({"handId": ended_hand}), "openings", "seq", Descending("seq")),
        ("ListDeckKeys", json!({}), "keys", "keyId", Stable),
        ("ListStaffRecords", json!({}), "records", "number", Descending("number")),
        ("ListStaffRecords", json!({"subject": "suspect"}), "records", "number", Descending("number")),
    ]
}

fn money_lists(now: i64) -> Vec<Row> {
    const WALLET: &str = "playerId currency";
    const TRANSFER: &str = "playerId currency seq";
    let ann = player(1);
    let [last_week, tomorrow] = [now - 7 * DAY, now + DAY].map(|time| timestamp(time).to_string());

    let mut lists = vec![
        ("ListWallets", json!({}), "wallets", WALLET, Stable),
        ("ListWallets", json!({"allCurrencies": true}), "wallets", WALLET, Stable),
        ("ListWallets", json!({"playerId": ann, "allCurrencies": true}), "wallets", WALLET, Stable),
        ("ListCurrencies", json!({"includeTournaments": true}), "currencies", "name", Ascending("name")),
        ("ListBalances", json!({"time": tomorrow}), "balances", "playerId", Ascending("playerId")),
        ("GetPeriodBooks", json!({"startTime": last_week, "byDay": true}), "rows", "day", Ascending("day")),
        (
            "GetStatement",
            json!({"playerId": ann, "startTime": last_week, "byDay": true}),
            "rows",
            "day",
            Ascending("day"),
        ),
    ];

    // These lists can be read in both directions.
    for (method, mut request, rows, field) in [
        ("ListTransfers", json!({"playerId": ann}), "transfers", "seq"),
        ("ListTransfers", json!({"playerId": ann, "tableId": TABLE, "startTime": last_week}), "transfers", "seq"),
        ("ListTransfers", json!({"playerId": ann, "allCurrencies": true}), "transfers", "time"),
        ("ListTransfers", json!({"tableId": TABLE}), "transfers", "time"),
        ("ListPayments", json!({}), "payments", "time"),
        ("ListPayments", json!({"allCurrencies": true}), "payments", "time"),
    ] {
        lists.push((method, request.clone(), rows, TRANSFER, Descending(field)));
        request["oldestFirst"] = true.into();
        lists.push((method, request, rows, TRANSFER, Ascending(field)));
    }
    lists
}

fn report_lists() -> Vec<Row> {
    let [ann, bob] = [1, 2].map(player);
    vec![
        ("GetRakeReport", json!({"groupBy": "RAKE_GROUPING_DAY"}), "rows", "day", Ascending("day")),
        ("GetRakeReport", json!({"groupBy": "RAKE_GROUPING_TABLE"}), "rows", "tableId", Descending("rake")),
        ("GetRakeReport", json!({"groupBy": "RAKE_GROUPING_PLAYER"}), "rows", "playerId", Descending("rake")),
        ("ListResults", json!({}), "results", "playerId", Descending("result")),
        ("ListSessions", json!({"playerId": ann}), "sessions", "tableId startTime", Descending("startTime")),
        ("GetPairReport", json!({"playerId": ann, "otherPlayerId": bob}), "hands", "handId", Descending("endTime")),
        ("ListSuspiciousPairs", json!({}), "pairs", "playerId otherPlayerId", Ascending("suspicions/0/chance")),
        ("ListQuickLosses", json!({}), "losses", "playerId", Descending("chipsLost")),
    ]
}

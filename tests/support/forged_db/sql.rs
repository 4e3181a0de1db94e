//! Generates the SQL with which a database's owner could replace all of its rows. Triggers must be disabled first.

use razz_dealer::internal::engine::Seat;
use razz_dealer::internal::record::{ChainedRecord, Micros, Origin};

use super::{ForgedDb, HandRows};
use crate::test_dealer::{HOUR_MS, sealing_key};

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Dialect {
    Sqlite,
    Postgres,
}

impl Dialect {
    fn pick<T>(self, sqlite: T, postgres: T) -> T {
        if self == Dialect::Sqlite { sqlite } else { postgres }
    }

    pub fn bytes_literal(self, bytes: &[u8]) -> String {
        format!("{}{}'", self.pick("x'", r"'\x"), hex::encode(bytes))
    }

    fn id_literal(self, id: [u8; 16]) -> String {
        format!("{}{}'", self.pick("x'", "'"), hex::encode(id))
    }

    fn time_literal(self, Micros(at): Micros) -> String {
        self.pick(at.to_string(), format!("to_timestamp({at} / 1e6)"))
    }

    /// Formats the values for the columns in [`RECORD_COLUMNS`].
    fn record_values(self, at: Micros, ChainedRecord { seq, hash, bytes }: &ChainedRecord) -> String {
        format!("{}, {}, {}, {}", self.time_literal(at), seq.0, self.bytes_literal(&hash.0), self.bytes_literal(bytes))
    }

    /// Formats the values for the columns in [`RECORD_COLUMNS`], followed by the actor and the request ID.
    fn request_values(self, origin: &Origin, sealed: &ChainedRecord) -> String {
        format!("{}, '{}', '{}'", self.record_values(origin.at, sealed), origin.actor, origin.request_id)
    }
}

const RECORD_COLUMNS: &str = "stored_at, seq, hash, bytes";

/// Returns SQL that replaces all rows of `table`.
fn replace_rows(table: &str, columns: &str, rows: impl Iterator<Item = String>) -> String {
    let rows = rows.collect::<Vec<_>>().join("), (");
    let insert =
        if rows.is_empty() { String::new() } else { format!("INSERT INTO {table} ({columns}) VALUES ({rows});") };
    format!("DELETE FROM {table}; {insert}")
}

fn or_null(value: Option<String>) -> String {
    value.unwrap_or_else(|| "NULL".to_owned())
}

impl ForgedDb {
    /// Returns SQL that replaces all tables, hands and wallets.
    pub fn records_sql(&self, sql: Dialect) -> String {
        let records = self.table_records.iter();
        let records = records.map(|(table, origin, sealed)| {
            format!("{}, {}", sql.id_literal(table.0), sql.request_values(origin, sealed))
        });
        let records = replace_rows("table_records", &format!("table_id, {RECORD_COLUMNS}, actor, request_id"), records);
        [self.tables_sql(sql), records, self.hands_sql(sql), self.wallets_sql(sql)].concat()
    }

    /// Returns SQL that replaces the leaves of the signed log.
    pub fn leaves_sql(&self, sql: Dialect) -> String {
        let leaves = self
            .leaves
            .iter()
            .enumerate()
            .map(|(index, leaf)| format!("{index}, {}", sql.bytes_literal(&leaf.encode())));
        replace_rows("tlog_leaves", "n, leaf", leaves)
    }

    /// Returns SQL that replaces the head of the signed log, but not the stored subtrees. It also erases the
    /// checkpoint, because the owner cannot sign a new one.
    pub fn head_sql(&self, sql: Dialect) -> String {
        let head = self.head(self.leaves.len());
        format!(
            "UPDATE tlog_head SET size = {}, root = {}, checkpoint = NULL;",
            head.size,
            sql.bytes_literal(&head.root.0)
        )
    }

    fn tables_sql(&self, sql: Dialect) -> String {
        let (player, chips) = sql.pick(("player", "chips"), ("p", "s"));
        let seats = Seat::all().map(|seat| format!("{player}{seat}, {chips}{seat}")).collect::<Vec<_>>().join(", ");
        let columns = "id, seq, hash, small_bet, seat_count, closed, leaving, hands, hand, last_hash, rake, bank";
        let rows = self.tables.iter().map(|(id, row)| {
            let state = row.table.state();
            let chips = row.table.chips();
            let player = |seat: Seat| or_null(state.seats[seat].as_ref().map(|one| format!("'{}'", one.player)));
            let seats = Seat::all().map(|seat| format!("{}, {}", player(seat), chips.seats[seat].units()));
            let transfers = self.wallet_records.iter().filter_map(|(transfer, ..)| transfer.kind.table());
            let bank_seq = transfers.filter(|(table, _)| table == id).map(|(_, seq)| seq.0).max().unwrap_or(0);
            let values = [
                format!(
                    "{}, {}, {}, 10, 8, false, false",
                    sql.id_literal(id.0),
                    row.tip.seq.0,
                    sql.bytes_literal(&row.tip.hash.0)
                ),
                (row.table.next_number() - 1).to_string(),
                or_null(row.latest.map(|(hand, _)| sql.id_literal(hand.0))),
                or_null(row.latest.map(|(_, hash)| sql.bytes_literal(&hash.0))),
                format!("{}, {}", chips.rake.units(), chips.total().units()),
                sql.time_literal(state.created_at),
                sql.pick(bank_seq.to_string(), row.latest.map_or(0, |_| HOUR_MS).to_string()),
            ];
            values.into_iter().chain(seats).collect::<Vec<_>>().join(", ")
        });
        replace_rows("tables", &format!("{columns}, created_at, {}, {seats}", sql.pick("bank_seq", "wake_after")), rows)
    }

    fn hands_sql(&self, sql: Dialect) -> String {
        let (column, value) = sql.pick((", wake_after", format!(", {HOUR_MS}")), ("", String::new()));
        let key_id = sql.bytes_literal(&sealing_key(1).id().0);
        let hands = self.hands.iter().map(|HandRows { id, table, number, sealed_deck, .. }| {
            format!(
                "{}, {}, {number}, {key_id}, {}{value}",
                sql.id_literal(id.0),
                sql.id_literal(table.0),
                sql.bytes_literal(sealed_deck)
            )
        });
        let records = self.hands.iter().flat_map(|hand| {
            hand.records
                .iter()
                .map(move |sealed| format!("{}, {}", sql.id_literal(hand.id.0), sql.record_values(hand.at, sealed)))
        });
        let results = self.hands.iter().zip(1..).flat_map(|(hand, ended)| {
            hand.results.iter().map(move |result| {
                let amounts =
                    [result.put_in, result.won, result.rake].map(|chips| chips.units().to_string()).join(", ");
                format!("{}, {}, '{}', {amounts}, {ended}", sql.id_literal(hand.id.0), result.seat, result.player)
            })
        });
        [
            replace_rows("hands", &format!("hand, table_id, number, key_id, sealed{column}"), hands),
            replace_rows("hand_records", &format!("hand, {RECORD_COLUMNS}"), records),
            replace_rows("hand_players", "hand, seat, player, put_in, won, rake, ended", results),
            sql.pick(String::new(), format!("SELECT setval('hand_ends', {});", self.hands.len().max(1))),
        ]
        .concat()
    }

    fn wallets_sql(&self, sql: Dialect) -> String {
        let wallets = self.wallets.iter().map(|(player, wallet)| {
            format!(
                "'{player}', {}, {}, {}",
                wallet.tip.seq.0,
                sql.bytes_literal(&wallet.tip.hash.0),
                wallet.balance.units()
            )
        });
        let records = self.wallet_records.iter().map(|(transfer, origin, sealed)| {
            let seat = transfer.kind.seat().map_or_else(|| "0".to_owned(), |seat| seat.to_string());
            let other_side =
                transfer.kind.table().map(|(table, seq)| format!("{}, {}, {seat}", sql.id_literal(table.0), seq.0));
            let other_side = other_side.unwrap_or_else(|| "NULL, NULL, NULL".to_owned());
            format!("'{}', {}, {other_side}, {}", transfer.player, transfer.gain(), sql.request_values(origin, sealed))
        });
        let columns = format!("player, amount, table_id, table_seq, seat, {RECORD_COLUMNS}, actor, request_id");
        replace_rows("wallets", "player, seq, hash, balance", wallets)
            + &replace_rows("wallet_records", &columns, records)
    }
}

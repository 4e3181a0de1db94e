//! Reads two databases of one room side by side, to find the records that a restore has lost.
//!
//! The old database cannot be opened as a store, because it may be damaged, have an older schema or be a standby. So
//! this module reads only the tables that it needs. Its SQL works on both kinds of database, from schema 17 on.

use std::fmt::Display;
use std::path::Path;

use futures_util::stream::BoxStream;
use futures_util::{StreamExt as _, TryStreamExt as _};
use sqlx::postgres::PgRow;
use sqlx::sqlite::SqliteRow;
use sqlx::{AssertSqlSafe, Connection as _, FromRow, PgConnection, query_as, raw_sql};

use super::interface::StoreError;
use super::interface::staff::StaffRecord;
use super::interface::stamps::Reach;
use super::postgres::{self, PostgresSettings};
use super::shared::staff::{self, StaffRow};
use super::sqlite;
use super::sqlite::snapshot::Snapshot;
use crate::evidence::{Frontier, Head, TreeHash};
use crate::ledger::{HandId, TableId};
use crate::record::Micros;

const PAYMENTS: &str = "wallet_records WHERE table_id IS NULL";

/// The error of one of the two databases.
#[derive(Debug, thiserror::Error)]
#[error("{database}")]
pub(crate) struct ReadError {
    database: String,
    source: StoreError,
}

pub(crate) type Rows<'a, R> = BoxStream<'a, Result<R, ReadError>>;

/// The row of a deposit or withdrawal. No column has been validated.
pub(crate) struct Payment {
    pub wallet: String,
    pub request_id: String,
    pub seq: i64,
    pub stored_at: Micros,
    /// What the wallet gains, which is negative for a withdrawal.
    pub amount: i64,
    pub bytes: Vec<u8>,
}

/// The row of a table's or a hand's record. No column has been validated.
pub(crate) struct RecordRow {
    pub seq: i64,
    pub stored_at: Micros,
    pub hash: Vec<u8>,
    pub bytes: Vec<u8>,
}

/// A table with its latest record and hand.
pub(crate) struct LatestRecord {
    pub table: TableId,
    pub hand: Option<HandId>,
    pub is_hand_open: bool,
    pub row: RecordRow,
}

/// The result of comparing the rows of two databases by their idempotency keys.
pub(crate) struct Difference<R> {
    /// The rows that only the old database has, in the order of their keys.
    pub lost: Vec<R>,
    /// The number of keys that only the restored database has.
    pub added: u64,
}

/// The server and the database that a connection to Postgres has reached, whatever its URL was.
pub(crate) struct PostgresIdentity {
    /// The server's start time and the database's name.
    pub database: (Micros, String),
    pub is_standby: bool,
}

enum Transaction {
    Postgres(PgConnection),
    Sqlite(Snapshot),
}

/// A consistent, read-only view of a database.
pub(crate) struct RecordReader {
    /// How errors name the database.
    name: String,
    transaction: Transaction,
}

impl RecordReader {
    pub async fn open_postgres(name: String, settings: &PostgresSettings) -> Result<RecordReader, ReadError> {
        RecordReader::new(name, Box::pin(postgres::snapshot::begin(settings)).await.map(Transaction::Postgres)).await
    }

    pub async fn open_sqlite(name: String, path: &Path) -> Result<RecordReader, ReadError> {
        RecordReader::new(name, Box::pin(Snapshot::begin(path)).await.map(Transaction::Sqlite)).await
    }

    async fn new(name: String, opened: Result<Transaction, StoreError>) -> Result<RecordReader, ReadError> {
        let mut reader = match opened {
            Ok(transaction) => RecordReader { name, transaction },
            Err(source) => return Err(ReadError { database: name, source }),
        };
        reader.run_on_postgres("SAVEPOINT opened").await?;
        Ok(reader)
    }

    /// Returns the value of a read that the list can do without, or its error. In Postgres, a failed read ends the
    /// transaction, so this returns to its start, which keeps the snapshot. Fails if the connection is lost.
    pub async fn tolerate<T>(&mut self, read: Result<T, ReadError>) -> Result<Result<T, ReadError>, ReadError> {
        if read.is_err() {
            self.run_on_postgres("ROLLBACK TO opened").await?;
        }
        Ok(read)
    }

    async fn run_on_postgres(&mut self, sql: &'static str) -> Result<(), ReadError> {
        let Transaction::Postgres(conn) = &mut self.transaction else { return Ok(()) };
        let result = raw_sql(sql).execute(conn).await;
        result.map(drop).map_err(|error| self.error(postgres::snapshot::read_error(error)))
    }

    /// Closes the database. What was read is valid only if this succeeds.
    pub async fn finish(self) -> Result<(), ReadError> {
        let closed = match self.transaction {
            Transaction::Postgres(conn) => conn.close().await.map_err(postgres::snapshot::read_error),
            Transaction::Sqlite(snapshot) => snapshot.finish().await,
        };
        closed.map_err(|source| ReadError { database: self.name, source })
    }

    /// Returns `None` for an SQLite file.
    pub async fn postgres_identity(&mut self) -> Result<Option<PostgresIdentity>, ReadError> {
        let Transaction::Postgres(_) = self.transaction else { return Ok(None) };
        let start = self.micros("pg_postmaster_start_time()");
        let sql = format!("SELECT {start}, current_database()::text, pg_is_in_recovery()");

        let rows: Vec<(i64, String, bool)> = self.rows(sql).try_collect().await?;
        let identity = |(start, name, is_standby)| PostgresIdentity { database: (Micros(start), name), is_standby };
        Ok(rows.into_iter().next().map(identity))
    }

    /// Returns the staff records that `restored` lacks, oldest first.
    pub async fn lost_staff_records(&mut self, restored: &mut RecordReader) -> Result<Vec<StaffRecord>, ReadError> {
        let has_cases = self.staff_columns().await?.iter().any(|column| column == "case_id");
        restored.staff_columns().await?;

        let cases = if has_cases { staff::CASE_COLUMNS } else { "'', CAST(NULL AS text)" };
        let (time, order) = (self.micros("stored_at"), self.key_order("subject"));
        let sql = format!(
            "SELECT {time}, number, kind, subject, reason, caller, request_id, request_hash, {cases} \
             FROM staff_records ORDER BY {order}"
        );
        let keys = restored.request_keys("subject", "staff_records");
        let difference = compare(self.rows::<StaffRow>(sql), keys, |row| (&row.3, &row.6)).await?;

        let records: Result<Vec<_>, _> = difference.lost.into_iter().map(staff::decode_record).collect();
        let mut records = records.map_err(|source| self.error(source))?;
        records.sort_by_key(|record| record.number);
        Ok(records)
    }

    /// Compares the deposits and withdrawals with those of `restored`.
    pub async fn compare_payments(&mut self, restored: &mut RecordReader) -> Result<Difference<Payment>, ReadError> {
        let payments = self.payments(&format!("ORDER BY {}", self.key_order("player")));
        let keys = restored.request_keys("player", PAYMENTS);
        compare(payments, keys, |payment| (&payment.wallet, &payment.request_id)).await
    }

    /// Returns the payments whose encoded record contains `text`.
    pub fn payments_containing(&mut self, text: &str) -> Rows<'_, Payment> {
        let text = hex::encode(text);
        let (postgres, sqlite) =
            (format!("position(decode('{text}', 'hex') IN bytes)"), format!("instr(bytes, x'{text}')"));
        self.payments(&format!("AND {} > 0", self.choose(postgres, sqlite)))
    }

    /// Returns the wallet and the request ID of each withdrawal that takes the chips of a cash-out, and whose request
    /// ID is `out-` followed by that cash-out's sequence number.
    pub fn withdrawals_of_cash_outs(&mut self) -> Rows<'_, (String, String)> {
        // `CROSS JOIN` makes SQLite look up the payments by their key.
        self.rows(
            "SELECT paid.player, paid.request_id FROM wallet_records cash_out CROSS JOIN wallet_records paid \
             WHERE cash_out.table_id IS NOT NULL AND cash_out.amount > 0 AND paid.amount = -cash_out.amount \
                 AND paid.table_id IS NULL AND paid.player = cash_out.player AND paid.actor = 'platform' \
                 AND paid.request_id = 'out-' || cash_out.seq",
        )
    }

    /// Returns the head of the tree that the log's first `size` leaves form. It is smaller if leaves are missing.
    pub async fn log_head(&mut self, size: u64) -> Result<Head, ReadError> {
        let mut tree = Frontier::default();
        let mut leaves = self.rows::<(Vec<u8>,)>(format!("SELECT leaf FROM tlog_leaves WHERE n < {size} ORDER BY n"));
        while let Some((leaf,)) = leaves.try_next().await? {
            tree.push(&leaf);
        }
        Ok(tree.head())
    }

    /// Returns the room's ID, which is the hash of the log's first leaf.
    pub async fn room(&mut self) -> Result<Option<TreeHash>, ReadError> {
        let leaves: Vec<_> = self.rows::<(Vec<u8>,)>("SELECT leaf FROM tlog_leaves WHERE n = 0").try_collect().await?;
        Ok(leaves.first().map(|(leaf,)| TreeHash::of_leaf(leaf)))
    }

    /// Reads how far the database has come, and the staff record with this number.
    pub async fn reach(&mut self, staff_record: i64) -> Result<Reach, ReadError> {
        let sql = Reach::build_query(&self.micros("stored_at")).replace("$1", &staff_record.to_string());
        let rows: Vec<_> = self.rows::<(i64, Option<i64>, Option<i64>)>(sql).try_collect().await?;
        Ok(Reach::from_rows(&rows))
    }

    /// Returns when a restore last ended a hold.
    pub async fn last_release(&mut self) -> Result<Option<Micros>, ReadError> {
        if self.columns("stamps").await?.is_empty() {
            return Ok(None);
        }
        let rows: Vec<_> = self.rows::<(Option<i64>,)>("SELECT max(released_at) FROM stamps").try_collect().await?;
        Ok(rows.first().and_then(|(time,)| time.map(Micros)))
    }

    /// Returns whether the platform's lease is in force or has lapsed, or `None` if the room has never had one.
    pub async fn has_lease(&mut self) -> Result<Option<bool>, ReadError> {
        if self.columns("platform_lease").await?.is_empty() {
            return Ok(None);
        }
        let rows: Vec<_> = self.rows::<(Option<i64>,)>("SELECT renewed_at FROM platform_lease").try_collect().await?;
        Ok(rows.first().map(|(renewed_at,)| renewed_at.is_some()))
    }

    /// Returns the last record of a hand.
    pub async fn last_hand_record(&mut self, hand: HandId) -> Result<Option<RecordRow>, ReadError> {
        let clauses = format!("WHERE hand = {} ORDER BY hand_records.seq DESC LIMIT 1", self.id_literal(hand.0));
        Ok(self.records("hand_records", &clauses).await?.pop())
    }

    /// Returns the currencies that any table has, in order.
    pub async fn table_currencies(&mut self) -> Result<Vec<String>, ReadError> {
        let sql = "SELECT DISTINCT currency FROM tables ORDER BY currency";
        self.rows(sql).map_ok(|(currency,): (String,)| currency).try_collect().await
    }

    /// Returns all tables, including closed ones.
    pub fn latest_table_records(&mut self) -> Rows<'_, LatestRecord> {
        type Columns = (Vec<u8>, Option<Vec<u8>>, bool, i64, i64, Vec<u8>, Vec<u8>);
        let ids = self.choose("uuid_send(id), uuid_send(hand)", "id, hand");
        let sql = format!(
            "SELECT {ids}, hand_open, CAST(record.seq AS bigint), {}, record.hash, bytes \
             FROM tables JOIN table_records record ON table_id = id AND record.seq = tables.seq",
            self.micros("stored_at")
        );

        // Both kinds of database ensure that an ID has 16 bytes.
        let decode = |(table, hand, is_hand_open, seq, at, hash, bytes): Columns| LatestRecord {
            table: TableId(table.try_into().unwrap_or_default()),
            hand: hand.and_then(|hand| hand.try_into().ok()).map(HandId),
            is_hand_open,
            row: RecordRow { seq, stored_at: Micros(at), hash, bytes },
        };
        self.rows(sql).map_ok(decode).boxed()
    }

    /// Returns a table's records from the sequence number `first` on, in order.
    pub async fn table_records(&mut self, table: TableId, first: i64) -> Result<Vec<RecordRow>, ReadError> {
        let clauses =
            format!("WHERE table_id = {} AND seq >= {first} ORDER BY table_records.seq", self.id_literal(table.0));
        self.records("table_records", &clauses).await
    }

    async fn records(&mut self, table: &str, clauses: &str) -> Result<Vec<RecordRow>, ReadError> {
        let sql =
            format!("SELECT CAST(seq AS bigint), {}, hash, bytes FROM {table} {clauses}", self.micros("stored_at"));
        let decode = |(seq, at, hash, bytes): (i64, i64, Vec<u8>, Vec<u8>)| RecordRow {
            seq,
            stored_at: Micros(at),
            hash,
            bytes,
        };
        self.rows(sql).map_ok(decode).try_collect().await
    }

    /// Returns the names of the columns of `staff_records`. Fails if there is no such table.
    async fn staff_columns(&mut self) -> Result<Vec<String>, ReadError> {
        let columns = self.columns("staff_records").await?;
        if columns.is_empty() {
            let why = "it has no table staff_records, so it is not a room's database, or its schema is older than 17";
            return Err(self.error(StoreError::Unusable(why.to_owned())));
        }
        Ok(columns)
    }

    /// Returns the names of a table's columns, which are none if there is no such table.
    async fn columns(&mut self, table: &str) -> Result<Vec<String>, ReadError> {
        let sql = self.choose(
            format!("SELECT attname::text FROM pg_attribute WHERE attrelid = to_regclass('{table}')"),
            format!("SELECT name FROM pragma_table_info('{table}')"),
        );
        self.rows(sql).map_ok(|(name,): (String,)| name).try_collect().await
    }

    fn id_literal(&self, id: [u8; 16]) -> String {
        format!("{}'{}'", self.choose("", "x"), hex::encode(id))
    }

    /// `clauses` is the SQL that follows the condition.
    fn payments(&mut self, clauses: &str) -> Rows<'_, Payment> {
        type Columns = (String, String, i64, i64, i64, Vec<u8>);
        let time = self.micros("stored_at");
        let sql =
            format!("SELECT player, request_id, CAST(seq AS bigint), {time}, amount, bytes FROM {PAYMENTS} {clauses}");

        let decode = |(wallet, request_id, seq, at, amount, bytes): Columns| Payment {
            wallet,
            request_id,
            seq,
            stored_at: Micros(at),
            amount,
            bytes,
        };
        self.rows(sql).map_ok(decode).boxed()
    }

    fn request_keys(&mut self, owner: &str, source: &str) -> Rows<'_, (String, String)> {
        self.rows(format!("SELECT {owner}, request_id FROM {source} ORDER BY {}", self.key_order(owner)))
    }

    /// Returns the SQL that sorts idempotency keys as Rust compares them, whatever the collation and encoding are.
    fn key_order(&self, owner: &str) -> String {
        let postgres = format!("convert_to({owner}, 'UTF8'), convert_to(request_id, 'UTF8')");
        self.choose(postgres, format!("{owner}, request_id"))
    }

    /// Returns the SQL for a time in microseconds.
    fn micros(&self, time: &str) -> String {
        self.choose(format!("(extract(epoch FROM {time}) * 1000000)::bigint"), time.to_owned())
    }

    fn choose<T>(&self, postgres: T, sqlite: T) -> T {
        if matches!(self.transaction, Transaction::Postgres(_)) { postgres } else { sqlite }
    }

    fn error(&self, source: StoreError) -> ReadError {
        ReadError { database: self.name.clone(), source }
    }

    /// Streams the rows of a query. The statement is not kept, because a pooler may share its session afterwards.
    fn rows<R>(&mut self, sql: impl Display) -> Rows<'_, R>
    where
        R: for<'r> FromRow<'r, PgRow> + for<'r> FromRow<'r, SqliteRow> + Send + Unpin + 'static,
    {
        let sql = AssertSqlSafe(sql.to_string());
        let rows: BoxStream<'_, Result<R, StoreError>> = match &mut self.transaction {
            Transaction::Postgres(conn) => {
                query_as(sql).persistent(false).fetch(conn).map_err(postgres::snapshot::read_error).boxed()
            }
            Transaction::Sqlite(Snapshot { conn, .. }) => {
                query_as(sql).persistent(false).fetch(conn).map_err(sqlite::snapshot::read_error).boxed()
            }
        };
        let name = &self.name;
        rows.map_err(move |source| ReadError { database: name.clone(), source }).boxed()
    }
}

/// Compares by idempotency key, because the restored database reuses the numbers of lost records. Both streams must be
/// sorted by that key. Only the lost rows are kept in memory.
async fn compare<R>(
    mut old: Rows<'_, R>,
    mut restored: Rows<'_, (String, String)>,
    key_of: impl Fn(&R) -> (&String, &String),
) -> Result<Difference<R>, ReadError> {
    let mut difference = Difference { lost: Vec::new(), added: 0 };
    // Start both queries together, because a server sorts all rows before it returns the first one.
    let (mut next_row, mut next_key) = tokio::try_join!(old.try_next(), restored.try_next())?;
    let mut is_key_shared = false;

    loop {
        let key = next_key.as_ref().map(|(owner, request_id)| (owner, request_id));
        if let Some(row) = next_row.take_if(|row| key.is_none_or(|key| key_of(row) <= key)) {
            is_key_shared = key == Some(key_of(&row));
            if !is_key_shared {
                difference.lost.push(row);
            }
            next_row = old.try_next().await?;
        } else if key.is_some() {
            difference.added += u64::from(!is_key_shared);
            is_key_shared = false;
            next_key = restored.try_next().await?;
        } else {
            return Ok(difference);
        }
    }
}

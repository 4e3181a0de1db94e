//! Stamps in SQLite. A file has one writer and no server, so it never changes under a dealer, and has no stamps of
//! dealers.

use async_trait::async_trait;
use sqlx::{SqliteConnection, query, query_as, query_scalar};

use super::SqliteStore;
use super::connection::begin_write;
use super::error::to_store_error;
use crate::record::Micros;
use crate::store::interface::StoreError;
use crate::store::interface::stamps::{Instance, StampStore, Stamps};
use crate::world::Stopwatch;

/// A dealer's file always has a write-ahead log, and the copy that `backup` writes never has one.
const IS_BACKUP: &str = "SELECT journal_mode <> 'wal' AND EXISTS (SELECT 1 FROM sqlite_schema WHERE name = 'wallets') \
     FROM pragma_journal_mode";

pub(super) async fn is_backup(conn: &mut SqliteConnection) -> Result<bool, sqlx::Error> {
    query_scalar(IS_BACKUP).fetch_one(conn).await
}

pub(super) async fn stamp_as_copy(conn: &mut SqliteConnection) -> Result<(), sqlx::Error> {
    query("INSERT INTO stamps (is_copy) VALUES (1)").execute(conn).await.map(drop)
}

#[async_trait]
impl StampStore for SqliteStore {
    fn address(&self) -> String {
        self.path.display().to_string()
    }

    fn may_have_left(&self, _: Instance, _: Stopwatch) -> bool {
        false
    }

    async fn read_instance(&self) -> Result<Instance, StoreError> {
        Ok(Instance::default())
    }

    async fn read_stamps(&self) -> Result<Stamps, StoreError> {
        let mut connection = self.connection.lock().await;
        // A reader does not migrate a file.
        let tables: Vec<(i64,)> =
            connection.fetch_rows(query_as("SELECT 1 FROM sqlite_schema WHERE name = 'stamps'")).await?;
        let sql = "SELECT is_copy, lost, released_at FROM stamps ORDER BY released_at";
        let rows: Vec<(bool, Option<String>, Option<i64>)> =
            if tables.is_empty() { Vec::new() } else { connection.fetch_rows(query_as(sql)).await? };

        Ok(Stamps {
            is_empty: rows.is_empty(),
            is_copy: self.reads_backup || rows.iter().any(|(is_copy, ..)| *is_copy),
            releases: rows.iter().filter_map(|(.., released_at)| released_at.map(Micros)).collect(),
            lost: rows.into_iter().find_map(|(_, lost, _)| lost),
            ..Stamps::default()
        })
    }

    async fn add_stamp(&self, _: &Stamps, lost: Option<&str>) -> Result<(), StoreError> {
        let add = query_as::<_, ()>("INSERT INTO stamps (lost) VALUES (?)").bind(lost);
        self.connection.lock().await.fetch_rows(add).await.map(drop)
    }

    async fn replace_stamps(&self, release: Option<Micros>) -> Result<(), StoreError> {
        let statements = [
            "DELETE FROM stamps WHERE released_at IS NULL AND (lost IS NULL OR ?1 IS NOT NULL)",
            "INSERT INTO stamps (released_at) SELECT ?1 WHERE ?1 IS NOT NULL",
        ];

        let mut connection = self.connection.lock().await;
        let conn = connection.get_or_reconnect().await?;
        let replace = async {
            let mut transaction = begin_write(conn).await?;
            for sql in statements {
                query(sql).bind(release.map(|time| time.0)).execute(&mut *transaction).await?;
            }
            transaction.commit().await
        };
        replace.await.map_err(to_store_error)
    }
}

//! Stamps in SQLite. A file has one writer and no server, so it never changes under a dealer, and has no stamps of
//! dealers.
//!
//! Instead, the file's header has a stamp of its birth time, in `user_version`. A copy keeps that stamp, but is born
//! later. A rename, a reboot and `VACUUM` change neither.

use std::io;
use std::path::Path;
use std::time::{Duration, UNIX_EPOCH};

use async_trait::async_trait;
use sqlx::{AssertSqlSafe, query, query_as};

use super::SqliteStore;
use super::connection::begin_write;
use super::error::to_store_error;
use crate::record::Micros;
use crate::store::interface::StoreError;
use crate::store::interface::stamps::{Instance, Reach, StampStore, Stamps};
use crate::world::Stopwatch;

/// The stamp of a file that has none.
const UNSTAMPED: i64 = 0;

/// Longer than one tick of the clock from which file systems take their times.
const CLOCK_TICK: Duration = Duration::from_millis(20);

/// Returns the file's birth time in milliseconds, reduced to a positive number of 31 bits. Returns `None` if the file
/// system has no birth times.
pub(super) fn read_birth(path: &Path) -> Option<i64> {
    let born = path.metadata().ok()?.created().ok()?.duration_since(UNIX_EPOCH).ok()?;
    Some(1 + i64::try_from(born.as_millis()).ok()? % i64::from(i32::MAX))
}

/// Whether a file beside this one keeps its birth time when it is changed. Under wine, for example, it does not.
async fn has_stable_birth(path: &Path) -> io::Result<bool> {
    let trial = tempfile::tempfile_in(crate::os::files::parent_folder(path))?;
    let born = trial.metadata()?.created()?;
    tokio::time::sleep(CLOCK_TICK).await;
    trial.set_modified(born + Duration::from_hours(1))?;
    Ok(trial.metadata()?.created()? == born)
}

impl SqliteStore {
    /// Returns the statement that stamps the file as the original. It removes the stamp if that could not be checked.
    async fn build_birth_stamp(&self) -> AssertSqlSafe<String> {
        let is_stable = has_stable_birth(&self.path).await.unwrap_or(false);
        AssertSqlSafe(format!("PRAGMA user_version = {}", self.birth.filter(|_| is_stable).unwrap_or(UNSTAMPED)))
    }

    async fn read_birth_stamp(&self) -> Result<i64, StoreError> {
        let rows: Vec<(i64,)> = self.connection.lock().await.fetch_rows(query_as("PRAGMA user_version")).await?;
        Ok(rows.first().map_or(UNSTAMPED, |(stamp,)| *stamp))
    }

    /// Stamps a new file, or one of an older release.
    pub(super) async fn stamp_if_unstamped(&self) -> Result<(), StoreError> {
        if self.birth.is_none() || self.read_birth_stamp().await? != UNSTAMPED {
            return Ok(());
        }
        let stamp = query_as::<_, ()>(self.build_birth_stamp().await).persistent(false);
        self.connection.lock().await.fetch_rows(stamp).await.map(drop)
    }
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
        let stamp = self.read_birth_stamp().await?;
        let is_reborn = stamp != UNSTAMPED && self.birth.is_some_and(|birth| birth != stamp);

        let mut connection = self.connection.lock().await;
        // A reader does not migrate a file.
        let tables: Vec<(i64,)> =
            connection.fetch_rows(query_as("SELECT 1 FROM sqlite_schema WHERE name = 'stamps'")).await?;
        let sql = "SELECT is_copy, lost, released_at FROM stamps ORDER BY released_at";
        let rows: Vec<(bool, Option<String>, Option<i64>)> =
            if tables.is_empty() { Vec::new() } else { connection.fetch_rows(query_as(sql)).await? };

        Ok(Stamps {
            is_empty: rows.is_empty(),
            is_copy: is_reborn || self.reads_backup || rows.iter().any(|(is_copy, ..)| *is_copy),
            releases: rows.iter().filter_map(|(.., released_at)| released_at.map(Micros)).collect(),
            lost: rows.into_iter().find_map(|(_, lost, _)| lost),
            ..Stamps::default()
        })
    }

    async fn read_reach(&self, staff_record: i64) -> Result<Reach, StoreError> {
        let mut connection = self.connection.lock().await;
        let tables: Vec<(i64,)> =
            connection.fetch_rows(query_as("SELECT 1 FROM sqlite_schema WHERE name = 'staff_records'")).await?;
        // A reader does not migrate a file.
        let absent =
            if tables.is_empty() { "WITH staff_records (number, stored_at) AS (VALUES (NULL, NULL)) " } else { "" };
        let sql = AssertSqlSafe(absent.to_owned() + &Reach::build_query("stored_at"));
        Ok(Reach::from_rows(&connection.fetch_rows(query_as(sql).bind(staff_record)).await?))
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
        let birth_stamp = self.build_birth_stamp().await;

        let mut connection = self.connection.lock().await;
        let conn = connection.get_or_reconnect().await?;
        let replace = async {
            let mut transaction = begin_write(conn).await?;
            for sql in statements {
                query(sql).bind(release.map(|time| time.0)).execute(&mut *transaction).await?;
            }
            query(birth_stamp).persistent(false).execute(&mut *transaction).await?;
            transaction.commit().await
        };
        replace.await.map_err(to_store_error)
    }
}

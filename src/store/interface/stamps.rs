//! Stamps, which reveal that a database is a copy or has a new address, and which store that the room is held.
//! [`crate::tlog::hold`] decides what they mean.

use async_trait::async_trait;

use super::error::StoreError;
use super::state::Epoch;
use crate::record::Micros;
use crate::world::Stopwatch;

/// Identifies one database during one run of its server. Every restore and every failover changes it.
#[derive(Clone, Copy, PartialEq, Eq, Debug, Default)]
pub struct Instance {
    pub epoch: Epoch,
    /// The database's OID, which changes if a copy takes the database's name while the server keeps running.
    pub database: i64,
    /// Promotion keeps the epoch, so it changes only this field.
    pub is_standby: bool,
}

/// What all stamps of a database say together.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
#[expect(clippy::struct_excessive_bools, reason = "they are independent facts")]
pub struct Stamps {
    /// Where the stamps were read.
    pub instance: Instance,
    /// Whether there are no stamps.
    pub is_empty: bool,
    /// Why the room is held, if that was stored.
    pub lost: Option<String>,
    /// Whether the stamps were written in another database, or the SQLite file is a backup or was copied.
    pub is_copy: bool,
    /// Whether dealers have served this database, but none at this address, and none during this run of the server.
    pub is_elsewhere: bool,
    /// Whether this store can write, and no stamp has both its address and this run of the server.
    pub needs_stamp: bool,
    /// Whether this store can add records, but no stamps. A dealer could then play, but could not store a hold.
    pub lacks_privilege: bool,
    /// When restores have ended a hold, oldest first.
    pub releases: Vec<Micros>,
}

impl Stamps {
    pub fn last_release(&self) -> Option<Micros> {
        self.releases.last().copied()
    }
}

/// Identifies a staff record. A database that has gone back reuses the number, but not the time.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub struct StaffMark {
    pub number: i64,
    pub at: Micros,
}

/// How far a database has come.
#[derive(Clone, PartialEq, Eq, Debug, Default)]
pub struct Reach {
    /// The number of leaves in the log.
    pub leaves: u64,
    /// The staff record that was asked for, if it exists, and then the newest one.
    pub staff_records: Vec<StaffMark>,
}

impl Reach {
    /// Returns the query of both stores, which takes a staff record's number. `time` is that record's time.
    pub(in crate::store) fn build_query(time: &str) -> String {
        format!(
            "SELECT (SELECT coalesce(max(n) + 1, 0) FROM tlog_leaves), number, {time} FROM (SELECT 1) AS one \
             LEFT JOIN staff_records ON number IN ($1, (SELECT max(number) FROM staff_records)) ORDER BY number"
        )
    }

    pub(in crate::store) fn from_rows(rows: &[(i64, Option<i64>, Option<i64>)]) -> Reach {
        let marks = rows.iter().filter_map(|&(_, number, at)| Some(StaffMark { number: number?, at: Micros(at?) }));
        Reach { leaves: rows.first().map_or(0, |(leaves, ..)| leaves.unsigned_abs()), staff_records: marks.collect() }
    }
}

/// Access to a database's stamps.
#[async_trait]
pub trait StampStore: Send + Sync {
    /// Returns the hosts, ports and database name of the URL, or the path of the file.
    fn address(&self) -> String;

    /// Whether statements may reach another instance than `seen`, which they reached when `since` started. This runs no
    /// statement.
    fn may_have_left(&self, seen: Instance, since: Stopwatch) -> bool;

    /// Reads which instance statements reach. This waits for no table.
    async fn read_instance(&self) -> Result<Instance, StoreError>;

    async fn read_stamps(&self) -> Result<Stamps, StoreError>;

    /// Reads how far the database has come, and the staff record with this number. Fails with `Busy` instead of waiting
    /// for a lock.
    async fn read_reach(&self, staff_record: i64) -> Result<Reach, StoreError>;

    /// Adds this store's stamp, or with `lost` a hold. Fails with `Conflict` if the instance or its last release
    /// differs from `seen`, because what the caller has checked then does not apply.
    async fn add_stamp(&self, seen: &Stamps, lost: Option<&str>) -> Result<(), StoreError>;

    /// Makes this database the original, at any address, in one write. With the time of a release, which must be later
    /// than all earlier ones, this also removes a stored hold.
    async fn replace_stamps(&self, release: Option<Micros>) -> Result<(), StoreError>;

    /// Stores a hold, unless there is one.
    async fn mark_lost(&self, cause: &str) -> Result<(), StoreError> {
        let stamps = self.read_stamps().await?;
        if stamps.lost.is_some() { Ok(()) } else { self.add_stamp(&stamps, Some(cause)).await }
    }
}

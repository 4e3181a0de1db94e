//! Stamps in Postgres. Each statement begins with `instance.sql`, so that it knows where it runs.

use async_trait::async_trait;
use sqlx::postgres::PgRow;
use sqlx::{AssertSqlSafe, FromRow, Row as _, query, query_as};

use super::PostgresStore;
use super::link::pool::TypedQuery;
use crate::record::Micros;
use crate::store::interface::stamps::{Instance, Reach, StampStore, Stamps};
use crate::store::interface::{Epoch, StoreError};
use crate::world::Stopwatch;

macro_rules! with_instance {
    ($file:literal) => {
        concat!("WITH instance AS (\n", include_str!("instance.sql"), ")\n", include_str!($file))
    };
}

impl FromRow<'_, PgRow> for Instance {
    fn from_row(row: &PgRow) -> Result<Instance, sqlx::Error> {
        let epoch = Epoch(row.try_get("epoch")?);
        Ok(Instance { epoch, database: row.try_get("database")?, is_standby: row.try_get("is_standby")? })
    }
}

impl FromRow<'_, PgRow> for Stamps {
    fn from_row(row: &PgRow) -> Result<Stamps, sqlx::Error> {
        let flag = |name| row.try_get::<bool, _>(name);
        Ok(Stamps {
            instance: Instance::from_row(row)?,
            is_empty: flag("is_empty")?,
            lost: row.try_get("lost")?,
            is_copy: flag("is_copy")?,
            is_elsewhere: flag("is_elsewhere")?,
            needs_stamp: flag("can_write")? && !flag("has_stamp")?,
            lacks_privilege: flag("can_write")? && !flag("may_insert")?,
            releases: row.try_get::<Vec<i64>, _>("releases")?.into_iter().map(Micros).collect(),
        })
    }
}

pub(super) fn stamps_query(address: &str) -> TypedQuery<Stamps> {
    query_as(with_instance!("read.sql")).bind(address.to_owned())
}

fn require_row<T>(mut rows: Vec<T>) -> Result<T, StoreError> {
    rows.pop().ok_or_else(|| StoreError::Unusable("the server does not identify itself".to_owned()))
}

#[async_trait]
impl StampStore for PostgresStore {
    fn address(&self) -> String {
        self.pool.servers.address()
    }

    fn may_have_left(&self, seen: Instance, since: Stopwatch) -> bool {
        let servers = &self.pool.servers;
        let has_other_server = servers.in_use().is_some_and(|server| {
            if server.identity.is_standby() {
                !seen.is_standby
            } else {
                seen.is_standby || server.identity.start != seen.epoch
            }
        });
        // A database can be renamed or dropped only while nobody is connected to it.
        has_other_server || servers.has_connected_within(since.elapsed())
    }

    async fn read_instance(&self) -> Result<Instance, StoreError> {
        require_row(self.pool.read(|| query_as(include_str!("instance.sql"))).await?)
    }

    async fn read_stamps(&self) -> Result<Stamps, StoreError> {
        let address = self.address();
        require_row(self.pool.read_unless_locked(|| stamps_query(&address)).await?)
    }

    async fn read_reach(&self, staff_record: i64) -> Result<Reach, StoreError> {
        let sql = Reach::build_query("(extract(epoch FROM stored_at) * 1000000)::bigint");
        let rows = self.pool.read_unless_locked(|| query_as(AssertSqlSafe(sql.clone())).bind(staff_record)).await?;
        Ok(Reach::from_rows(&rows))
    }

    async fn add_stamp(&self, seen: &Stamps, lost: Option<&str>) -> Result<(), StoreError> {
        let add: TypedQuery<(i64,)> = query_as(with_instance!("add.sql"))
            .bind(seen.instance.epoch.0)
            .bind(seen.instance.database)
            .bind(seen.last_release().map(|time| time.0))
            .bind(lost.is_none().then(|| self.address()))
            .bind(lost.map(str::to_owned));
        // A dealer must be able to start while the standby is down, and it replaces a stamp that a failover loses.
        let skip_standby = lost.is_none().then(|| query("SELECT set_config('synchronous_commit', 'local', true)"));

        let added = self.pool.write_with_preconditions(skip_standby.into_iter().collect(), add).await?;
        if added.is_empty() { Err(StoreError::Conflict) } else { Ok(()) }
    }

    async fn replace_stamps(&self, release: Option<Micros>) -> Result<(), StoreError> {
        let replace = query_as::<_, ()>(with_instance!("replace.sql")).bind(release.map(|time| time.0));
        self.pool.write(replace).await.map(drop)
    }
}

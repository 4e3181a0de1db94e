//! Restores what a copy of a database can lack: its rights, and the positions of its sequences.

use sqlx::{AssertSqlSafe, PgConnection};

use super::failed;
use crate::store::StoreError;
use crate::store::postgres::link::pool::Rows;

/// What was wrong with a database, and is right now.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Repaired {
    pub rights: bool,
    pub sequences: bool,
}

/// The statements that would restore the rights. It fits only the schema of this build.
pub(super) fn missing_rights() -> Rows<(String,)> {
    sqlx::query_as(include_str!("missing_rights.sql"))
}

/// The triggers and keys that the schema of this build lacks.
pub(super) fn missing_guards() -> Rows<(String,)> {
    sqlx::query_as(include_str!("missing_guards.sql"))
}

/// What to say about [`missing_guards`], if there are any.
pub(super) fn incomplete(missing: &[(String,)]) -> Option<String> {
    let ((first,), count) = (missing.first()?, missing.len());
    Some(format!(
        "the schema is not complete: {first} is missing or disabled ({count} in all). If a restore has failed, \
         repeat it into an empty database"
    ))
}

/// Changes nothing in a sound database.
pub(super) async fn run(conn: &mut PgConnection) -> Result<Repaired, StoreError> {
    // First, because the missing rights keep dealers out of such a database.
    if let Some(why) = incomplete(&missing_guards().fetch_all(&mut *conn).await.map_err(failed)?) {
        return Err(StoreError::Unusable(why));
    }
    let missing = missing_rights().fetch_all(&mut *conn).await.map_err(failed)?;
    for (statement,) in &missing {
        sqlx::raw_sql(AssertSqlSafe(statement.as_str())).execute(&mut *conn).await.map_err(failed)?;
    }
    // For another role than the owner, Postgres only warns.
    if let Some((statement,)) = missing_rights().fetch_all(&mut *conn).await.map_err(failed)?.first() {
        return Err(StoreError::Unusable(format!("it needs `{statement}`: run `migrate` as the owner of the schema")));
    }
    let sql = "SELECT razz_mend_sequence('hand_ends'), razz_mend_sequence('tlog_queue_id_seq')";
    let (ends, queue): (bool, bool) = sqlx::query_as(sql).fetch_one(conn).await.map_err(failed)?;
    Ok(Repaired { rights: !missing.is_empty(), sequences: ends || queue })
}

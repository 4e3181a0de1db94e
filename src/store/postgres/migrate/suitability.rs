//! Checks that a database can hold the schema, before anything is created in it.

use sqlx::PgConnection;

use super::migration_error;
use crate::store::interface::StoreError;
use crate::store::shared::migrations;

/// The oldest supported version of Postgres, as in `server_version_num`.
const MIN_SERVER_VERSION: i64 = 150_000;

/// The encodings that can store any text. `SQL_ASCII` does no conversion, so it keeps the dealer's UTF-8 as it is.
const COMPLETE_ENCODINGS: [&str; 2] = ["UTF8", "SQL_ASCII"];

/// The prefix of the other encodings that have the em dash, with which each signature of a checkpoint begins.
const ENCODINGS_WITH_EM_DASH: [&str; 2] = ["WIN125", "WIN874"];

const USE_UTF8: &str = "create the database with `CREATE DATABASE NAME ENCODING 'UTF8' TEMPLATE template0`";

/// The maximum number of names that a message lists.
const MAX_NAMES: usize = 3;

pub(super) fn check_server_version(version: i64) -> Result<(), StoreError> {
    if version >= MIN_SERVER_VERSION {
        return Ok(());
    }
    Err(StoreError::Unusable(format!("Postgres {} is not supported: use version 15 or newer", version / 10_000)))
}

/// What any role can read about a database.
pub(super) struct DatabaseFacts {
    server_version: i64,
    encoding: String,
    /// Whether any release of the dealer has created its schema here.
    pub has_schema: bool,
    /// The names of the tables and views in the schema `public`.
    tables: Vec<String>,
    /// The names of all relations and types there, which a new table's name must differ from.
    names: Vec<String>,
}

impl DatabaseFacts {
    pub async fn read(conn: &mut PgConnection) -> Result<DatabaseFacts, StoreError> {
        let query = sqlx::query_as(include_str!("suitability.sql")).persistent(false);
        let (server_version, encoding, has_schema, tables, names) =
            query.fetch_one(conn).await.map_err(migration_error)?;
        Ok(DatabaseFacts { server_version, encoding, has_schema, tables, names })
    }

    /// Rejects a database in which a new installation cannot work. Otherwise returns the warnings about it.
    pub fn check(&self) -> Result<Vec<String>, StoreError> {
        check_server_version(self.server_version)?;

        let mut warnings = Vec::new();
        let encoding = self.encoding.as_str();
        if !COMPLETE_ENCODINGS.contains(&encoding) {
            let problem = format!("the database has the encoding {encoding}, which cannot store");
            if !ENCODINGS_WITH_EM_DASH.iter().any(|prefix| encoding.starts_with(prefix)) {
                return Err(StoreError::Unusable(format!("{problem} the signed log: {USE_UTF8}")));
            }
            warnings.push(format!("{problem} every name or reason in a staff record. To avoid that, {USE_UTF8}"));
        }

        if self.has_schema {
            return Ok(warnings);
        }
        let taken: Vec<&str> =
            migrations::postgres_relations().filter(|name| self.names.iter().any(|other| other == name)).collect();
        if !taken.is_empty() {
            return Err(StoreError::Unusable(format!(
                "another application already uses names that the dealer's schema needs ({}): use an empty database",
                list_names(&taken)
            )));
        }

        if !self.tables.is_empty() {
            warnings.push(format!(
                "the database has tables of another application ({}). The dealer gets no rights to them, but its \
                 backups and restores include them, so it should have its own database",
                list_names(&self.tables)
            ));
        }
        Ok(warnings)
    }
}

fn list_names(names: &[impl AsRef<str>]) -> String {
    let listed: Vec<String> = names.iter().take(MAX_NAMES).map(|name| format!("{:?}", name.as_ref())).collect();
    match names.len().saturating_sub(MAX_NAMES) {
        0 => listed.join(", "),
        more => format!("{} and {more} more", listed.join(", ")),
    }
}

//! Compares a database's schema with the one that the migrations create.
//!
//! The records alone do not determine a dealer's answers. With a row security policy, a rounding column type or a lost
//! unique key, the same records give other books. Checking the schema once is simpler than hardening every query.

use async_trait::async_trait;

use crate::store::interface::error::StoreError;

/// Reads only the catalogue, unless a method says otherwise.
#[async_trait]
pub trait SchemaAudit: Send + Sync {
    /// Lists the differences that can change an answer, including missing keys. Returns `Unusable` if this login may
    /// not read the catalogue.
    async fn compare_schema(&self) -> Result<SchemaComparison, StoreError>;

    /// Lists the unique keys that the database does not enforce. A login that may not read the catalogue gets a
    /// warning in the log, and an empty list.
    async fn missing_keys(&self) -> Result<Vec<MissingKey>, StoreError>;

    /// Reads the whole database, and describes where its rows contradict a declaration that the planner takes on
    /// trust. Do not reword these sentences, because acknowledgements match their text.
    async fn find_false_declarations(&self) -> Result<Vec<String>, StoreError>;

    /// Reads the whole database, and describes the first places where an index or a page is inconsistent. Only SQLite
    /// does this, because the owner of its file can write any index.
    async fn check_integrity(&self) -> Result<Vec<String>, StoreError> {
        Ok(Vec::new())
    }
}

#[derive(Default, Debug)]
pub struct SchemaComparison {
    /// One sentence for each difference. Do not reword them, because acknowledgements match their text.
    pub differences: Vec<String>,
    /// The unknown objects of a schema that is newer than this build. A later migration may have added them.
    pub newer_objects: Vec<String>,
}

impl SchemaComparison {
    /// Adds a difference for each key, except for those of missing tables, which are a difference already.
    pub(in crate::store) fn add_missing_keys(&mut self, keys: Vec<MissingKey>) {
        for MissingKey { name, repair } in keys {
            self.differences.extend(repair.map(|sql| format!("{name} is missing or disabled. Repair it with `{sql}`")));
        }
    }
}

/// A primary key or unique index that is missing, or that no longer rejects duplicates at once.
#[derive(Debug)]
pub struct MissingKey {
    /// A noun phrase, such as "the primary key of wallets".
    pub name: String,
    /// The statements that create the key. `None` if its table is missing too.
    pub repair: Option<String>,
}

/// Returns the error for a schema that lacks any triggers or keys, with the repair of the keys.
pub(crate) fn require_complete_schema(triggers: &[(String,)], keys: &[MissingKey]) -> Result<(), StoreError> {
    let mut names = triggers.iter().map(|(name,)| name).chain(keys.iter().map(|key| &key.name));
    let Some(first) = names.next() else { return Ok(()) };
    let count = triggers.len() + keys.len();
    let problem = format!(
        "the schema is not complete: {first} is missing or disabled ({count} in all). If a restore failed, \
         restore again into an empty database"
    );

    let repairs: Option<Vec<&str>> = keys.iter().map(|key| key.repair.as_deref()).collect();
    let Some(repairs) = repairs.filter(|repairs| !repairs.is_empty()) else {
        return Err(StoreError::Unusable(problem));
    };
    Err(StoreError::Unusable(format!(
        "{problem}. Otherwise run this SQL as the database's owner:\n{}\nIf duplicate rows block it, something was \
         stored twice. Delete nothing: make a backup, run `razz-dealer reconcile`, and follow \"A unique key is \
         missing\" in docs/operate/restore.md",
        repairs.join("\n")
    )))
}

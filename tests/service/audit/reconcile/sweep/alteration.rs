//! Applies one alteration to a copy of the room, and takes it back.

use std::sync::Arc;

use razz_dealer::internal::dealer::TableRequest;
use razz_dealer::internal::engine::Viewer;
use razz_dealer::internal::store::{Store, StoreError};
use razz_dealer::internal::world::World;
use sqlx::error::{DatabaseError, ErrorKind};
use support::test_dealer::{chips, context};

use super::database::{Location, Owner};
use super::room::{DAY, PRIVATE, Room, backdate_sql, new_dealer, table_id};

#[derive(Debug)]
pub enum Alteration {
    Row(RowChange),
    /// Any SQL, which must not fail.
    Script(String),
    /// A deposit that a dealer makes now, with both of its times two days ago.
    BackdatedDeposit,
    /// The settlement of yesterday's open hand, with both of its times yesterday.
    BackdatedSettlement,
}

/// A statement that changes, adds or deletes one row.
#[derive(Debug)]
pub struct RowChange {
    pub table: String,
    /// The kind of the row that is changed, copied or deleted.
    pub kind: String,
    /// The name of the changed column, or [`COPY`] or [`DELETE`].
    pub target: String,
    pub sql: String,
}

pub const COPY: &str = "(copy)";
pub const DELETE: &str = "(delete)";

/// What became of an alteration.
#[derive(PartialEq, Eq)]
pub enum Applied {
    Yes,
    /// The row already had that value, or the column's type, the partitions or an index cannot hold it.
    Impossible,
}

/// An altered copy of the room.
pub struct Sandbox {
    pub location: Location,
    pub owner: Owner,
    /// The statements that removed constraints, because they refused the alteration.
    pub dropped: Vec<String>,
    /// The statements that take the alteration back, last one first. `None` if a new copy is needed.
    undo: Option<Vec<String>>,
    /// The auditor's store. It stays open between alterations of rows, because new Postgres sessions are slow.
    store: Option<Arc<dyn Store>>,
}

impl Sandbox {
    pub async fn new(room: &Room) -> Sandbox {
        let location = room.location.copy().await;
        let owner = location.connect().await;
        Sandbox { location, owner, dropped: Vec::new(), undo: Some(Vec::new()), store: None }
    }

    pub async fn apply(&mut self, alteration: &Alteration) -> Applied {
        let sql = match alteration {
            Alteration::Row(change) => return self.change_row(change).await,
            Alteration::Script(sql) => sql.clone(),
            Alteration::BackdatedDeposit => self.commit_in_the_past(alteration, 2 * DAY).await,
            Alteration::BackdatedSettlement => self.commit_in_the_past(alteration, DAY).await,
        };
        self.forbid_reuse().await;
        self.owner.run_without_triggers(&sql).await.unwrap_or_else(|error| panic!("{sql}: {error}"));
        Applied::Yes
    }

    pub async fn audit_store(&mut self) -> Result<Arc<dyn Store>, StoreError> {
        let store = match self.store.take() {
            Some(store) => store,
            None => self.location.open_for_audit().await?,
        };
        Ok(Arc::clone(self.store.insert(store)))
    }

    /// Closes the auditor's store, and makes [`Sandbox::reset`] take a new copy. Call this before starting a dealer.
    pub async fn forbid_reuse(&mut self) {
        self.undo = None;
        if let Some(store) = self.store.take() {
            store.close().await;
        }
    }

    /// Returns an unaltered copy of the room.
    pub async fn reset(mut self, room: &Room) -> Sandbox {
        let Some(undo) = self.undo.replace(Vec::new()) else {
            self.close().await;
            return Sandbox::new(room).await;
        };
        for sql in undo.iter().rev() {
            self.owner.run_without_triggers(sql).await.unwrap_or_else(|error| panic!("{sql}: {error}"));
        }
        self.dropped.clear();
        self
    }

    pub async fn close(mut self) {
        self.forbid_reuse().await;
        self.owner.close().await;
    }

    /// Lets a dealer whose clock is `age` behind commit, and returns the SQL that gives the new rows that time too.
    async fn commit_in_the_past(&self, alteration: &Alteration, age: i64) -> String {
        // SQLite rounds `stored_at` down to a millisecond.
        let since = World::system().now() - 1_000;
        let store = self.location.open().await.expect("a store");
        let dealer = new_dealer(&store, age);
        if matches!(alteration, Alteration::BackdatedDeposit) {
            dealer.deposit(support::wallet_key("ghost"), chips(7_000), &context()).await.expect("deposited");
        } else {
            let settle = TableRequest::Settle { hand: 2 };
            dealer.play(table_id(PRIVATE), &context(), &settle, &Viewer::Public).await.expect("settled");
        }
        store.close().await;
        backdate_sql(&self.owner, since, age)
    }

    /// Runs the statement, and drops only those constraints that refuse it.
    async fn change_row(&mut self, RowChange { table, sql, .. }: &RowChange) -> Applied {
        // A store reads the list of migrations only when it is opened.
        if table == "_sqlx_migrations" {
            self.forbid_reuse().await;
        }
        self.owner.run(&format!("CREATE TEMP TABLE kept AS SELECT * FROM {table}")).await.expect("a copy");

        let result = loop {
            match self.owner.run_without_triggers(sql).await {
                Ok(0) => break Applied::Impossible,
                Ok(_) => break Applied::Yes,
                Err(error) => {
                    let error = error.as_database_error().unwrap_or_else(|| panic!("{sql}: {error}"));
                    let Some(drop) = self.drop_sql(table, sql, error).await else { break Applied::Impossible };
                    assert!(!self.dropped.contains(&drop), "{sql}: {error}");
                    self.owner.run_without_triggers(&drop).await.unwrap_or_else(|error| panic!("{drop}: {error}"));
                    self.dropped.push(drop);
                }
            }
        };

        let identity = if self.owner.is_postgres() { "OVERRIDING SYSTEM VALUE" } else { "" };
        self.note_undo(format!(
            "DELETE FROM {table}; INSERT INTO {table} {identity} SELECT * FROM kept; DROP TABLE kept"
        ));
        result
    }

    fn note_undo(&mut self, sql: String) {
        if let Some(undo) = &mut self.undo {
            undo.push(sql);
        }
    }

    /// Returns the SQL that drops the constraint behind `error`, or `None` if the value itself is impossible.
    async fn drop_sql(&mut self, table: &str, sql: &str, error: &dyn DatabaseError) -> Option<String> {
        let message = error.message();
        if !self.owner.is_postgres() {
            assert!(!message.contains("syntax") && !message.contains("no such"), "{sql}: {error}");
            self.forbid_reuse().await;
            return self.sqlite_drop_sql(table, error).await;
        }

        let alter = format!("ALTER TABLE {table}");
        match (error.kind(), error.constraint()) {
            (ErrorKind::CheckViolation, Some(name)) => {
                let query = format!(
                    "SELECT pg_get_constraintdef(oid) FROM pg_constraint \
                     WHERE conrelid = '{table}'::regclass AND conname = '{name}'"
                );
                let definition = self.owner.rows(&query).await.concat().concat();
                self.note_undo(format!("{alter} ADD CONSTRAINT {name} {definition}"));
                Some(format!("{alter} DROP CONSTRAINT {name}"))
            }
            (ErrorKind::UniqueViolation, Some(index)) => {
                self.forbid_reuse().await;
                Some(drop_postgres_index_sql(&mut self.owner, index).await)
            }
            (ErrorKind::NotNullViolation, _) => {
                let column = message.split('"').nth(1).expect("a column");
                let query = format!(
                    "SELECT indexrelid::regclass::text FROM pg_index JOIN pg_attribute ON attrelid = indrelid \
                     WHERE indrelid = '{table}'::regclass AND indisprimary AND attnum = ANY (indkey) \
                         AND attname = '{column}'"
                );
                if let Some(key) = self.owner.rows(&query).await.concat().pop() {
                    self.forbid_reuse().await;
                    return Some(drop_postgres_index_sql(&mut self.owner, &key).await);
                }
                self.note_undo(format!("{alter} ALTER {column} SET NOT NULL"));
                Some(format!("{alter} ALTER {column} DROP IDENTITY IF EXISTS, ALTER {column} DROP NOT NULL"))
            }
            _ if message.contains("can only be updated to DEFAULT") => {
                self.forbid_reuse().await;
                Some(format!("{alter} ALTER {} SET GENERATED BY DEFAULT", message.split('"').nth(1).expect("a column")))
            }
            _ => {
                let is_bad_value =
                    ["no partition", "out of range", "out of valid range"].iter().any(|it| message.contains(it));
                assert!(is_bad_value, "{sql}: {error}");
                None
            }
        }
    }

    /// SQLite cannot drop a constraint, so this builds the table again: first without the refusing `NOT NULL`, and then
    /// without any constraint or unique index.
    async fn sqlite_drop_sql(&mut self, table: &str, error: &dyn DatabaseError) -> Option<String> {
        if error.kind() == ErrorKind::NotNullViolation && self.dropped.is_empty() {
            let column = error.message().rsplit('.').next().expect("a column");
            let allow_null = |definition: &str| {
                ["INTEGER", "TEXT", "BLOB", "REAL"].iter().fold(definition.to_owned(), |text, kind| {
                    text.replace(&format!(" {column} {kind} NOT NULL"), &format!(" {column} {kind}"))
                })
            };
            return Some(self.owner.rebuild_sql(table, allow_null).await);
        }
        if !matches!(error.kind(), ErrorKind::NotNullViolation | ErrorKind::UniqueViolation) {
            return None;
        }

        let columns = self.owner.rows(&format!("SELECT name || ' ' || type FROM pragma_table_info('{table}')")).await;
        let definition = format!("CREATE TABLE {table} ({})", columns.concat().join(", "));
        Some(self.owner.rebuild_sql(table, |_| definition).await.replace("UNIQUE INDEX", "INDEX"))
    }
}

/// Returns the SQL that drops a unique index, or the constraint that owns it. A month's index stands for its parent.
pub async fn drop_postgres_index_sql(owner: &mut Owner, index: &str) -> String {
    let query = format!(
        "SELECT coalesce( \
             (SELECT format('ALTER TABLE %s DROP CONSTRAINT %I CASCADE', conrelid::regclass, conname) \
                 FROM pg_constraint WHERE conindid = root AND contype <> 'f'), \
             format('DROP INDEX %s', root)) \
         FROM coalesce(pg_partition_root('{index}'), '{index}') AS root"
    );
    owner.rows(&query).await.concat().concat()
}

//! Builds the indexes of migrations 23 and 28 without blocking payments. That is not possible inside a migration's
//! transaction.

use sqlx::{AssertSqlSafe, PgConnection, raw_sql};

use crate::store::postgres::link::waits::warn_if_slow;

/// The name and the key of each index.
const INDEXES: [(&str, &str); 2] = [
    ("razz_payment_times", "stored_at, player, seq"),
    ("razz_payment_currencies", "split_part(player, ' ', 2), stored_at, player, seq"),
];

/// A failure is only a warning, because everything works without the index.
pub(super) async fn build_if_missing(conn: &mut PgConnection) {
    let notice = "building the index of payments, which waits for older transactions such as pg_dump. Play continues";
    if let Err(error) = warn_if_slow(notice, try_build(conn)).await {
        tracing::warn!(
            %error,
            "the index of payments was not built, so their list is slow: run `migrate` again. If it timed out, first \
             run `ALTER ROLE CURRENT_USER IN DATABASE name SET statement_timeout = 0` with the same login and your \
             database's name, and likewise `SET lock_timeout = 0`. Restore both settings afterwards"
        );
    }
}

async fn try_build(conn: &mut PgConnection) -> Result<(), sqlx::Error> {
    for (name, key) in INDEXES {
        // This returns a row if the index is complete, or if another `migrate` is building it.
        let find = format!(
            "SELECT 1 FROM pg_index WHERE indexrelid = to_regclass('public.{name}') \
             AND (indisvalid OR indexrelid IN ( \
                 SELECT index_relid FROM pg_stat_progress_create_index WHERE datname = current_database() \
             ))"
        );
        if raw_sql(AssertSqlSafe(find)).fetch_all(&mut *conn).await?.is_empty() {
            // An interrupted build leaves an invalid index behind.
            let drop = format!("DROP INDEX CONCURRENTLY IF EXISTS public.{name}");
            raw_sql(AssertSqlSafe(drop)).execute(&mut *conn).await?;
            let create =
                format!("CREATE INDEX CONCURRENTLY {name} ON public.wallet_records ({key}) WHERE seat IS NULL");
            raw_sql(AssertSqlSafe(create)).execute(&mut *conn).await?;
        }
    }
    Ok(())
}

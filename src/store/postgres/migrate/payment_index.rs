//! Builds the index of migration 23 without blocking payments. That is not possible inside a migration's transaction.

use sqlx::{PgConnection, raw_sql};

use crate::store::postgres::link::waits::warn_if_slow;

/// Returns a row if the index is complete, or if another `migrate` is building it.
const FIND: &str = "\
    SELECT 1 FROM pg_index WHERE indexrelid = to_regclass('public.razz_payment_times') \
    AND (indisvalid OR indexrelid IN ( \
        SELECT index_relid FROM pg_stat_progress_create_index WHERE datname = current_database() \
    ))";
const DROP: &str = "DROP INDEX CONCURRENTLY IF EXISTS public.razz_payment_times";
const CREATE: &str = "CREATE INDEX CONCURRENTLY razz_payment_times \
                      ON public.wallet_records (stored_at, player, seq) WHERE seat IS NULL";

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
    if raw_sql(FIND).fetch_all(&mut *conn).await?.is_empty() {
        // An interrupted build leaves an invalid index behind.
        raw_sql(DROP).execute(&mut *conn).await?;
        raw_sql(CREATE).execute(&mut *conn).await?;
    }
    Ok(())
}

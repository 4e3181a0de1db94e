//! Waits for the old dealers to stop during a rolling upgrade.
//!
//! Released dealers do not register their version, so new dealers are recognised by their `application_name`.

use std::time::Duration;

use sqlx::{Connection as _, Row as _};

use crate::store::interface::StoreError;
use crate::store::postgres::error::Failure;
use crate::store::postgres::link::heartbeat::connect_to_primary;
use crate::store::postgres::settings::PostgresSettings;

/// Waits until `seconds` have passed without any old dealer being connected. A single check could miss a dealer that is
/// reconnecting, or one that is behind a pooler.
pub(crate) async fn wait_for_old_dealers(settings: &PostgresSettings, seconds: u32) -> Result<(), StoreError> {
    let store_error = |error: sqlx::Error| Failure::from(error).into_read_error();
    let mut conn = connect_to_primary(settings).await?;

    let mut remaining = seconds;
    let mut reported = Vec::new();
    loop {
        // Use `raw_sql`, because a prepared statement would not work through a pooler.
        let rows = sqlx::raw_sql(include_str!("old_dealers.sql")).fetch_all(&mut conn).await.map_err(store_error)?;
        let sessions: Vec<String> =
            rows.iter().map(|row| row.try_get(0)).collect::<Result<_, _>>().map_err(store_error)?;

        if sessions.is_empty() {
            if remaining == 0 {
                return conn.close().await.map_err(store_error);
            }
            remaining -= 1;
        } else {
            remaining = seconds;
            if sessions != reported {
                tracing::warn!(?sessions, "waiting for old dealers to disconnect: see pg_stat_activity");
                reported = sessions;
            }
        }

        tokio::time::sleep(Duration::from_secs(1)).await;
    }
}

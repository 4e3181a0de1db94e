//! Webhook cursors in SQLite. Only one dealer can write to the file, so no lease is needed.

use std::time::Duration;

use async_trait::async_trait;
use sqlx::query_as;

use super::SqliteStore;
use crate::evidence::Head;
use crate::store::interface::StoreError;
use crate::store::interface::log::to_bigint;
use crate::store::interface::webhooks::{LeaseHolder, StoredWebhook, TimeCorrection, WebhookStore};
use crate::store::shared::webhooks::decode_webhook;

#[async_trait]
impl WebhookStore for SqliteStore {
    async fn load_webhook(&self, holder: &LeaseHolder) -> Result<Option<StoredWebhook>, StoreError> {
        let sql = "SELECT size, root, post_end, failures, not_before - unixepoch('subsec'), \
                       unixepoch('subsec') - behind_since, false \
                   FROM webhooks WHERE name = ?";
        self.connection
            .lock()
            .await
            .fetch_rows(query_as(sql).bind(&holder.webhook))
            .await?
            .pop()
            .map(decode_webhook)
            .transpose()
    }

    async fn register_webhook(&self, name: &str, cursor: Head) -> Result<(), StoreError> {
        let sql = "INSERT INTO webhooks (name, size, root) VALUES (?, ?, ?) ON CONFLICT DO NOTHING";
        let query = query_as::<_, ()>(sql).bind(name).bind(to_bigint(cursor.size)).bind(&cursor.root.0[..]);
        self.connection.lock().await.fetch_rows(query).await.map(drop)
    }

    async fn claim_delivery(
        &self,
        holder: &LeaseHolder,
        from: Head,
        end: u64,
        _lease: Duration,
    ) -> Result<bool, StoreError> {
        let sql = "UPDATE webhooks SET post_end = ?3, behind_since = coalesce(behind_since, unixepoch('subsec')) \
                   WHERE name = ?1 AND root = ?2 AND coalesce(post_end, ?3) = ?3 AND not_before <= unixepoch('subsec') \
                   RETURNING size";
        let query = query_as::<_, (i64,)>(sql).bind(&holder.webhook).bind(&from.root.0[..]).bind(to_bigint(end));
        Ok(!self.connection.lock().await.fetch_rows(query).await?.is_empty())
    }

    async fn acknowledge_delivery(&self, holder: &LeaseHolder, to: Head, is_caught_up: bool) -> Result<(), StoreError> {
        let sql = "UPDATE webhooks SET size = ?2, root = ?3, post_end = NULL, failures = 0, not_before = 0, \
                       behind_since = CASE WHEN NOT ?4 THEN behind_since END \
                   WHERE name = ?1 AND post_end = ?2";
        let query = query_as::<_, ()>(sql).bind(&holder.webhook).bind(to_bigint(to.size)).bind(&to.root.0[..]);
        self.connection.lock().await.fetch_rows(query.bind(is_caught_up)).await.map(drop)
    }

    async fn back_off(&self, holder: &LeaseHolder, pause: Duration) -> Result<(), StoreError> {
        let sql = "UPDATE webhooks SET failures = failures + 1, not_before = unixepoch('subsec') + ? WHERE name = ?";
        let query = query_as::<_, ()>(sql).bind(pause.as_secs_f64()).bind(&holder.webhook);
        self.connection.lock().await.fetch_rows(query).await.map(drop)
    }

    async fn release_lease(&self, _holder: &LeaseHolder) -> Result<(), StoreError> {
        Ok(())
    }

    async fn set_delivery_end(&self, holder: &LeaseHolder, _old: u64, new: Option<u64>) -> Result<(), StoreError> {
        let query = query_as::<_, ()>("UPDATE webhooks SET post_end = ? WHERE name = ?");
        self.connection.lock().await.fetch_rows(query.bind(new.map(to_bigint)).bind(&holder.webhook)).await.map(drop)
    }

    async fn apply_time_correction(
        &self,
        name: &str,
        _seen: &StoredWebhook,
        to: TimeCorrection,
    ) -> Result<(), StoreError> {
        let sql = "UPDATE webhooks SET not_before = coalesce(min(not_before, unixepoch('subsec') + ?), not_before), \
                       behind_since = coalesce(unixepoch('subsec') - ?, behind_since) \
                   WHERE name = ?";
        let [wait, behind_for] = [to.wait, to.behind_for].map(|time| time.as_ref().map(Duration::as_secs_f64));
        self.connection
            .lock()
            .await
            .fetch_rows(query_as::<_, ()>(sql).bind(wait).bind(behind_for).bind(name))
            .await
            .map(drop)
    }
}

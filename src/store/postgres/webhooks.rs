//! Stores the cursors and leases of webhooks. Each change is a single statement, so no lock is held during a delivery.

use std::time::Duration;

use async_trait::async_trait;
use sqlx::postgres::PgRow;
use sqlx::{FromRow, query_as};

use super::PostgresStore;
use super::link::pool::TypedQuery;
use crate::evidence::Head;
use crate::store::interface::StoreError;
use crate::store::interface::log::to_bigint;
use crate::store::interface::webhooks::{LeaseHolder, StoredWebhook, TimeCorrection, WebhookStore};
use crate::store::shared::webhooks::decode_webhook;

/// Builds a query with the webhook's name bound to `$1` and the lease holder's ID bound to `$2`.
fn query_with_lease_holder<T: for<'r> FromRow<'r, PgRow>>(holder: &LeaseHolder, sql: &'static str) -> TypedQuery<T> {
    query_as(sql).bind(holder.webhook.clone()).bind(holder.id.to_vec())
}

#[async_trait]
impl WebhookStore for PostgresStore {
    async fn load_webhook(&self, holder: &LeaseHolder) -> Result<Option<StoredWebhook>, StoreError> {
        let sql = "SELECT size, root, post_end, failures, \
                       CASE WHEN holder = $2 THEN 0 \
                           ELSE date_part('epoch', not_before) - date_part('epoch', now()) END, \
                       date_part('epoch', now()) - date_part('epoch', behind_since), holder IS NOT NULL \
                   FROM webhooks WHERE name = $1";
        self.shares.webhooks.read(|| query_with_lease_holder(holder, sql)).await?.pop().map(decode_webhook).transpose()
    }

    async fn register_webhook(&self, name: &str, cursor: Head) -> Result<(), StoreError> {
        let sql = "INSERT INTO webhooks (name, size, root) VALUES ($1, $2, $3) ON CONFLICT DO NOTHING";
        let query: TypedQuery<()> = query_as(sql).bind(name.to_owned());
        self.shares.webhooks.write(query.bind(to_bigint(cursor.size)).bind(cursor.root.0.to_vec())).await.map(drop)
    }

    async fn claim_delivery(
        &self,
        holder: &LeaseHolder,
        from: Head,
        end: u64,
        lease: Duration,
    ) -> Result<bool, StoreError> {
        let sql = "UPDATE webhooks SET holder = $2, post_end = $4, not_before = now() + make_interval(secs => $5), \
                       behind_since = coalesce(behind_since, now()) \
                   WHERE name = $1 AND root = $3 AND coalesce(post_end, $4) = $4 \
                       AND (holder = $2 OR not_before <= now()) \
                   RETURNING size";
        let query = query_with_lease_holder::<(i64,)>(holder, sql).bind(from.root.0.to_vec()).bind(to_bigint(end));
        Ok(!self.shares.webhooks.write(query.bind(lease.as_secs_f64())).await?.is_empty())
    }

    async fn acknowledge_delivery(&self, holder: &LeaseHolder, to: Head, is_caught_up: bool) -> Result<(), StoreError> {
        let sql = "UPDATE webhooks SET size = $3, root = $4, post_end = NULL, failures = 0, \
                       behind_since = CASE WHEN NOT $5 THEN behind_since END \
                   WHERE name = $1 AND holder = $2 AND post_end = $3";
        let query = query_with_lease_holder::<()>(holder, sql).bind(to_bigint(to.size)).bind(to.root.0.to_vec());
        self.shares.webhooks.write(query.bind(is_caught_up)).await.map(drop)
    }

    async fn back_off(&self, holder: &LeaseHolder, pause: Duration) -> Result<(), StoreError> {
        let sql = "UPDATE webhooks \
                   SET holder = NULL, failures = failures + 1, not_before = now() + make_interval(secs => $3) \
                   WHERE name = $1 AND holder = $2";
        self.shares.webhooks.write(query_with_lease_holder::<()>(holder, sql).bind(pause.as_secs_f64())).await.map(drop)
    }

    async fn release_lease(&self, holder: &LeaseHolder) -> Result<(), StoreError> {
        let sql = "UPDATE webhooks SET holder = NULL, not_before = now() WHERE name = $1 AND holder = $2";
        self.shares.webhooks.write(query_with_lease_holder::<()>(holder, sql)).await.map(drop)
    }

    async fn set_delivery_end(&self, holder: &LeaseHolder, old: u64, new: Option<u64>) -> Result<(), StoreError> {
        let sql = "UPDATE webhooks SET post_end = $4 \
                   WHERE name = $1 AND abs(post_end) = $3 AND (holder = $2 OR not_before <= now())";
        self.shares
            .webhooks
            .write(query_with_lease_holder::<()>(holder, sql).bind(to_bigint(old)).bind(new.map(to_bigint)))
            .await
            .map(drop)
    }

    async fn apply_time_correction(
        &self,
        name: &str,
        seen: &StoredWebhook,
        to: TimeCorrection,
    ) -> Result<(), StoreError> {
        let sql = "UPDATE webhooks SET not_before = least(not_before, now() + make_interval(secs => $5)), \
                       behind_since = coalesce(now() - make_interval(secs => $6), behind_since) \
                   WHERE name = $1 AND size = $2 AND abs(failures) = $3 AND (holder IS NOT NULL) = $4";
        let [wait, behind_for] = [to.wait, to.behind_for].map(|time| time.as_ref().map(Duration::as_secs_f64));
        let query: TypedQuery<()> = query_as(sql).bind(name.to_owned()).bind(to_bigint(seen.cursor.size));
        let query = query.bind(to_bigint(seen.failures)).bind(seen.has_holder);
        self.shares.webhooks.write(query.bind(wait).bind(behind_for)).await.map(drop)
    }
}

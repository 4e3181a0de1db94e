//! Commands that add a staff record.

use std::time::Duration;

use super::context::{RequestContext, request_hash};
use super::repeat;
use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::state::State;
use crate::engine::PlayerId;
use crate::ledger::HOUSE;
use crate::store::staff::{StaffKind, StaffQuery, StaffRecord, StaffRequest};
use crate::store::{StoreError, WalletFilter};

const SECOND: i64 = 1_000_000;

impl RequestContext {
    pub(crate) fn staff_request(&self, kind: StaffKind, subject: &str, reason: &str) -> StaffRequest {
        StaffRequest {
            kind,
            subject: subject.to_owned(),
            reason: reason.to_owned(),
            caller: self.caller.clone(),
            id: self.request_id.as_str().to_owned(),
            hash: request_hash(kind.name(), &[subject.as_bytes(), reason.as_bytes()]).to_vec(),
        }
    }
}

impl Dealer {
    /// Suspends or reinstates a player. After a suspension, no cash table deals them in again.
    pub(crate) async fn change_suspension(
        &self,
        player: &PlayerId,
        request: &StaffRequest,
    ) -> Result<StaffRecord, DealerError> {
        // A mistyped id must not look like a success.
        if let Some(wallets) = self.state.store.parts().wallet_lists
            && wallets.list_wallets(&WalletFilter::Owner(player.clone()), None, 1).await?.is_empty()
        {
            return Err(DealerError::PlayerUnknown(player.clone()));
        }
        let record = add_once(&self.state, request, self.state.staff()?.add_staff_record(request)).await?;
        self.finish_suspensions(Some(player)).await.map_err(DealerError::after_commit)?;
        Ok(record)
    }

    /// Revokes or restores the tokens of a name.
    pub(crate) async fn change_revocation(&self, request: &StaffRequest) -> Result<StaffRecord, DealerError> {
        let record = add_once(&self.state, request, self.state.staff()?.add_staff_record(request)).await?;
        if request.kind == StaffKind::Revoke {
            // A token knows only the second of its issue. One that is issued after the answer must work.
            let left = (record.at.0 / SECOND + 1) * SECOND - self.state.now().0;
            tokio::time::sleep(Duration::from_micros(left.clamp(0, SECOND).unsigned_abs()) + CLOCK_ERROR).await;
        }
        Ok(record)
    }
}

/// By how much the dealer's reading of the database's clock can be ahead.
const CLOCK_ERROR: Duration = Duration::from_millis(50);

/// Runs `add`, which stores the request. A repeat gets the record of its first try.
pub(super) async fn add_once(
    state: &State,
    request: &StaffRequest,
    add: impl Future<Output = Result<StaffRecord, StoreError>>,
) -> Result<StaffRecord, DealerError> {
    let _permit = state.permits.command()?;
    if !state.allows_staff_records().await? {
        return Err(DealerError::UpgradeNotFinished("a suspension, revocation or pause"));
    }
    match add.await {
        Err(StoreError::DuplicateRequest) => {}
        added => return Ok(added?),
    }
    // Any wallet tells the epoch.
    let (epoch, _) = state.store.wallet(&PlayerId::new(HOUSE).ok_or(DealerError::Busy)?).await?;
    // It was there a moment ago. Only a failover can take it away, and a retry finds that out.
    let first = state.staff()?.staff_records(StaffQuery::Request(request), 1).await?.pop().ok_or(DealerError::Busy)?;
    if first.request.hash != request.hash {
        return Err(DealerError::RequestIdReused);
    }
    repeat::confirm(state, epoch).await.map(|()| first)
}

//! Commands that add a staff record.

use std::time::Duration;

use super::context::RequestContext;
use super::execute;
use crate::dealer::Dealer;
use crate::dealer::error::{DealerError, InvalidFields};
use crate::dealer::state::State;
use crate::engine::PlayerId;
use crate::ledger::{HOUSE, WalletKey};
use crate::record::{RECOVER, RequestHash, request_hash};
use crate::store::staff::{
    SHARED_CASE, StaffKind, StaffQuery, StaffRecord, StaffRequest, is_unnamed_case, unnamed_case_id,
};
use crate::store::{StoreError, WalletFilter};
use crate::telemetry;

const SECOND: i64 = 1_000_000;

impl RequestContext {
    /// Builds a staff request. `case_id` is empty for revocations, pauses and stops, and for requests that name
    /// no case.
    #[doc(hidden)]
    pub fn staff_request(&self, kind: StaffKind, subject: &str, reason: &str, case_id: &str) -> StaffRequest {
        StaffRequest {
            kind,
            subject: subject.to_owned(),
            reason: reason.to_owned(),
            caller: self.caller.clone(),
            id: self.request_id.as_str().to_owned(),
            hash: hash_staff_request(kind, subject, reason, case_id).to_vec(),
            case_id: case_id.to_owned(),
        }
    }
}

fn hash_staff_request(kind: StaffKind, subject: &str, reason: &str, case_id: &str) -> RequestHash {
    let mut fields = vec![subject.as_bytes(), reason.as_bytes()];
    // Leave an empty `case_id` out of the hash, as in the stored hashes of release 0.2.0.
    if !stored_case_id(case_id).is_empty() {
        fields.push(case_id.as_bytes());
    }
    request_hash(kind.name(), &fields)
}

#[doc(hidden)]
impl Dealer {
    /// Opens, changes or ends one of a player's cases. While any case is open, the player is not dealt in at cash
    /// tables. Returns the request's staff record, and the newest record of each case that is then open.
    pub async fn change_suspension(
        &self,
        player: &PlayerId,
        request: &StaffRequest,
        allow_no_wallet: bool,
    ) -> Result<(StaffRecord, Vec<StaffRecord>), DealerError> {
        let state = &*self.state;
        let cases = state.store.parts().staff.staff_records(StaffQuery::Cases(player.as_str()), u32::MAX).await?;
        check_player_and_case_exist(state, player, request, &cases, allow_no_wallet).await?;

        let record = match select_case(request, cases) {
            Ok(stored) => {
                add_staff_record_once(state, &stored, state.store.parts().staff.add_staff_record(&stored)).await?
            }
            // A retry must succeed, whichever cases have been opened since.
            Err(refusal) => find_original_record(state, request).await?.ok_or(refusal)?,
        };

        self.finish_suspensions(Some(player)).await.map_err(DealerError::after_commit)?;
        let open = state.read_open_cases(player.as_str()).await.map_err(DealerError::from);
        Ok((record, open.map_err(DealerError::after_commit)?))
    }

    /// Revokes or restores the tokens issued to a name.
    pub(crate) async fn change_revocation(&self, request: &StaffRequest) -> Result<StaffRecord, DealerError> {
        let record =
            add_staff_record_once(&self.state, request, self.state.store.parts().staff.add_staff_record(request))
                .await?;
        if request.kind == StaffKind::Revoke {
            // A token's issue time has a resolution of one second. Wait for the next second, so that a token issued
            // after the response is valid.
            let left = (record.at.0 / SECOND + 1) * SECOND - self.state.now().0;
            let wait = Duration::from_micros(left.clamp(0, SECOND).unsigned_abs()) + MAX_CLOCK_SKEW;
            telemetry::describe_call(|call| call.intended_wait = wait);
            tokio::time::sleep(wait).await;
        }
        Ok(record)
    }
}

/// Returns a suspension or a reinstatement with the `case_id` to store. `cases` has the newest record of each case.
fn select_case(request: &StaffRequest, mut cases: Vec<StaffRecord>) -> Result<StaffRequest, DealerError> {
    cases.retain(|case| case.request.kind.is_suspension());
    if request.kind == StaffKind::Reinstate || !request.case_id.is_empty() {
        return select_existing_case(request, &cases);
    }

    Ok(with_case(request, &unnamed_case_id(&request.id)))
}

/// Checks that the player exists, unless `allow_no_wallet` is set, and that a reinstatement refers to an existing case.
/// Otherwise a request with a mistyped ID would appear to succeed. Wallets and cases are never deleted, so a retry also
/// passes.
async fn check_player_and_case_exist(
    state: &State,
    player: &PlayerId,
    request: &StaffRequest,
    cases: &[StaffRecord],
    allow_no_wallet: bool,
) -> Result<(), DealerError> {
    if !allow_no_wallet
        && cases.is_empty()
        && state
            .store
            .parts()
            .wallet_lists
            .list_wallets(&WalletFilter::Owner(player.clone()), None, 1)
            .await?
            .is_empty()
    {
        return Err(DealerError::PlayerUnknown(player.clone()));
    }

    let id = stored_case_id(&request.case_id);
    let exists = id.is_empty() || cases.iter().any(|case| case.request.case_id == id);
    if request.kind == StaffKind::Reinstate && !exists {
        let expected = "the ID of a case in which this player was suspended (see their staff records)";
        return Err(invalid_case(expected.to_owned()));
    }
    Ok(())
}

/// How far the dealer's estimate of the database time can be ahead of the actual database time.
const MAX_CLOCK_SKEW: Duration = Duration::from_millis(50);

/// Runs `add`, which stores the request. For a retry, returns the record of the original request.
pub(super) async fn add_staff_record_once(
    state: &State,
    request: &StaffRequest,
    add: impl Future<Output = Result<StaffRecord, StoreError>>,
) -> Result<StaffRecord, DealerError> {
    let _permit = state.permits.try_acquire_command()?;

    state.admit_commit(None).await?;
    match add.await {
        Err(StoreError::DuplicateRequest) => {}
        added => return Ok(added?),
    }

    // The record existed a moment ago, so only a failover can have removed it. Return `Busy`, so that the caller
    // retries and the failover is detected.
    find_original_record(state, request).await?.ok_or(DealerError::Busy)
}

/// Returns the record that has this request's ID. Fails with `RequestIdReused` if it belongs to another request.
async fn find_original_record(state: &State, request: &StaffRequest) -> Result<Option<StaffRecord>, DealerError> {
    // Read an arbitrary wallet to get the store's epoch.
    let (epoch, _) = state.store.wallet(&WalletKey::parse(HOUSE).ok_or(DealerError::Busy)?).await?;
    let Some(original) = state.store.parts().staff.staff_records(StaffQuery::Request(request), 1).await?.pop() else {
        return Ok(None);
    };
    let hash_in_case = |case_id: &str| hash_staff_request(request.kind, &request.subject, &request.reason, case_id);
    if !is_retry_of(&original.request, request, hash_in_case) {
        return Err(DealerError::RequestIdReused);
    }

    execute::confirm_durable(state, epoch).await?;
    Ok(Some(original))
}

/// The number of IDs that an error lists. A long error would not fit into the response headers.
const MAX_LISTED: usize = 10;

/// Returns a reinstatement or a seizure with the `case_id` to store. Without an ID, that is the only unnamed case in
/// `open`, or else the shared case. It is never a named case.
pub(super) fn select_existing_case(request: &StaffRequest, open: &[StaffRecord]) -> Result<StaffRequest, DealerError> {
    if !request.case_id.is_empty() {
        return Ok(with_case(request, &request.case_id));
    }

    let unnamed: Vec<_> = open.iter().map(|case| &*case.request.case_id).filter(|id| is_unnamed_case(id)).collect();
    match unnamed[..] {
        [] => Ok(with_case(request, SHARED_CASE)),
        [only] => Ok(with_case(request, only)),
        _ => {
            let ids: Vec<_> = unnamed.into_iter().take(MAX_LISTED).map(quote_case).collect();
            let expected = format!("the ID of one case, because several unnamed ones are open: {}", ids.join(", "));
            Err(DealerError::Invalid(InvalidFields::with_reason("case_id", "SEVERAL_CASES", expected)))
        }
    }
}

/// Returns `request` as it is stored in the case `id`. Its hash stays that of the request as it was sent, so that a
/// retry matches on a dealer of any version.
fn with_case(request: &StaffRequest, id: &str) -> StaffRequest {
    StaffRequest { case_id: stored_case_id(id).to_owned(), ..request.clone() }
}

/// Whether `request` is a retry of `original`, which has its request ID. `hash_in_case` computes the hash that the
/// request would have with another case ID.
///
/// A restore repeats a reinstatement or a seizure with the ID of its case, because other cases may be open by then. If
/// the caller sent no ID, its retry therefore has another hash than the repeated request.
pub(super) fn is_retry_of(
    original: &StaffRequest,
    request: &StaffRequest,
    hash_in_case: impl Fn(&str) -> RequestHash,
) -> bool {
    if original.hash == request.hash {
        return true;
    }

    let may_have_gained_case_id = original.caller == RECOVER
        && matches!(original.kind, StaffKind::Reinstate | StaffKind::Seize)
        && is_unnamed_case(&original.case_id);
    may_have_gained_case_id && request.hash == hash_in_case("") && original.hash == hash_in_case(&original.case_id)
}

pub(super) fn stored_case_id(id: &str) -> &str {
    if id == SHARED_CASE { "" } else { id }
}

/// Quotes the ID by which a request names a stored case.
pub(super) fn quote_case(id: &str) -> String {
    format!("{:?}", if id.is_empty() { SHARED_CASE } else { id })
}

pub(super) fn invalid_case(expected: String) -> DealerError {
    DealerError::Invalid(InvalidFields::one("case_id", expected))
}

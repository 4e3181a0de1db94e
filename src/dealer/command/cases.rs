//! Selects the case of a suspension, a reinstatement or a seizure.

use crate::dealer::error::{DealerError, InvalidFields};
use crate::record::{RECOVER, RequestHash};
use crate::store::staff::{SHARED_CASE, StaffKind, StaffRecord, StaffRequest, is_unnamed_case};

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
pub(super) fn with_case(request: &StaffRequest, id: &str) -> StaffRequest {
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

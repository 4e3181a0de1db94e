//! Tests the metadata of errors that are hard to trigger. `tests/console/` covers the other errors.

use razz_dealer::internal::dealer::{DealerError, LimitKind};
use razz_dealer::internal::engine::Rejection;
use razz_dealer::internal::store::StoreError;
use support::errors::error_info_value;
use tonic::Status;

#[test]
fn rare_errors_have_machine_readable_metadata() {
    let detached = || DealerError::from(StoreError::MissingMonth("2027-01".to_owned()));
    let missing_month = Some("2027-01".to_owned());
    let unreadable =
        DealerError::DeckUnreadable { hand: 1, why: String::new(), missing_month, may_retry_elsewhere: false };
    let crowded = |crowd| DealerError::Crowded { crowd, limit: 1 };
    // Each case has an error, a metadata key and its expected value.
    let cases = [
        (detached(), "missingMonth", Some("2027-01")),
        (unreadable, "missingMonth", Some("2027-01")),
        (DealerError::Corrupt("a wrong hash".to_owned()), "missingMonth", None),
        (DealerError::Busy.after_commit(), "committed", Some("true")),
        (detached().after_commit(), "committed", Some("true")),
        (detached().after_commit(), "missingMonth", Some("2027-01")),
        (StoreError::OutcomeUnknown.into(), "committed", None),
        (crowded(LimitKind::Reconciliations), "cause", Some("RECONCILE_RUNNING")),
        (crowded(LimitKind::Reads), "cause", None),
        (Rejection::Removed.into(), "cause", Some("PLAYER_REMOVED")),
    ];

    for (error, key, expected) in cases {
        let status = Status::from(error);
        assert_eq!(error_info_value(&status, key).as_deref(), expected, "{status}");
    }
}

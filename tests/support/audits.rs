//! Runs audits for tests.

use razz_dealer::audit::{AuditResult, reconcile_with_warnings};
use razz_dealer::internal::audit::{Baselines, Extent, Pace, Report, Scope, check_since};
use razz_dealer::ledger::TableId;
use razz_dealer::store::{Store, StoreError};

/// The plainest way to audit: one table after the other, on one thread. Every other pace must find the same.
pub const BY_TABLE: Pace = Pace { threads: 1, range: 0, tables: 1, small_table: 0, reads_log_again: true };

/// Sweeps even the smallest tables, in several ranges and passes, and on several threads.
pub const FINE_SWEEP: Pace = Pace { threads: 3, range: 7, tables: 2, small_table: 0, reads_log_again: false };

/// Audits the whole store, or only one table. Panics if the audit cannot finish.
pub async fn reconcile(store: &dyn Store, only: Option<TableId>) -> AuditResult {
    reconcile_with_warnings(store, only, &mut |_| {}).await.expect("a whole audit").result
}

/// Audits a store that does not change: table by table, and then at each of `paces`. Panics
/// unless all give the same report and the same resume points.
pub async fn audit_at_paces(
    store: &dyn Store,
    scope: &Scope,
    (earlier, extent): (&Baselines, Extent),
    paces: &[Pace],
) -> (Report, Result<Option<Baselines>, StoreError>) {
    let audit = async |pace| {
        let scope = Scope { pace, ..scope.clone() };
        check_since(store, &scope, Some(earlier), extent, None, &mut |_| {}).await
    };

    let expected = audit(BY_TABLE).await;
    for pace in paces {
        let found = audit(*pace).await;
        // An audit that fails may stop at any point.
        if found.1.is_ok() || expected.1.is_ok() {
            assert_eq!(found, expected, "at {pace:?}");
        }
    }
    expected
}

/// Returns [`FINE_SWEEP`] for every eighth case of a series, and for all of them in `tests/run --long`.
pub fn sampled_paces(case: usize) -> &'static [Pace] {
    let is_long = std::env::var_os("RAZZ_LONG").is_some_and(|value| !value.is_empty());
    if is_long || case.is_multiple_of(8) { &[FINE_SWEEP] } else { &[] }
}

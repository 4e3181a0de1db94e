//! Runs audits for tests that look only at the findings.

use razz_dealer::audit::{AuditResult, reconcile_with_warnings};
use razz_dealer::ledger::TableId;
use razz_dealer::store::Store;

/// Audits the whole store, or only one table. Panics if the audit cannot finish.
pub async fn reconcile(store: &dyn Store, only: Option<TableId>) -> AuditResult {
    reconcile_with_warnings(store, only, &mut |_| {}).await.expect("a whole audit").result
}

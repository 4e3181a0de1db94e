//! The optional parts of a store.

use super::months::Months;
use super::reports::ReportStore;
use super::reports::audit::ReportAudit;
use super::staff::StaffStore;
use super::tournaments::ClockStore;
use super::webhooks::WebhookStore;
use super::{CatchUp, LogAudit, WalletLists};

/// One small trait for each kind of stored thing, besides the records and the signed log. A new kind gets a field here,
/// and no method in `Store`: then a wrapper of a store cannot lose it.
#[derive(Clone, Copy, Default)]
#[non_exhaustive]
pub struct Parts<'a> {
    /// What an audit reads of the signed log. Without it, the audit does not check the log.
    pub log_audit: Option<&'a dyn LogAudit>,
    /// The reports that are derived from the feed.
    pub reports: Option<&'a dyn ReportStore>,
    /// What an audit reads of the reports.
    pub(crate) report_audit: Option<&'a dyn ReportAudit>,
    /// How far each webhook has read the feed.
    pub webhooks: Option<&'a dyn WebhookStore>,
    /// The lists that cover several wallets.
    pub wallet_lists: Option<&'a dyn WalletLists>,
    /// Suspensions, revocations and pauses.
    pub staff: Option<&'a dyn StaffStore>,
    /// The clocks of tournaments.
    pub clocks: Option<&'a dyn ClockStore>,
    /// The newest records of an open hand. Without it, a dealer loads a stale table completely.
    pub catch_up: Option<&'a dyn CatchUp>,
    /// The monthly partitions. Only Postgres has them.
    pub(crate) months: Option<&'a dyn Months>,
}

impl<'a> Parts<'a> {
    /// Both of our stores use this, so neither can lack a common part.
    pub(super) fn all(
        store: &'a (impl LogAudit + ReportStore + ReportAudit + WebhookStore + WalletLists + StaffStore + ClockStore),
    ) -> Parts<'a> {
        Parts {
            log_audit: Some(store),
            reports: Some(store),
            report_audit: Some(store),
            webhooks: Some(store),
            wallet_lists: Some(store),
            staff: Some(store),
            clocks: Some(store),
            catch_up: None,
            months: None,
        }
    }
}

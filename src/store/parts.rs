//! The optional parts of a store.

use super::months::MonthlyPartitions;
use super::reports::ReportStore;
use super::reports::audit::ReportAudit;
use super::row_audit::RowAudit;
use super::schema::SchemaAudit;
use super::staff::StaffStore;
use super::stamps::StampStore;
use super::tournaments::ClockStore;
use super::webhooks::WebhookStore;
use super::{CatchUp, Heartbeat, Link, LogAudit, WalletLists};

/// The optional parts of a store. Each kind of data other than records and the signed log has its own small trait. Add
/// a new kind as a field here, not as a method of `Store`, because a wrapper could forget to forward a method.
#[derive(Clone, Copy, Default)]
#[non_exhaustive]
pub struct Parts<'a> {
    /// The queries for auditing the signed log. If `None`, the audit does not check the log.
    pub log_audit: Option<&'a dyn LogAudit>,
    /// The reports that are derived from the feed.
    pub reports: Option<&'a dyn ReportStore>,
    /// The queries for auditing the reports.
    pub(crate) report_audit: Option<&'a dyn ReportAudit>,
    /// The queries for auditing the rows that no replay reaches.
    pub(crate) row_audit: Option<&'a dyn RowAudit>,
    /// Each webhook's position in the feed.
    pub webhooks: Option<&'a dyn WebhookStore>,
    /// The lists that cover several wallets.
    pub wallet_lists: Option<&'a dyn WalletLists>,
    /// Suspensions, revocations and pauses.
    pub staff: Option<&'a dyn StaffStore>,
    /// The clocks of tournaments.
    pub clocks: Option<&'a dyn ClockStore>,
    /// What reveals a copy of the database, and whether the room is held.
    pub(crate) stamps: Option<&'a dyn StampStore>,
    /// Reads the newest records of an open hand. If `None`, a dealer reloads a stale table in full.
    pub catch_up: Option<&'a dyn CatchUp>,
    /// Checks the link to the database. Only a store that several dealers write to needs it.
    pub heartbeat: Option<&'a dyn Heartbeat>,
    /// The monthly partitions. Only Postgres has them.
    pub(crate) months: Option<&'a dyn MonthlyPartitions>,
    /// Compares the schema with the one that the migrations create.
    pub(crate) schema: Option<&'a dyn SchemaAudit>,
}

impl<'a> Parts<'a> {
    pub(crate) fn link(self) -> Option<&'a Link> {
        self.heartbeat.map(Heartbeat::link)
    }

    /// Returns the parts that SQLite and Postgres have in common. Both stores call this, so neither can omit one.
    pub(super) fn for_sql_store<S>(store: &'a S) -> Parts<'a>
    where
        S: LogAudit + ReportAudit + RowAudit + SchemaAudit,
        S: ReportStore + WebhookStore + WalletLists + StaffStore + ClockStore + StampStore,
    {
        Parts {
            log_audit: Some(store),
            reports: Some(store),
            report_audit: Some(store),
            row_audit: Some(store),
            webhooks: Some(store),
            wallet_lists: Some(store),
            staff: Some(store),
            clocks: Some(store),
            stamps: Some(store),
            catch_up: None,
            heartbeat: None,
            months: None,
            schema: Some(store),
        }
    }
}

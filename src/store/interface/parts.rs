//! The parts of a store.

use super::audit::bulk::{BulkAudit, HandSweep};
use super::audit::log::LogAudit;
use super::audit::reports::ReportAudit;
use super::audit::rows::RowAudit;
use super::audit::schema::SchemaAudit;
use super::catch_up::CatchUp;
use super::currencies::CurrencyLists;
use super::hand_lists::MonthlyPartitions;
use super::lease::LeaseStore;
use super::link::{Heartbeat, Link};
use super::lists::WalletLists;
use super::log::LogStore;
use super::reports::ReportStore;
use super::staff::StaffStore;
use super::stamps::StampStore;
use super::tournaments::ClockStore;
use super::webhooks::WebhookStore;

/// The parts of a store. Each kind of data other than records has its own small trait. Only what SQLite lacks or
/// what merely saves time is optional, so that no check can be skipped because its part is missing.
#[derive(Clone, Copy)]
pub struct Parts<'a> {
    /// The signed log.
    pub log: &'a dyn LogStore,
    /// The reports that are derived from the feed.
    pub reports: &'a dyn ReportStore,
    /// Each webhook's position in the feed.
    pub webhooks: &'a dyn WebhookStore,
    /// The lists that cover several wallets.
    pub wallet_lists: &'a dyn WalletLists,
    /// The queries that find the currencies.
    pub currencies: &'a dyn CurrencyLists,
    /// Suspensions, revocations and pauses.
    pub staff: &'a dyn StaffStore,
    /// The clocks of tournaments.
    pub clocks: &'a dyn ClockStore,
    /// The platform's lease.
    pub lease: &'a dyn LeaseStore,
    /// What reveals a copy of the database, and whether the room is held.
    pub stamps: &'a dyn StampStore,
    /// The queries for auditing the signed log, the decks and the chips.
    pub log_audit: &'a dyn LogAudit,
    /// The queries for auditing the reports.
    pub report_audit: &'a dyn ReportAudit,
    /// The queries for auditing the rows that no replay reaches.
    pub row_audit: &'a dyn RowAudit,
    /// Compares the schema with the one that the migrations create.
    pub schema: &'a dyn SchemaAudit,
    /// Reads many small tables and wallets at once. If `None`, an audit reads them one by one.
    pub bulk_audit: Option<&'a dyn BulkAudit>,
    /// Reads hands in the order of the disk. If `None`, an audit reads them table by table.
    pub hand_sweep: Option<&'a dyn HandSweep>,
    /// Reads the newest records of an open hand. If `None`, a dealer reloads a stale table in full.
    pub catch_up: Option<&'a dyn CatchUp>,
    /// Checks the link to the database. Only a store that several dealers write to needs it.
    pub heartbeat: Option<&'a dyn Heartbeat>,
    /// The monthly partitions. Only Postgres has them.
    pub months: Option<&'a dyn MonthlyPartitions>,
}

impl<'a> Parts<'a> {
    /// Returns the required parts of a store that implements them all itself.
    pub fn required<S>(store: &'a S) -> Parts<'a>
    where
        S: LogStore + ReportStore + WebhookStore + WalletLists + StaffStore + ClockStore + LeaseStore + StampStore,
        S: CurrencyLists + LogAudit + ReportAudit + RowAudit + SchemaAudit,
    {
        Parts {
            log: store,
            reports: store,
            webhooks: store,
            wallet_lists: store,
            currencies: store,
            staff: store,
            clocks: store,
            lease: store,
            stamps: store,
            log_audit: store,
            report_audit: store,
            row_audit: store,
            schema: store,
            bulk_audit: None,
            hand_sweep: None,
            catch_up: None,
            heartbeat: None,
            months: None,
        }
    }

    pub(crate) fn link(self) -> Option<&'a Link> {
        self.heartbeat.map(Heartbeat::link)
    }
}

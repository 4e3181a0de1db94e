//! The parts of the implementation that SQLite and Postgres share.

pub(super) mod batch;
pub(super) mod hand_search;
pub(super) mod lease;
pub(super) mod locks;
pub(super) mod log;
pub(super) mod migrations;
pub(super) mod report_audit;
pub(super) mod schema;
pub(super) mod staff;
pub(super) mod tournaments;
pub(super) mod webhooks;

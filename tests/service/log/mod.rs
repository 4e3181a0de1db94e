//! Tests the signed log, the feed, webhooks and evidence files.

mod advancing;
mod commands;
pub mod evidence;
mod evidence_command;
pub mod feed;
mod openings;
mod quiet_openings;
mod refusals;
mod repair;
pub mod second_opinion;
pub mod signed_db;
mod tree;
mod upgrade;
mod webhooks;

//! Tests the signed log, the feed, webhooks and evidence files.

mod commands;
pub mod evidence;
mod evidence_command;
pub mod feed;
mod openings;
mod openings_quiet;
mod repair;
pub mod second_opinion;
mod tree;
mod turns;
mod upgrade;
mod webhooks;

//! Commands that show, export and check past hands, and that manage and watch the signed log.

pub mod cards;
mod checkpoint_files;
pub(super) mod evidence;
pub mod export;
mod opening;
pub(super) mod openings;
mod output;
mod pots;
pub mod proof;
pub mod reconcile;
pub mod show;
mod source;
pub(super) mod tlog;
pub mod verify;

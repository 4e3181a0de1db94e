//! Decides what each viewer may see of a hand or a table, and when. All cards in responses and updates come from this
//! module.

pub(super) mod commands;
pub(super) mod delay;
mod evidence;
pub(super) mod guests;
mod response;
pub(super) mod show;

pub(crate) use evidence::HandEvidence;
pub use response::{CutWait, HandResponse, OpenedHand, TableChanged, TableResponse, WalletResponse};

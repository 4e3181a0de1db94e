//! Decides what each viewer may see of a hand or a table, and when. All cards in responses and updates come from this
//! module.

mod answer;
pub(super) mod commands;
pub(super) mod delay;
mod evidence;
pub(super) mod guests;
pub(super) mod show;

pub use answer::{CutWait, HandAnswer, OpenedHand, TableAnswer, TableChanged, WalletAnswer};
pub(crate) use evidence::HandEvidence;

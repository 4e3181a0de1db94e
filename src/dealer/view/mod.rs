//! What one viewer may see of a hand or a table, and when. Every answer and every update is made here.

mod answer;
pub(super) mod delay;
pub(super) mod show;

pub use answer::{HandAnswer, OpenedHand, TableAnswer, TableChanged, WalletAnswer};

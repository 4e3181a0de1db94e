//! What one viewer may see of a hand or a table, and when. Answers and updates get their cards only from here.

mod answer;
pub(super) mod delay;
pub(super) mod show;

pub use answer::{HandAnswer, OpenedHand, TableAnswer, TableChanged, WalletAnswer};

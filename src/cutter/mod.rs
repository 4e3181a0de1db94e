//! A player's cutting program, as specified in `docs/audit/cut-format.md`. `razz-dealer cut` and the bots use it.
//!
//! `machine` is a state machine without I/O. `driver` watches the table and applies the machine's effects.

mod driver;
mod machine;
mod notice;

pub(crate) use driver::{run_cutter, spawn_bot_cutters};
pub(crate) use machine::has_cut_time;
pub use machine::{Cutter, CutterCall, Effects, StopReason};
pub use notice::Notice;

//! A player's cutting program, as `docs/audit/cut-format.md` specifies it. `razz-dealer cut` and the bots use it.
//!
//! `machine` decides, and does no I/O. `driver` watches the table and carries out the effects.

mod driver;
mod machine;
mod notice;
mod saved;
mod shown;

pub(crate) use driver::{cut_for_bots, drive};
pub use machine::{Call, Cutter, Effects, End};
pub use notice::Notice;
pub(crate) use shown::has_cut_time;

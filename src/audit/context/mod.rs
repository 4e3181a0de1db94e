//! The arguments that checks share: the read-only [`Inputs`], and [`Findings`] for their results.

mod findings;
mod inputs;
mod rows;
mod yielding;

pub use findings::{BEFORE_FIRST_RECORD, Findings, format_list, in_currency};
pub use inputs::{CLOCK_GAP, Extent, Inputs, LogSnapshot, Pace, Scope};
pub use rows::{PAGE, Rows};
pub use yielding::Yielder;

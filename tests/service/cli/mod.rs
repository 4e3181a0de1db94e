//! The command `razz-dealer`, run as a process.

mod load;
mod process;
mod temporary;
mod terminal;

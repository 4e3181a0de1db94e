//! Tests that run the `razz-dealer` command as a process.

mod cut;
mod encodings;
mod init;
mod live_room;
mod load;
mod office;
mod panics;
mod process;
mod shuffle_lab;
mod size_limits;
mod temporary;
mod terminal;
mod unsupported_files;
mod web_demo;

//! Linux and macOS.

pub(super) mod files;
pub(super) mod net;
pub(super) mod process;
pub(super) mod service;

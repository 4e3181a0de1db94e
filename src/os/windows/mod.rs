//! Windows. The items of the same name in `unix` say what each one does.

pub(super) mod files;
pub(super) mod net;
pub(super) mod permissions;
pub(super) mod process;
pub(super) mod service;

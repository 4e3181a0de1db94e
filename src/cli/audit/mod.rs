//! Commands that show, export and check past hands.

pub mod cards;
pub mod export;
pub mod proof;
pub mod reconcile;
pub mod show;
pub mod verify;

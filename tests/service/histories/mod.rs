//! Tests of showing, exporting and replaying hand histories.

mod events;
pub mod export;
mod phh;
mod replay;
mod show;

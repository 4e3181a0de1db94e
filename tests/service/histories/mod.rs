//! Tests of showing, exporting and replaying hand histories.

mod events;
mod export;
mod phh;
mod replay;
mod show;

//! Hand histories: shown, exported and replayed.

mod events;
mod export;
mod phh;
mod replay;
mod show;

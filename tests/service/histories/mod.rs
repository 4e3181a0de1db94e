//! Hand histories: shown, exported and replayed.

mod export;
mod phh;
mod replay;
mod show;

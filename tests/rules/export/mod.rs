//! Hands as other programs read them.

mod calls;
mod phh;
mod play;
mod pokerstars;

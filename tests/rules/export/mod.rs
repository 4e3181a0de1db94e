//! Hands as other programs read them.

mod phh;
mod pokerstars;

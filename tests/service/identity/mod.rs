//! Who may call: tokens, the table of roles, and what each caller may ask about players.

mod actors;
mod certificates;
mod claims;
mod commands;
mod database_login;
pub mod guarded;
mod guests;
mod key_urls;
mod manager;
mod outgoing;
mod own;
mod presence;
mod provider;
mod requests;
mod roles;
mod streams;
pub mod tokens;

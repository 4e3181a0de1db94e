//! Tests authentication and authorisation: tokens, roles, and which players' data each caller may access.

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

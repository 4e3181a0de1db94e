//! Tests authentication and authorisation: tokens, roles, and which players' data each caller may access.

mod actors;
pub mod auth_server;
mod boundaries;
mod certificates;
mod claims;
mod commands;
mod database_login;
mod guests;
mod key_urls;
mod local_only;
mod manager;
mod outgoing_https;
mod player_data;
mod presence;
pub mod provider;
mod renewal;
mod requests;
mod roles;
mod streams;
pub mod tokens;
mod views;
mod web_streams;

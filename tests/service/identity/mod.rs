//! Who may call: tokens, the table of roles, and what each caller may ask about players.

mod certificates;
mod commands;
mod own;
mod presence;
mod requests;
mod roles;
mod scene;
mod streams;
mod tokens;

use super::contract::raw;

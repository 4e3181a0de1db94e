//! Who may call: tokens, the table of roles, and what each caller may ask about players.

mod certificates;
mod commands;
mod guarded;
mod own;
mod presence;
mod requests;
mod roles;
mod streams;
mod tokens;

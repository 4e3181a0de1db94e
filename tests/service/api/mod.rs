//! Tests each API call over a real socket: errors and their metadata, retries of every command, card visibility in
//! responses, chip accounting, and malformed requests.

mod advice;
pub mod calls;
pub mod cuts;
mod decks;
mod discovery;
mod error_metadata;
mod evidence;
mod histories;
mod ids;
mod lost;
mod money;
mod pages;
mod promise;
mod readers;
mod reasons;
mod refusals;
mod repeat_answers;
mod repeats;
mod seats;
mod settings;
mod tournaments;
mod turns;
mod viewers;
mod views;
mod wallets;
mod wire;

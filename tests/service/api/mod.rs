//! Tests each API call over a real socket: errors and their metadata, retries of every command, card visibility in
//! responses, chip accounting, and malformed requests.

pub mod calls;
mod concurrent_reads;
mod currency_list;
pub mod cuts;
mod decks;
mod discovery;
mod documented_errors;
mod error_advice;
mod error_metadata;
mod evidence;
mod histories;
mod house_payments;
mod ids;
mod lease;
mod lost_responses;
mod malformed_requests;
mod money;
mod new_terms;
pub mod page_tokens;
mod pagination;
mod payments;
mod prize_pool;
mod reasons;
mod rejected_commands;
mod retries;
mod retry_responses;
mod room_id;
mod safe_tables;
mod seats;
mod settings;
mod tournaments;
mod turns;
mod viewers;
mod views;
mod wallets;

/// The chips that each of the three players of `TestServer::with_table` deposits.
const DEPOSIT: i64 = 500;
/// The part of the deposit that the player brings to the table.
const BUY_IN: i64 = 200;
/// The part of the deposit that stays in the wallet.
const IN_WALLET: i64 = DEPOSIT - BUY_IN;

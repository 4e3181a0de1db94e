//! The service over a real socket, call by call: every refusal with its facts, every changing call repeated, every
//! answer searched for cards, the chips of every account, and bytes that are no request.

pub mod calls;
mod decks;
mod histories;
mod ids;
mod lost;
mod money;
mod pages;
mod promise;
mod reasons;
mod refusals;
mod repeats;
mod seats;
mod settings;
mod turns;
mod views;
mod wire;

use super::contract::{raw, requests, scene};

//! The console's pages. Each page calls the dealer and renders the responses.

pub(super) mod audit;
pub(super) mod books;
pub(super) mod csv;
mod days;
mod deferred;
pub(super) mod downloads;
mod evidence;
mod filter;
pub(super) mod hand;
pub(super) mod hands;
pub mod home;
pub(super) mod live;
mod lobby;
pub(super) mod pairs;
pub(super) mod payments;
pub(super) mod player;
pub(super) mod results;
pub(super) mod room;
pub(super) mod search;
pub(super) mod sign_in;
pub(super) mod staff;
pub(super) mod table;
pub(super) mod table_history;
pub(super) mod wallets;

//! Converts requests into commands, and results into API messages. All input is validated here. An error lists every
//! invalid field together with the expected value.

mod actor;
mod answer;
mod audit;
pub(crate) mod audit_words;
mod checkpoint;
mod clock;
mod event;
pub(super) mod expected;
mod export;
mod feed;
mod fields;
mod hand;
mod history;
mod ids;
mod openings;
mod pages;
mod proofs;
pub(super) mod reports;
mod resume;
mod script;
mod server;
mod settings;
pub(super) mod staff;
mod table_changes;
mod tournament;
mod update;
mod wallets;

pub(super) use actor::actor;
pub(super) use answer::{table, table_summary, transfer, wallet};
pub(crate) use audit::{audit_findings, audit_summary};
pub(super) use audit::{audit_request, currency_totals, progress};
pub(super) use checkpoint::{checkpoint, old_size};
pub(super) use event::event;
pub(super) use export::{Cut, ExportCursor, Skipped, export_cursor, export_format, export_token};
pub use export::{ended_hand, hands_in_format, head_of_format};
pub(crate) use feed::feed_page;
pub(super) use feed::feed_start;
pub(super) use fields::All;
pub use fields::BadRequest;
pub(super) use hand::{hand, turn};
pub(crate) use history::attributed_history;
pub use history::hand_history;
pub(super) use history::{hand_filter, hand_page, hand_summary, hand_token};
pub(super) use ids::{
    action, card_key, chips, connected, currency, cut, hand_id, hand_number, name, player_id, player_name, pledge,
    reason, request_id, seat, seated_player, seq, table_id, trace_parent, viewer,
};
pub(super) use openings::{deck_openings, hand_records, opening_filter, opening_page, record_page};
pub(super) use pages::{lobby_filter, lobby_page, lobby_token, page_size, transfer_token};
pub(super) use proofs::{card_proofs, opened_deck};
pub(super) use resume::{hand_cursor, resume_hand_token, resume_table_token, table_cursor};
pub(super) use script::script;
pub(super) use server::{deck_keys, key_page, server_info};
pub(super) use settings::{hashed_settings, settings};
pub(super) use table_changes::{change_page, table_changes};
pub(super) use update::update;
pub(super) use wallets::{
    TransferList, deposit, transfer_cursor_token, transfer_list, wallet_filter, wallet_key, wallet_page, wallet_token,
    withdrawal,
};

//! Converts requests into commands, and results into API messages. Request fields are validated here. One error can
//! list several invalid fields, each with its expected value.

mod audit;
pub(crate) mod audit_coverage;
pub(super) mod books;
mod event;
mod export;
mod feed;
mod fields;
mod hand;
mod history;
mod openings;
mod pages;
mod proofs;
pub(super) mod reports;
mod resume;
mod scalars;
mod script;
mod server;
mod settings;
pub(super) mod staff;
mod table_changes;
mod tables;
mod update;
mod wallets;

pub(crate) use audit::{audit_findings, audit_summary, audit_warning_counts, audit_warnings};
pub(super) use audit::{currency_totals, parse_audit_request, progress_response};
pub(crate) use event::actor_to_proto;
pub(super) use event::event_to_proto;
pub use export::ended_hand;
pub(super) use export::{
    ExportCursor, PartialHand, SkippedHands, decode_export_token, encode_export_token, parse_export_format,
};
pub(crate) use feed::build_feed_response;
pub(super) use feed::{checkpoint_response, parse_feed_start, parse_old_size};
pub(crate) use fields::BadRequest;
pub(super) use fields::{
    ValidateAll, parse_action, parse_card_key, parse_chips, parse_connected, parse_cut, parse_display_name,
    parse_expected_seq, parse_hand_id, parse_hand_number, parse_player_id, parse_pledge, parse_real_player_id,
    parse_reason, parse_request_id, parse_seat, parse_staff_name, parse_table_id, parse_traceparent, parse_viewer,
};
pub(super) use hand::{hand_to_proto, turn_to_proto};
pub use history::hand_history;
pub(crate) use history::history_with_actors;
pub(super) use history::{decode_hand_token, encode_hand_token, hand_summary, parse_hand_filter};
pub(super) use openings::{
    deck_openings_response, decode_opening_token, decode_record_token, hand_records_response, parse_opening_filter,
};
pub(super) use pages::{
    ListRequest, PageTokens, decode_lobby_token, encode_lobby_token, encode_transfer_token, parse_lobby_filter,
    parse_page_size,
};
pub(super) use proofs::{card_proofs_response, open_deck_response};
pub(super) use resume::{decode_hand_cursor, decode_table_cursor, encode_hand_cursor, encode_table_cursor};
pub(super) use script::parse_script;
pub(super) use server::{deck_keys_response, decode_key_token, server_info};
pub(super) use settings::{check_new_table, parse_settings, settings_for_request_hash};
pub(super) use table_changes::{decode_change_token, table_changes_response};
pub(crate) use tables::payment_type;
pub(super) use tables::{parse_departure, table_summary, table_to_proto, transfer_to_proto, wallet_to_proto};
pub(super) use update::{parse_update, to_snake_case};
pub(super) use wallets::{
    InternalPayment, TransferPageQuery, decode_wallet_token, encode_transfer_cursor, encode_wallet_token,
    parse_deposit, parse_internal_payment, parse_payment_page, parse_transfer_page, parse_wallet_filter,
    parse_wallet_key, parse_wallet_seq, parse_withdrawal,
};

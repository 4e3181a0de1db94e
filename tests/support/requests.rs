//! Builds API requests for the test server's table. Each command gets a new request ID.

use std::sync::atomic::{AtomicU32, Ordering};

use razz_dealer::internal::engine::Action;
use razz_dealer::pb::{self, Coded};

pub const TABLE: &str = "0198c0de-0000-7000-8000-0000000000aa";

/// An ID that belongs to no table or hand.
pub const UNKNOWN_ID: &str = "0198c0de-0000-7000-8000-0000000000bb";

/// A placeholder for the ID of the latest hand in fuzz inputs.
pub const LATEST_HAND: &str = "0198c0de-0000-7000-8000-0000000000cc";

static REQUEST_COUNTER: AtomicU32 = AtomicU32::new(0);

/// Returns a request ID that is unique within this process.
pub fn fresh_id() -> String {
    format!("r{}", REQUEST_COUNTER.fetch_add(1, Ordering::Relaxed))
}

pub fn player(number: i32) -> String {
    format!("player-{number}")
}

pub const STAKES: Option<pb::Stakes> = Some(pb::Stakes { small_bet: 10, ante: Some(1), bring_in: 2 });

/// A settlement delay so long that a hand stays open until the test calls `Settle` or `VoidHand`.
pub const ONE_HOUR: Option<prost_types::Duration> = Some(prost_types::Duration { seconds: 3600, nanos: 0 });

/// Returns the house rules of `preset`, without overrides.
pub fn preset(preset: pb::RulesPreset) -> pb::HouseRules {
    pb::HouseRules { preset: preset.into(), ..pb::HouseRules::default() }
}

/// Returns minimal table settings: no rake, and each hand is settled with its last action.
pub fn settings(rules: pb::RulesPreset) -> pb::TableSettings {
    let rake = Some(pb::Rake { none: true, ..pb::Rake::default() });
    pb::TableSettings { stakes: STAKES, rules: Some(preset(rules)), rake, ..pb::TableSettings::default() }
}

/// Returns the settings of a tournament that has not begun.
pub fn tournament_settings(currency: &str) -> pb::TableSettings {
    let cash = settings(pb::RulesPreset::Club);
    let tournament = pb::Tournament {
        start_time: Some(prost_types::Timestamp { seconds: 4_000_000_000, nanos: 0 }),
        levels: vec![pb::Level { stakes: STAKES, duration: None }],
        ..Default::default()
    };
    let time_to_act = Some(prost_types::Duration { seconds: 60, nanos: 0 });
    pb::TableSettings { stakes: None, currency: currency.to_owned(), tournament: Some(tournament), time_to_act, ..cash }
}

pub fn create(table_id: &str, settings: pb::TableSettings) -> pb::CreateTableRequest {
    pb::CreateTableRequest { table_id: table_id.to_owned(), settings: Some(settings), request_id: fresh_id() }
}

pub fn update(settings: pb::TableSettings, paths: &[&str]) -> pb::UpdateTableRequest {
    let paths = paths.iter().map(|&path| path.to_owned()).collect();
    let update_mask = Some(prost_types::FieldMask { paths });
    pb::UpdateTableRequest {
        table_id: TABLE.to_owned(),
        settings: Some(settings),
        update_mask,
        request_id: fresh_id(),
        sit_players_out: false,
    }
}

pub fn get_table(table_id: &str) -> pb::GetTableRequest {
    pb::GetTableRequest { table_id: table_id.to_owned(), as_player: String::new() }
}

pub fn close_table() -> pb::CloseTableRequest {
    pb::CloseTableRequest { table_id: TABLE.to_owned(), request_id: fresh_id(), ..pb::CloseTableRequest::default() }
}

/// Builds a request that cashes the players out and closes the table.
pub fn close_after_hand() -> pb::CloseTableRequest {
    pb::CloseTableRequest { after_hand: true, ..close_table() }
}

pub fn pause(table_id: &str) -> pb::PauseTournamentRequest {
    pb::PauseTournamentRequest { table_id: table_id.to_owned(), reason: "a dispute".to_owned(), request_id: fresh_id() }
}

pub fn stop_play() -> pb::StopPlayRequest {
    pb::StopPlayRequest { reason: "incident 17".to_owned(), request_id: fresh_id() }
}

pub fn resume_play() -> pb::ResumePlayRequest {
    pb::ResumePlayRequest { reason: String::new(), request_id: fresh_id() }
}

pub fn resume(table_id: &str) -> pb::ResumeTournamentRequest {
    pb::ResumeTournamentRequest { table_id: table_id.to_owned(), reason: String::new(), request_id: fresh_id() }
}

/// Builds a request that seats player `number` in the seat with the same number.
pub fn take_seat(number: i32, buy_in: i64) -> pb::TakeSeatRequest {
    let table_id = TABLE.to_owned();
    let player_id = player(number);
    pb::TakeSeatRequest {
        table_id,
        player_id,
        buy_in,
        seat: number,
        request_id: fresh_id(),
        ..pb::TakeSeatRequest::default()
    }
}

pub fn add_chips(number: i32, amount: i64) -> pb::AddChipsRequest {
    pb::AddChipsRequest { table_id: TABLE.to_owned(), player_id: player(number), amount, request_id: fresh_id() }
}

pub fn leave_seat(number: i32) -> pb::LeaveSeatRequest {
    pb::LeaveSeatRequest {
        table_id: TABLE.to_owned(),
        player_id: player(number),
        request_id: fresh_id(),
        after_hand: false,
        ..pb::LeaveSeatRequest::default()
    }
}

pub fn sit_out(number: i32) -> pb::SitOutRequest {
    pb::SitOutRequest { table_id: TABLE.to_owned(), player_id: player(number), request_id: fresh_id() }
}

pub fn sit_in(number: i32) -> pb::SitInRequest {
    pb::SitInRequest { table_id: TABLE.to_owned(), player_id: player(number), request_id: fresh_id() }
}

pub fn set_card_key(number: i32, card_key: &[u8]) -> pb::SetCardKeyRequest {
    let table_id = TABLE.to_owned();
    let player_id = player(number);
    pb::SetCardKeyRequest { table_id, player_id, card_key: card_key.to_vec(), request_id: fresh_id() }
}

pub fn deposit(number: i32, amount: i64) -> pb::DepositRequest {
    pb::DepositRequest { player_id: player(number), amount, request_id: fresh_id(), ..Default::default() }
}

pub fn withdraw(number: i32, amount: i64) -> pb::WithdrawRequest {
    pb::WithdrawRequest { player_id: player(number), amount, request_id: fresh_id(), ..Default::default() }
}

pub fn bonus(number: i32, amount: i64) -> pb::PayFromHouseRequest {
    let r#type = pb::TransferType::Bonus.into();
    pb::PayFromHouseRequest { player_id: player(number), amount, request_id: fresh_id(), r#type, ..Default::default() }
}

pub fn deposit_for_house(amount: i64) -> pb::DepositRequest {
    pb::DepositRequest { player_id: "house".to_owned(), ..deposit(1, amount) }
}

pub fn collect_rake() -> pb::CollectRakeRequest {
    pb::CollectRakeRequest { table_id: TABLE.to_owned(), request_id: fresh_id() }
}

/// Builds a request to deal the hand with this number.
pub fn deal(hand_number: i32) -> pb::DealRequest {
    pb::DealRequest { table_id: TABLE.to_owned(), hand_number, request_id: fresh_id(), during_pause: false }
}

/// Builds the request for an action by player `number`, based on the hand state `seen`.
pub fn act(seen: &pb::Hand, number: i32, action: Action) -> pb::ActRequest {
    pb::ActRequest {
        hand_id: seen.hand_id.clone(),
        player_id: player(number),
        action: action.code(),
        expected_seq: seen.seq,
        request_id: fresh_id(),
        as_player: String::new(),
    }
}

pub fn settle(hand_id: &str) -> pb::SettleRequest {
    pb::SettleRequest { hand_id: hand_id.to_owned(), request_id: fresh_id() }
}

pub fn void(hand_id: &str, reason: &str) -> pb::VoidHandRequest {
    pb::VoidHandRequest { hand_id: hand_id.to_owned(), reason: reason.to_owned(), request_id: fresh_id() }
}

pub fn get_hand(hand_id: &str, as_player: &str) -> pb::GetHandRequest {
    pb::GetHandRequest { hand_id: hand_id.to_owned(), as_player: as_player.to_owned() }
}

pub fn card_proofs(hand_id: &str, as_player: &str) -> pb::GetCardProofsRequest {
    pb::GetCardProofsRequest { hand_id: hand_id.to_owned(), as_player: as_player.to_owned() }
}

pub fn evidence(hand_id: &str, as_player: &str) -> pb::GetEvidenceRequest {
    pb::GetEvidenceRequest { hand_id: hand_id.to_owned(), as_player: as_player.to_owned(), open_deck: None }
}

pub fn open_deck(hand_id: &str) -> pb::OpenDeckRequest {
    let opened_by = "board".to_owned();
    let reason = "a complaint".to_owned();
    pb::OpenDeckRequest { hand_id: hand_id.to_owned(), opened_by, reason, request_id: fresh_id(), quiet: false }
}

/// Creates 700 tables with 200 levels each.
pub async fn create_large_tables(client: &razz_dealer::internal::client::Client) {
    let level = |number: i64| pb::Level {
        stakes: Some(pb::Stakes { small_bet: 10 * number, ante: Some(1), bring_in: 2 }),
        duration: (number < 200).then_some(prost_types::Duration { seconds: 60, nanos: 0 }),
    };
    let start_time = Some(prost_types::Timestamp { seconds: 4_000_000_000, nanos: 0 });
    let tournament = Some(pb::Tournament { start_time, levels: (1..=200).map(level).collect(), ..Default::default() });
    let settings = pb::TableSettings {
        stakes: None,
        currency: "cup".into(),
        time_to_act: Some(prost_types::Duration { seconds: 30, nanos: 0 }),
        tournament,
        ..settings(pb::RulesPreset::Wsop)
    };
    for number in 0..700 {
        let request = create(&format!("0198c0de-0000-7000-8001-{number:012}"), settings.clone());
        client.clone().tables.create_table(request).await.expect("a table");
    }
}

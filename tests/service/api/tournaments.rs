//! Tests tournament tables, display names and `CloseTable` with `after_hand` through the API. The simulation tests
//! cover everything that needs a clock.

use prost::Message;
use prost_types::{Duration, Timestamp};
use razz_dealer::pb;
use support::errors::reason;
use support::older_tables::close_with_players;
use support::requests::{
    ONE_HOUR, STAKES, TABLE, UNKNOWN_ID, close_table, create, deal, deposit, leave_seat, settings, take_seat, update,
};
use support::test_dealer::TestDb;
use support::test_server::TestServer;
use tonic::Status;
use tonic_types::StatusExt;
use uuid::Uuid;

/// A time in the year 2286.
const FAR_FUTURE: Option<Timestamp> = Some(Timestamp { seconds: 10_000_000_000, nanos: 0 });
const FAR_PAST: Option<Timestamp> = Some(Timestamp { seconds: 1_000_000_000, nanos: 0 });
const HIGH_STAKES: Option<pb::Stakes> = Some(pb::Stakes { small_bet: 20, ante: Some(2), bring_in: 5 });

type SettingsEdit = fn(&mut pb::TableSettings);

/// Returns a schedule of three hours: a small bet of 10, a break, and a small bet of 20.
fn tournament_settings() -> pb::TableSettings {
    let levels = [STAKES, None, HIGH_STAKES].map(|stakes| pb::Level { stakes, duration: ONE_HOUR }).to_vec();
    pb::TableSettings {
        stakes: None,
        currency: "cup".to_owned(),
        time_to_act: ONE_HOUR,
        tournament: Some(pb::Tournament { start_time: FAR_FUTURE, levels, ..pb::Tournament::default() }),
        ..settings(pb::RulesPreset::Club)
    }
}

fn tournament_mut(settings: &mut pb::TableSettings) -> &mut pb::Tournament {
    settings.tournament.as_mut().expect("a tournament")
}

fn invalid_field_paths(refusal: &Status) -> Vec<String> {
    let violations = refusal.get_details_bad_request().map_or_default(|details| details.field_violations);
    violations.into_iter().map(|violation| violation.field).collect()
}

#[tokio::test]
async fn invalid_tournament_settings_are_reported_by_field() {
    // Each case has an invalid change, the field that the error must report, and the mask that applies the same change
    // in `UpdateTable`.
    let mistakes: [(SettingsEdit, &str, &str); 14] = [
        (|config| config.currency.clear(), "currency", "currency"),
        (|config| config.currency = "Cup 1".to_owned(), "currency", "currency"),
        (|config| config.time_to_act = None, "time_to_act", "time_to_act"),
        (|config| config.stakes = HIGH_STAKES, "stakes", "stakes.ante"),
        (|config| config.rake = Some(pb::Rake { amount: 1, step: 20, ..pb::Rake::default() }), "rake", "rake"),
        (|config| config.min_buy_in = 2, "min_buy_in", "min_buy_in"),
        (|config| config.max_buy_in = 9, "max_buy_in", "max_buy_in"),
        (|config| config.return_window = ONE_HOUR, "return_window", "return_window"),
        (|config| config.sit_out_limit = ONE_HOUR, "sit_out_limit", "sit_out_limit"),
        (|config| tournament_mut(config).start_time = None, "tournament.start_time", "tournament.start_time"),
        (|config| tournament_mut(config).levels.clear(), "tournament.levels", "tournament.levels"),
        (|config| tournament_mut(config).levels.truncate(2), "tournament.levels[1].stakes", "tournament"),
        (
            |config| tournament_mut(config).levels[1].duration = Some(Duration::default()),
            "tournament.levels[1].duration",
            "tournament",
        ),
        (
            |config| {
                tournament_mut(config).levels[2].stakes = HIGH_STAKES.map(|high| pb::Stakes { ante: Some(0), ..high });
            },
            "tournament.levels[2].stakes.ante",
            "tournament.levels",
        ),
    ];

    let mut server = TestServer::start().await;
    server.create_table(tournament_settings()).await;

    for (mistake, field, mask) in mistakes {
        let mut wrong = tournament_settings();
        mistake(&mut wrong);
        let created = server.client.tables.create_table(create(UNKNOWN_ID, wrong.clone())).await.expect_err(field);
        let updated = server.client.tables.update_table(update(wrong, &[mask])).await.expect_err(field);
        for refusal in [created, updated] {
            assert_eq!(invalid_field_paths(&refusal), [format!("settings.{field}")], "{refusal:?}");
        }
    }

    let cleared = server.client.tables.update_table(update(pb::TableSettings::default(), &["tournament"])).await;
    assert_eq!(invalid_field_paths(&cleared.expect_err("it stays a tournament")), ["settings.tournament"]);
    server.stop().await;
}

#[tokio::test]
async fn tournament_table_uses_the_current_levels_stakes() {
    let mut server = TestServer::start().await;
    let table = server.create_table(tournament_settings()).await;
    assert_eq!(table.level, Some(pb::CurrentLevel { next_level_time: FAR_FUTURE, ..pb::CurrentLevel::default() }));

    let copy = create(&Uuid::from_u128(1).to_string(), table.settings.expect("settings"));
    server.client.tables.create_table(copy).await.expect("the settings of an answer make the next table");

    // No hand is dealt before the start.
    for number in 1..=2 {
        let chips = pb::DepositRequest { currency: "cup".to_owned(), ..deposit(number, 500) };
        server.client.wallets.deposit(chips).await.expect("a deposit");
        server.client.tables.take_seat(take_seat(number, 500)).await.expect("a seat");
    }
    let early = server.client.dealer.deal(deal(1)).await.expect_err("too early");
    assert_eq!(reason(&early), "TOURNAMENT_PAUSED");
    assert_eq!(early.get_details_error_info().expect("details").metadata["resumeTime"], "2286-11-20T17:46:40Z");

    // Long after the start, the last level applies.
    let mut started = tournament_settings();
    tournament_mut(&mut started).start_time = FAR_PAST;
    let level = server.update_table(started, &["tournament.start_time"]).await.level;
    assert_eq!(level, Some(pb::CurrentLevel { number: 3, stakes: HIGH_STAKES, ..pb::CurrentLevel::default() }));
    assert_eq!(server.deal().await.stakes, HIGH_STAKES);

    // A player who is moved to another table plays the open hand to its end.
    let moved = pb::LeaveSeatRequest { play_on: true, cancellable: true, ..leave_seat(1) };
    let table = server.client.tables.leave_seat(moved).await.expect("moved").into_inner().table.expect("a table");
    assert!(table.players[0].leaving && table.players[0].plays_on);
    server.client.tables.sit_in(support::requests::sit_in(1)).await.expect("sat in");
    assert!(server.table().await.players[0].leaving, "nothing cancels a move");
    server.stop().await;
}

#[tokio::test]
async fn display_name_accepts_only_visible_text() {
    let mut server = TestServer::start().await;
    server.create_table(settings(pb::RulesPreset::Club)).await;
    server.deposit(1, 100).await;
    let named = |name: &str| pb::TakeSeatRequest { display_name: name.to_owned(), ..take_seat(1, 100) };

    for name in [" ", " ann", "a\nb", "\u{1b}[2J", "a\u{202e}b", "\u{200b}\u{3164}", &"ü".repeat(41)] {
        assert_eq!(
            invalid_field_paths(&server.client.tables.take_seat(named(name)).await.expect_err(name)),
            ["display_name"]
        );
    }

    for name in ["Jürgen", "Big C", "李雷", "می\u{200c}رود", "=1+1", &"ü".repeat(40)] {
        server.client.tables.take_seat(named(name)).await.expect(name);
        assert_eq!(server.table().await.players[0].display_name, name);
        server.client.tables.leave_seat(leave_seat(1)).await.expect("left");
    }
    server.stop().await;
}

#[tokio::test]
async fn idle_table_closes_immediately_when_after_hand_is_set() {
    for was_closed in [false, true] {
        let mut server = TestServer::with_table(pb::RulesPreset::Club, true).await;
        let total = server.total_chips().await;
        if was_closed {
            close_with_players(&server.dealer, TABLE).await;
        }

        let close = pb::CloseTableRequest { after_hand: true, ..close_table() };
        for _ in 0..2 {
            let table = server.client.tables.close_table(close.clone()).await.expect("closed").into_inner().table;
            let table = table.expect("a table");
            assert_eq!((table.status(), table.closing, table.players), (pb::TableStatus::Closed, false, vec![]));
        }

        assert_eq!(server.balances().await.iter().sum::<i64>(), total);
        server.stop().await;
    }
}

support::on_both_stores!(lobby_filters_tournaments_by_current_level);

/// Pages through `ListTables`, and returns the display names of the tables on each page.
async fn list_table_names(server: &mut TestServer, mut request: pb::ListTablesRequest) -> Vec<Vec<String>> {
    const MAX_PAGE_BYTES: usize = 2 * 1024 * 1024;
    let mut pages = Vec::new();
    while pages.is_empty() || !request.page_token.is_empty() {
        let page = server.client.tables.list_tables(request.clone()).await.expect("a page").into_inner();
        assert!(page.encoded_len() <= MAX_PAGE_BYTES, "{} bytes", page.encoded_len());
        pages.push(page.tables.into_iter().map(|table| table.settings.expect("settings").display_name).collect());
        request.page_token = page.next_page_token;
    }
    pages
}

async fn lobby_filters_tournaments_by_current_level(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    let now = server.store.now().map_or(1_750_000_000, |now| now.0 / 1_000_000);
    // Each table is named for the level that it is in, `minutes` after its start.
    for (id, (name, minutes)) in (1..).zip([("before", -30), ("break", 90), ("first", 30), ("last", 150)]) {
        let mut settings = pb::TableSettings { display_name: name.to_owned(), ..tournament_settings() };
        tournament_mut(&mut settings).start_time = Some(Timestamp { seconds: now - minutes * 60, nanos: 0 });
        server.client.tables.create_table(create(&Uuid::from_u128(id).to_string(), settings)).await.expect("a table");
    }

    // Before the start and during a break, the next level's stakes count.
    for (min_small_bet, max_small_bet, names) in [(0, 10, ["first", "before"]), (11, 20, ["last", "break"])] {
        let base = pb::ListTablesRequest { all_currencies: true, page_size: 1, ..Default::default() };
        let pages = list_table_names(&mut server, pb::ListTablesRequest { min_small_bet, max_small_bet, ..base }).await;
        assert_eq!(pages.concat(), names);
        assert_eq!(pages[..2], names.map(|name| [name]), "pages are full");
    }
    server.stop().await;
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn lobby_can_page_through_many_tournaments_with_long_schedules() {
    let mut server = TestServer::start().await;
    let mut settings = tournament_settings();
    // Large amounts take more bytes, so these tables do not fit on one page.
    let stakes = Some(pb::Stakes { small_bet: 4 << 30, ante: Some(1 << 30), bring_in: 2 << 30 });
    tournament_mut(&mut settings).levels = vec![pb::Level { stakes, duration: ONE_HOUR }; 200];
    for id in 1..=1_000 {
        let settings = pb::TableSettings { display_name: id.to_string(), ..settings.clone() };
        server.client.tables.create_table(create(&Uuid::from_u128(id).to_string(), settings)).await.expect("a table");
    }

    let all = pb::ListTablesRequest { all_currencies: true, page_size: 1_000, ..Default::default() };
    let names = list_table_names(&mut server, all).await.concat();

    let newest_first = (1..=1_000).rev().map(|id| id.to_string());
    assert!(names.into_iter().eq(newest_first));
    server.stop().await;
}

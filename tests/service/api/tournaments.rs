//! Tests tournament tables, display names and `CloseTable` with `after_hand` through the API. The simulation tests
//! cover everything that needs a clock.

use prost::Message;
use prost_types::{Duration, Timestamp};
use razz_dealer::client::reason;
use razz_dealer::pb;
use support::house::Ground;
use support::requests::{
    AN_HOUR, OTHER, STAKES, close_table, create, deal, deposit, leave_seat, settings, take_seat, update,
};
use support::scene::Scene;
use tonic::Status;
use tonic_types::StatusExt;
use uuid::Uuid;

/// A time in the year 2286.
const LATER: Option<Timestamp> = Some(Timestamp { seconds: 10_000_000_000, nanos: 0 });
const EARLIER: Option<Timestamp> = Some(Timestamp { seconds: 1_000_000_000, nanos: 0 });
const HIGH: Option<pb::Stakes> = Some(pb::Stakes { small_bet: 20, ante: Some(2), bring_in: 5 });

type Change = fn(&mut pb::TableSettings);

fn cup() -> pb::TableSettings {
    let levels = [STAKES, None, HIGH].map(|stakes| pb::Level { stakes, duration: AN_HOUR }).to_vec();
    pb::TableSettings {
        stakes: None,
        currency: "cup".to_owned(),
        time_to_act: AN_HOUR,
        tournament: Some(pb::Tournament { start_time: LATER, levels, ..pb::Tournament::default() }),
        ..settings(pb::RulesPreset::Club)
    }
}

fn schedule(settings: &mut pb::TableSettings) -> &mut pb::Tournament {
    settings.tournament.as_mut().expect("a tournament")
}

fn wrong_fields(refusal: &Status) -> Vec<String> {
    let violations = refusal.get_details_bad_request().map(|details| details.field_violations).unwrap_or_default();
    violations.into_iter().map(|violation| violation.field).collect()
}

#[tokio::test]
async fn a_tournament_table_names_each_setting_that_it_cannot_have() {
    // Each case has an invalid change, the field that the error must report, and the mask that applies the same change
    // in `UpdateTable`.
    let mistakes: [(Change, &str, &str); 14] = [
        (|it| it.currency.clear(), "currency", "currency"),
        (|it| it.currency = "Cup 1".to_owned(), "currency", "currency"),
        (|it| it.time_to_act = None, "time_to_act", "time_to_act"),
        (|it| it.stakes = HIGH, "stakes", "stakes.ante"),
        (|it| it.rake = Some(pb::Rake { amount: 1, step: 20, ..pb::Rake::default() }), "rake", "rake"),
        (|it| it.min_buy_in = 2, "min_buy_in", "min_buy_in"),
        (|it| it.max_buy_in = 9, "max_buy_in", "max_buy_in"),
        (|it| it.return_window = AN_HOUR, "return_window", "return_window"),
        (|it| it.sit_out_limit = AN_HOUR, "sit_out_limit", "sit_out_limit"),
        (|it| schedule(it).start_time = None, "tournament.start_time", "tournament.start_time"),
        (|it| schedule(it).levels.clear(), "tournament.levels", "tournament.levels"),
        (|it| schedule(it).levels.truncate(2), "tournament.levels[1].stakes", "tournament"),
        (
            |it| schedule(it).levels[1].duration = Some(Duration::default()),
            "tournament.levels[1].duration",
            "tournament",
        ),
        (
            |it| schedule(it).levels[2].stakes = HIGH.map(|high| pb::Stakes { ante: Some(0), ..high }),
            "tournament.levels[2].stakes.ante",
            "tournament.levels",
        ),
    ];
    let mut s = Scene::start().await;
    s.create(cup()).await;
    for (mistake, field, mask) in mistakes {
        let mut wrong = cup();
        mistake(&mut wrong);
        let created = s.client.tables.create_table(create(OTHER, wrong.clone())).await.expect_err(field);
        let updated = s.client.tables.update_table(update(wrong, &[mask])).await.expect_err(field);
        for refusal in [created, updated] {
            assert_eq!(wrong_fields(&refusal), [format!("settings.{field}")], "{refusal:?}");
        }
    }
    let cleared = s.client.tables.update_table(update(pb::TableSettings::default(), &["tournament"])).await;
    assert_eq!(wrong_fields(&cleared.expect_err("it stays a tournament")), ["settings.tournament"]);
    s.stop().await;
}

#[tokio::test]
async fn a_table_shows_its_level_and_deals_at_it() {
    let mut s = Scene::start().await;
    let table = s.create(cup()).await;
    assert_eq!(table.level, Some(pb::CurrentLevel { next_level_time: LATER, ..pb::CurrentLevel::default() }));
    let copy = create(OTHER, table.settings.expect("settings"));
    s.client.tables.create_table(copy).await.expect("the settings of an answer make the next table");
    for number in 1..=2 {
        let chips = pb::DepositRequest { currency: "cup".to_owned(), ..deposit(number, 500) };
        s.client.wallets.deposit(chips).await.expect("a deposit");
        s.client.tables.take_seat(take_seat(number, 500)).await.expect("a seat");
    }
    let early = s.client.dealer.deal(deal(1)).await.expect_err("too early");
    assert_eq!(reason(&early), "TOURNAMENT_PAUSED");
    assert_eq!(early.get_details_error_info().expect("details").metadata["resumeTime"], "2286-11-20T17:46:40Z");
    let mut started = cup();
    schedule(&mut started).start_time = EARLIER;
    let level = s.update(started, &["tournament.start_time"]).await.level;
    assert_eq!(level, Some(pb::CurrentLevel { number: 3, stakes: HIGH, ..pb::CurrentLevel::default() }));
    assert_eq!(s.deal().await.stakes, HIGH);
    let moved = pb::LeaveSeatRequest { play_on: true, ..leave_seat(1) };
    let table = s.client.tables.leave_seat(moved).await.expect("moved").into_inner().table.expect("a table");
    assert!(table.players[0].leaving && table.players[0].plays_on);
    s.stop().await;
}

#[tokio::test]
async fn a_name_is_any_text_that_people_can_see() {
    let mut s = Scene::start().await;
    s.create(settings(pb::RulesPreset::Club)).await;
    s.deposit(1, 100).await;
    let named = |name: &str| pb::TakeSeatRequest { display_name: name.to_owned(), ..take_seat(1, 100) };
    for name in [" ", " ann", "a\nb", "\u{1b}[2J", "a\u{202e}b", "\u{200b}\u{3164}", &"ü".repeat(41)] {
        assert_eq!(wrong_fields(&s.client.tables.take_seat(named(name)).await.expect_err(name)), ["display_name"]);
    }
    for name in ["Jürgen", "Big C", "李雷", "می\u{200c}رود", "=1+1", &"ü".repeat(40)] {
        s.client.tables.take_seat(named(name)).await.expect(name);
        assert_eq!(s.table().await.players[0].display_name, name);
        s.client.tables.leave_seat(leave_seat(1)).await.expect("left");
    }
    s.stop().await;
}

#[tokio::test]
async fn without_an_open_hand_one_call_pays_everybody_and_closes_the_table() {
    for was_closed in [false, true] {
        let mut s = Scene::seated(pb::RulesPreset::Club, true).await;
        let total = s.total_chips().await;
        if was_closed {
            s.client.tables.close_table(close_table()).await.expect("closed");
        }
        let close = pb::CloseTableRequest { after_hand: true, ..close_table() };
        for _ in 0..2 {
            let table = s.client.tables.close_table(close.clone()).await.expect("closed").into_inner().table;
            let table = table.expect("a table");
            assert_eq!((table.status(), table.closing, table.players), (pb::TableStatus::Closed, false, vec![]));
        }
        assert_eq!(s.balances().await.iter().sum::<i64>(), total);
        s.stop().await;
    }
}

support::on_both!(the_lobby_goes_by_the_present_level);

/// Pages through `ListTables`, and returns the display names of the tables on each page.
async fn lobby(scene: &mut Scene, mut request: pb::ListTablesRequest) -> Vec<Vec<String>> {
    let mut pages = Vec::new();
    while pages.is_empty() || !request.page_token.is_empty() {
        let page = scene.client.tables.list_tables(request.clone()).await.expect("a page").into_inner();
        assert!(page.encoded_len() <= 2 << 20, "{} bytes", page.encoded_len());
        pages.push(page.tables.into_iter().map(|table| table.settings.expect("settings").display_name).collect());
        request.page_token = page.next_page_token;
    }
    pages
}

async fn the_lobby_goes_by_the_present_level(ground: &Ground) {
    let mut scene = Scene::over(ground.store().await).await;
    let now = scene.store.now().map_or(1_750_000_000, |now| now.0 / 1_000_000);
    for (id, (name, minutes)) in (1..).zip([("before", -30), ("break", 90), ("first", 30), ("last", 150)]) {
        let mut settings = pb::TableSettings { display_name: name.to_owned(), ..cup() };
        schedule(&mut settings).start_time = Some(Timestamp { seconds: now - minutes * 60, nanos: 0 });
        scene.client.tables.create_table(create(&Uuid::from_u128(id).to_string(), settings)).await.expect("a table");
    }
    for (min_small_bet, max_small_bet, names) in [(0, 10, ["first", "before"]), (11, 20, ["last", "break"])] {
        let usual = pb::ListTablesRequest { all_currencies: true, page_size: 1, ..Default::default() };
        let pages = lobby(&mut scene, pb::ListTablesRequest { min_small_bet, max_small_bet, ..usual }).await;
        assert_eq!(pages.concat(), names);
        assert_eq!(pages[..2], names.map(|name| [name]), "pages are full");
    }
    scene.stop().await;
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn pages_of_long_schedules_end_by_bytes() {
    let (mut scene, mut settings) = (Scene::start().await, cup());
    let stakes = Some(pb::Stakes { small_bet: 4 << 30, ante: Some(1 << 30), bring_in: 2 << 30 });
    schedule(&mut settings).levels = vec![pb::Level { stakes, duration: AN_HOUR }; 200];
    for id in 1..=1_000 {
        let settings = pb::TableSettings { display_name: id.to_string(), ..settings.clone() };
        scene.client.tables.create_table(create(&Uuid::from_u128(id).to_string(), settings)).await.expect("a table");
    }
    let all = pb::ListTablesRequest { all_currencies: true, page_size: 1_000, ..Default::default() };
    assert!(lobby(&mut scene, all).await.concat().into_iter().eq((1..=1_000).rev().map(|id| id.to_string())));
    scene.stop().await;
}

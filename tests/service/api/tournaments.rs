//! Tournament tables, names and closing after the hand, over the wire. The simulation has all that needs a clock.

use prost_types::{Duration, Timestamp};
use razz_dealer::client::reason;
use razz_dealer::pb;
use support::requests::{
    AN_HOUR, OTHER, STAKES, close_table, create, deal, deposit, leave_seat, settings, take_seat, update,
};
use support::scene::Scene;
use tonic::Status;
use tonic_types::StatusExt;

/// In the year 2286.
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
        tournament: Some(pb::Tournament { start_time: LATER, levels }),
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
    // The mistake, the field that is named, and the mask that makes the same mistake later.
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

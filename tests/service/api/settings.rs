//! Tests table settings: errors identify each invalid field, and an update changes only the fields in its mask.

use razz_dealer::pb;
use support::errors::assert_error;
use support::requests::{ONE_HOUR, STAKES, UNKNOWN_ID, create, get_table, preset, settings, update};
use support::test_server::TestServer;
use tonic_types::StatusExt;

use super::calls::{Call, Refusal, change, check_all, invalid_field, refusal};

type SettingsEdit = fn(&mut pb::TableSettings);

fn valid_settings() -> pb::TableSettings {
    settings(pb::RulesPreset::Club)
}

fn with_stakes(small_bet: i64, ante: Option<i64>, bring_in: i64) -> pb::TableSettings {
    pb::TableSettings { stakes: Some(pb::Stakes { small_bet, ante, bring_in }), ..valid_settings() }
}

fn with_rules(change: impl FnOnce(&mut pb::HouseRules)) -> pb::TableSettings {
    let mut settings = valid_settings();
    change(settings.rules.as_mut().expect("rules"));
    settings
}

fn with_rake(amount: i64, step: i64, caps: &[(i32, i64)]) -> pb::TableSettings {
    let caps = caps.iter().map(|&(player_count, max_rake)| pb::RakeCap { player_count, max_rake }).collect();
    let rake = pb::Rake { none: false, amount, step, caps, none_on_third_street: false };
    pb::TableSettings { rake: Some(rake), ..valid_settings() }
}

const fn duration(seconds: i64, nanos: i32) -> prost_types::Duration {
    prost_types::Duration { seconds, nanos }
}

/// Returns settings that each have one invalid field, with the field's path and a substring of the expected
/// description.
fn invalid_settings() -> Vec<(pb::TableSettings, &'static str, &'static str)> {
    vec![
        // R7: these stakes are invalid.
        (with_stakes(1, Some(0), 1), "stakes.small_bet", "from 2 to"),
        (with_stakes(-2, Some(0), 1), "stakes.small_bet", "not -2"),
        (with_stakes(1_000_000_000_000_000, Some(1), 2), "stakes.small_bet", "from 2 to 500000000000000"),
        (with_stakes(10, Some(10), 2), "stakes.ante", "less than small_bet, 10"),
        (with_stakes(10, Some(-1), 2), "stakes.ante", "not -1"),
        (with_stakes(10, None, 2), "stakes.ante", "have no default"),
        (with_stakes(10, Some(1), 10), "stakes.bring_in", "less than small_bet, 10"),
        (with_stakes(10, Some(1), 0), "stakes.bring_in", "have no default"),
        (pb::TableSettings { stakes: None, ..valid_settings() }, "stakes", "small_bet"),
        (pb::TableSettings { rules: None, ..valid_settings() }, "rules", "preset"),
        (with_rules(|rules| rules.preset = 0), "rules.preset", "this version knows"),
        (with_rules(|rules| rules.preset = 99), "rules.preset", "this version knows"),
        (with_rules(|rules| rules.suit_order = 9), "rules.suit_order", "this version knows"),
        (with_rules(|rules| rules.max_raises = 21), "rules.max_raises", "from 1 to 20"),
        (with_rules(|rules| rules.max_raises = -1), "rules.max_raises", "from 1 to 20"),
        (with_rules(|rules| rules.heads_up_cap = 9), "rules.heads_up_cap", "this version knows"),
        (with_rules(|rules| rules.first_to_show = 9), "rules.first_to_show", "this version knows"),
        (with_rules(|rules| rules.losing_hands = 77), "rules.losing_hands", "this version knows"),
        (with_rules(|rules| rules.mucked_hands = 9), "rules.mucked_hands", "this version knows"),
        (with_rules(|rules| rules.odd_chip = 3), "rules.odd_chip", "this version knows"),
        // The rake must be set explicitly, so that it cannot be forgotten.
        (pb::TableSettings { rake: None, ..valid_settings() }, "rake", "{\"none\": true}"),
        (with_rake(0, 0, &[]), "rake", "{\"none\": true}"),
        (with_rake(1, 0, &[]), "rake.step", "from 1"),
        (with_rake(0, 20, &[]), "rake.amount", "from 1"),
        (with_rake(21, 20, &[]), "rake.amount", "from 1 to the step, 20"),
        (with_rake(1, 20, &[(1, 5)]), "rake.caps", "from 2 to 8"),
        (with_rake(1, 20, &[(9, 5)]), "rake.caps", "from 2 to 8"),
        (with_rake(1, 20, &[(i32::MIN, 5)]), "rake.caps", "from 2 to 8"),
        (with_rake(1, 20, &[(3, 5), (3, 6)]), "rake.caps", "at most once"),
        (with_rake(1, 20, &[(2, -5)]), "rake.caps.max_rake", "not -5"),
        (
            pb::TableSettings {
                rake: Some(pb::Rake { none: true, step: 20, ..Default::default() }),
                ..valid_settings()
            },
            "rake",
            "no other",
        ),
        (pb::TableSettings { display_name: "x".repeat(101), ..valid_settings() }, "display_name", "100 characters"),
        (
            pb::TableSettings { display_name: "a\nb".to_owned(), ..valid_settings() },
            "display_name",
            "control characters",
        ),
        (pb::TableSettings { seat_count: 1, ..valid_settings() }, "seat_count", "from 2 to 8"),
        (pb::TableSettings { seat_count: 9, ..valid_settings() }, "seat_count", "from 2 to 8"),
        (pb::TableSettings { min_buy_in: -1, ..valid_settings() }, "min_buy_in", "not -1"),
        (
            pb::TableSettings { min_buy_in: 50, max_buy_in: 49, ..valid_settings() },
            "max_buy_in",
            "at least min_buy_in, 50",
        ),
        (pb::TableSettings { return_window: Some(duration(-1, 0)), ..valid_settings() }, "return_window", "30 days"),
        (
            pb::TableSettings { settle_after: Some(duration(0, 1)), ..valid_settings() },
            "settle_after",
            "whole milliseconds",
        ),
        (
            pb::TableSettings { settle_after: Some(duration(30 * 86_400, 1_000_000)), ..valid_settings() },
            "settle_after",
            "30 days",
        ),
    ]
}

/// Both `CreateTable` and `UpdateTable` reject each invalid setting.
#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn invalid_settings_are_rejected_on_create_and_update() {
    const ALL: [&str; 10] = [
        "display_name",
        "stakes",
        "rules",
        "rake",
        "seat_count",
        "min_buy_in",
        "max_buy_in",
        "return_window",
        "settle_after",
        "open_decks",
    ];

    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let row = |call: Call, field: &str, expected| -> (Call, Refusal) {
        (call, invalid_field(&format!("settings.{field}"), expected))
    };

    let mut rows = Vec::new();
    for (settings, field, expected) in invalid_settings() {
        rows.push(row(change!(tables.create_table(create(UNKNOWN_ID, settings.clone()))), field, expected));
        rows.push(row(change!(tables.update_table(update(settings, &ALL))), field, expected));
    }
    let without = pb::CreateTableRequest { settings: None, ..create(UNKNOWN_ID, valid_settings()) };
    rows.push((change!(tables.create_table(without)), invalid_field("settings", "stakes, rules and rake")));

    check_all(&mut server, rows).await;
    let missing = server.client.tables.get_table(get_table(UNKNOWN_ID)).await.expect_err("it was never made");
    assert_error(&missing, "NotFound TABLE_NOT_FOUND");
    server.stop().await;
}

#[tokio::test]
async fn one_error_lists_all_invalid_fields() {
    let mut server = TestServer::start().await;
    let settings = pb::TableSettings {
        seat_count: 1,
        min_buy_in: -1,
        rake: None,
        stakes: Some(pb::Stakes { small_bet: 1, ante: Some(-1), bring_in: 2 }),
        rules: Some(pb::HouseRules { max_raises: 21, odd_chip: 9, ..preset(pb::RulesPreset::Club) }),
        ..pb::TableSettings::default()
    };
    let create =
        pb::CreateTableRequest { table_id: "7".to_owned(), settings: Some(settings), request_id: String::new() };

    let status = server.client.tables.create_table(create).await.expect_err("all is wrong");

    let wrong = status.get_details_bad_request().expect("the fields").field_violations;
    assert!(wrong.iter().all(|wrong| wrong.description.starts_with("expected ")), "{wrong:?}");
    let mut fields: Vec<String> = wrong.into_iter().map(|wrong| wrong.field).collect();
    fields.sort();
    let expected = [
        "request_id",
        "settings.min_buy_in",
        "settings.rake",
        "settings.rules.max_raises",
        "settings.rules.odd_chip",
        "settings.seat_count",
        "settings.stakes.ante",
        "settings.stakes.small_bet",
        "table_id",
    ];
    assert_eq!(fields, expected);

    server.stop().await;
}

#[tokio::test]
async fn one_error_lists_all_missing_fields_of_an_action() {
    let mut server = TestServer::start().await;
    let act = pb::ActRequest { as_player: "é".to_owned(), ..pb::ActRequest::default() };

    let status = server.client.dealer.act(act).await.expect_err("all is missing");

    let wrong = status.get_details_bad_request().expect("the fields").field_violations;
    let fields: Vec<&str> = wrong.iter().map(|wrong| wrong.field.as_str()).collect();
    assert_eq!(fields, ["request_id", "hand_id", "player_id", "action", "expected_seq", "as_player"]);
    server.stop().await;
}

/// Returns settings in which the optional fields are also set.
fn full_settings() -> pb::TableSettings {
    pb::TableSettings {
        display_name: "Kitchen".to_owned(),
        seat_count: 6,
        min_buy_in: 20,
        max_buy_in: 400,
        return_window: Some(duration(60, 500_000_000)),
        settle_after: ONE_HOUR,
        // Zero differs from unset: it means that the next hand is dealt immediately.
        deal_after: Some(duration(0, 0)),
        open_decks: true,
        ..with_rake(1, 20, &[(2, 3), (3, 4), (4, 5), (5, 6), (6, 7), (7, 8), (8, 9)])
    }
}

/// Updates one setting at a time, and checks that all other settings are unchanged.
#[tokio::test]
async fn update_preserves_settings_outside_mask() {
    let mut server = TestServer::start().await;
    let mut expected = server.create_table(full_settings()).await.settings.expect("settings");
    assert_eq!(expected, pb::TableSettings { rules: expected.rules, ..full_settings() });

    let new = pb::TableSettings {
        display_name: "Cellar".to_owned(),
        stakes: Some(pb::Stakes { small_bet: 20, ante: Some(3), bring_in: 5 }),
        rules: Some(pb::HouseRules { max_raises: 5, ..preset(pb::RulesPreset::Romanian) }),
        ..valid_settings()
    };
    // Each case has the path in the mask, and the change that it makes to the settings.
    let changes: [(&str, SettingsEdit); 13] = [
        ("rules.max_raises", |current| current.rules.as_mut().expect("rules").max_raises = 5),
        ("stakes.ante", |current| current.stakes.as_mut().expect("stakes").ante = Some(3)),
        ("display_name", |current| current.display_name = "Cellar".to_owned()),
        ("stakes", |current| current.stakes = Some(pb::Stakes { small_bet: 20, ante: Some(3), bring_in: 5 })),
        ("rake", |current| current.rake = Some(pb::Rake { none: true, ..pb::Rake::default() })),
        // The following fields are unset in `new`, so the update clears them.
        ("seat_count", |current| current.seat_count = 8),
        ("min_buy_in", |current| current.min_buy_in = 1),
        ("max_buy_in", |current| current.max_buy_in = 0),
        ("return_window", |current| current.return_window = None),
        ("settle_after", |current| current.settle_after = None),
        ("deal_after", |current| current.deal_after = None),
        ("open_decks", |current| current.open_decks = false),
        ("rules.odd_chip", |_| {}),
    ];

    for (path, change) in changes {
        change(&mut expected);
        assert_eq!(server.update_table(new.clone(), &[path]).await.settings.as_ref(), Some(&expected), "{path}");
    }

    let whole =
        server.update_table(new, &["rules", "display_name"]).await.settings.expect("settings").rules.expect("rules");
    assert_eq!((whole.preset(), whole.max_raises), (pb::RulesPreset::Romanian, 5));
    assert_eq!(whole.losing_hands(), pb::LosingHands::Shown, "the other rules come from the new preset");
    server.stop().await;
}

#[tokio::test]
async fn invalid_settings_update_is_rejected() {
    let mut server = TestServer::start().await;
    server.create_table(full_settings()).await;
    let bare = pb::TableSettings::default;

    let mut rows = vec![
        (
            change!(tables.update_table(update(valid_settings(), &[]))),
            invalid_field("update_mask", "at least one setting"),
        ),
        // Required settings can be changed, but not cleared.
        (change!(tables.update_table(update(bare(), &["rake"]))), invalid_field("settings.rake", "{\"none\": true}")),
        (change!(tables.update_table(update(bare(), &["stakes"]))), invalid_field("settings.stakes", "small_bet")),
        (change!(tables.update_table(update(bare(), &["rules"]))), invalid_field("settings.rules", "preset")),
        (
            change!(tables.update_table(update(bare(), &["stakes.small_bet"]))),
            invalid_field("settings.stakes.small_bet", "from 2"),
        ),
        // The new maximum buy-in is below the unchanged minimum.
        (
            change!(tables.update_table(update(pb::TableSettings { max_buy_in: 19, ..bare() }, &["max_buy_in"]))),
            invalid_field("settings.max_buy_in", "at least min_buy_in, 20"),
        ),
    ];

    for path in
        ["", "*", "raek", "maxBuyIn", "settings.rake", "rake.step", "rules.preset", "rules.", "stakes.x", "a.b.c"]
    {
        let unknown = invalid_field("update_mask", &format!("\"{path}\" is not a setting"));
        rows.push((change!(tables.update_table(update(valid_settings(), &[path]))), unknown));
    }
    let unknown = |path: &str| ("update_mask".to_owned(), format!("\"{path}\" is not a setting"));
    let twice = Refusal { fields: vec![unknown("x"), unknown("y")], ..refusal!("FIELD_INVALID") };
    rows.push((change!(tables.update_table(update(valid_settings(), &["x", "rake", "y"]))), twice));

    check_all(&mut server, rows).await;
    server.stop().await;
}

/// A hand keeps the settings that it began with. Changes take effect with the next hand.
#[tokio::test]
async fn changed_settings_apply_from_next_hand() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let first = server.deal().await;

    let new = pb::Stakes { small_bet: 20, ante: Some(3), bring_in: 5 };
    let settings = pb::TableSettings { stakes: Some(new), ..settings(pb::RulesPreset::Romanian) };
    let table = server.update_table(settings, &["stakes", "rules", "settle_after"]).await;
    let current = table.settings.expect("settings");
    assert_eq!((current.stakes, current.settle_after), (Some(new), None));

    let first = server.play_out(first).await;
    assert_eq!((first.status(), first.stakes), (pb::HandStatus::PlayedOut, STAKES), "it began with the old settings");
    server.settle(&first.hand_id).await;

    let second = server.deal().await;
    assert_eq!((second.stakes, second.total_pot), (Some(new), 3 * 3), "three antes of 3");
    let finished = server.play_out(second).await;
    assert_eq!(finished.status(), pb::HandStatus::Settled);
    let shown = finished.players.iter().all(|player| player.status() != pb::HandPlayerStatus::Mucked);
    assert!(shown, "Romanian rules: every hand is shown");
    assert_eq!(server.hand(&first.hand_id, "").await.stakes, STAKES);
    server.stop().await;
}

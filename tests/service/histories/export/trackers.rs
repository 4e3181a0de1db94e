//! Checks that the `PokerStars` export shows the table's settings at the time of the hand, and every event in the hand.

use std::collections::BTreeSet;
use std::sync::Arc;

use razz_dealer::internal::dealer::{SettingsUpdate, TableRequest};
use razz_dealer::internal::engine::{Action, PlayerId, PlayerName, Settings, TableCommand, TableSettings, Viewer};
use support::test_dealer::{TABLE, TestDb, TestDealer, act, chips, context, player, sealing_key, settings};
use support::wait::eventually;
use support::{on_both_stores, wallet_of};

use super::export_text;

async fn export_uses_table_settings_at_time_of_deal(db: &TestDb) {
    let named = |name: &str, seat_count| TableSettings { display_name: name.into(), seat_count, ..settings().into() };
    let mut dealer = TestDealer::with_table(db, named("Alpha", 6), 2).await;

    // The settings change during the second of three hands.
    dealer.play_hand().await;
    let second = dealer.deal().await;
    let update = SettingsUpdate { bytes: Vec::new(), apply: Arc::new(move |_| Ok(named("Beta", 3))) };
    dealer.dealer.update_settings(TABLE, update, &context()).await.expect("new settings");
    dealer.play_out(second).await;
    dealer.play(TableRequest::Settle { hand: 2 }).await.expect("a settlement");
    dealer.play_hand().await;
    dealer.close().await;

    let text = export_text(db, "pokerstars", &[]);
    let tables: Vec<&str> = text.lines().filter(|line| line.starts_with("Table ")).collect();
    assert_eq!(tables, ["Table 'Alpha' 6-max", "Table 'Alpha' 6-max", "Table 'Beta' 3-max"]);
}

on_both_stores!(export_uses_table_settings_at_time_of_deal);

#[tokio::test(flavor = "multi_thread")]
async fn pokerstars_export_puts_common_card_on_board() {
    let db = TestDb::sqlite();
    let dealer = super::dealer_with_key_file(&db).await;
    dealer.set_up_table(settings(), 8).await;

    // Nobody folds, so the deck runs out (R27). Each player tries these actions until one is accepted.
    let mut hand = dealer.deal().await;
    while let Some(seat) = hand.view.legal.seat {
        let mut next = None;
        for action in [Action::Check, Action::Call, Action::BringIn, Action::Show] {
            if next.is_none() {
                next = dealer.play(act(&hand, seat, action)).await.ok();
            }
        }
        hand = next.expect("a way to stay in");
    }
    let card = dealer.play(TableRequest::Settle { hand: 1 }).await.expect("a settlement").view.common.expect("a card");
    dealer.close().await;

    let text = export_text(&db, "pokerstars", &["--as-player", "p1"]);

    assert!(text.contains(&format!("\n*** RIVER *** [{card}]\np")), "{text}");
    assert!(text.contains(&format!("| Rake $0\nBoard [{card}]\nSeat 1: ")), "{text}");
    // The common card is only in those two lines, so a shown hand has six cards.
    assert_eq!(text.matches(&format!("{card}]")).count(), 2, "{text}");
    let shown = text.split_once(": shows [").and_then(|(_, rest)| rest.split_once(']')).expect("a shown hand").0;
    assert_eq!(shown.split(' ').count(), 6, "{text}");
}

#[tokio::test(flavor = "multi_thread")]
async fn pokerstars_export_has_line_for_timeout() {
    let db = TestDb::sqlite();
    let mut settings = Settings { settle_after_ms: 0, ..settings() };
    settings.clock.time_to_act_ms = 300;
    let dealer = TestDealer::with_table(&db, settings, 2).await;

    let id = dealer.deal().await.id;
    eventually("the end of the hand", async || {
        dealer.dealer.do_due().await;
        dealer.dealer.hand(id, &Viewer::Public).await.expect("the hand").ended_at
    })
    .await;
    dealer.close().await;

    let text = export_text(&db, "pokerstars", &[]);
    let absent = text.lines().find_map(|line| line.strip_suffix(": folds")).expect("a fold");
    assert!(text.contains(&format!("\n{absent} has timed out\n{absent}: folds\n")), "{text}");
}

#[tokio::test(flavor = "multi_thread")]
async fn r42_tournament_export_marks_players_sitting_out() {
    let db = TestDb::sqlite();
    let dealer = TestDealer::open(&db, sealing_key(1)).await;
    dealer.set_up_tournament("Table 2", 2).await;
    let sit_out = async |seat, sitting_out| {
        dealer.change(TableCommand::SetSittingOut { player: player(seat), sitting_out }).await.expect("changed");
    };

    // In each of two hands, the opener sits in and brings in. The opponent sits out, so the dealer folds for them.
    let mut turns = Vec::new();
    for number in 1..=2 {
        let hand = dealer.deal().await;
        let opener = hand.view.legal.seat.expect("a turn");
        let first = opener.number();
        let second = if first == 1 { 2 } else { 1 };
        sit_out(first, false).await;
        sit_out(second, true).await;
        dealer.play(act(&hand, opener, Action::BringIn)).await.expect("brought in");
        while dealer.dealer.do_due().await > 0 {}
        dealer.play(TableRequest::Settle { hand: number }).await.expect("a settlement");
        // Both players sit out at the next deal.
        sit_out(first, true).await;
        turns.push([first, second]);
    }
    dealer.close().await;

    let text = export_text(&db, "pokerstars", &["--table", &TABLE.to_string()]);

    let ([_, leaves], [returns, stays_out]) = (turns[0], turns[1]);
    // For each hand, these are the number of players who sit out at the deal, and the lines of its play.
    let expected = [
        (0, format!(" for 2\np{leaves} is sitting out\np{leaves}: folds\n")),
        (2, format!("]\np{returns} has returned\np{returns}: brings in for 2\np{stays_out}: folds\n")),
    ];
    for (hand, (sitting_out, lines)) in text.split("\n\n\n").zip(expected) {
        assert_eq!(hand.matches(" in chips) is sitting out\n").count(), sitting_out, "{hand}");
        assert!(hand.contains(&lines) && hand.contains(" Table_2' 8-max"), "{hand}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn exported_player_names_stay_unique_when_truncated_to_32_characters() {
    let long = "x".repeat(32);
    // With the suffix " <c>", this name has exactly 32 characters.
    let fits = "é".repeat(28);
    let (one, other) = (format!("{long}1"), format!("{long}2"));
    let sequential_uuid = "00000000-0000-4000-8000-000000000001";
    let random_uuid = "9f1c2b7e-55a0-4c3d-8e21-7b6a5d4c3f10";
    // Each player has an ID and a display name.
    let players = [
        ("a", &*long),
        ("b", &long),
        (&one, ""),
        (&other, ""),
        (&long, ""),
        ("c", &fits),
        (random_uuid, ""),
        (sequential_uuid, ""),
    ];

    let db = TestDb::sqlite();
    let mut dealer = TestDealer::with_table(&db, settings(), 0).await;
    for (id, name) in players {
        let seat = None;
        let player = PlayerId::new(id).expect("an id");
        let chips = chips(500);
        dealer.dealer.deposit(wallet_of(&player), chips + chips + chips, &context()).await.expect("a deposit");
        let sit = match PlayerName::new(name) {
            Some(name) => TableCommand::TakeSeatAs { seat, player, chips, name },
            None => TableCommand::TakeSeat { seat, player, chips },
        };
        dealer.change(sit).await.expect("a seat");
    }
    dealer.play_hand().await;
    dealer.play_hand().await;
    dealer.close().await;

    let text = export_text(&db, "pokerstars", &[]);

    let names: Vec<&str> = text.lines().filter_map(|line| line.strip_suffix(": posts the ante $0.01")).collect();
    let truncated: BTreeSet<String> = names.iter().map(|name| name.chars().take(32).collect()).collect();
    assert_eq!(truncated.len(), players.len(), "{text}");

    // A random UUID is unique even when truncated, but a sequential one is not.
    assert!(names[6] == random_uuid && names[7] != sequential_uuid, "{names:?}");

    // A name that is too long gets a prefix, here from the SHA-256 of the ID "a". A name that just fits gets none.
    assert_eq!(names[0], format!("ca978112ca1b {long} <a>"));
    assert_eq!(names[4], long);
    assert_eq!(names[5], format!("{fits} <c>"));
}

//! Checks that the `PokerStars` export shows the table's settings at the time of the hand, and every event in the hand.

use std::collections::BTreeSet;
use std::sync::Arc;

use razz_dealer::dealer::{SettingsUpdate, TableRequest};
use razz_dealer::engine::{Action, PlayerId, PlayerName, Settings, TableCommand, TableSettings, Viewer};
use support::house::{Ground, House, TABLE, act, chips, context, key, player, settings};
use support::on_both;
use support::wait::eventually;

use super::exported;

async fn a_hand_has_the_table_as_it_was(ground: &Ground) {
    let named = |name: &str, seat_count| TableSettings { display_name: name.into(), seat_count, ..settings().into() };
    let mut house = House::seated(ground, named("Alpha", 6), 2).await;
    house.whole_hand().await;
    let second = house.deal().await;
    let update = SettingsUpdate { bytes: Vec::new(), apply: Arc::new(move |_| Ok(named("Beta", 3))) };
    house.dealer.update_settings(TABLE, update, &context()).await.expect("new settings");
    house.play_out(second).await;
    house.play(TableRequest::Settle { hand: 2 }).await.expect("a settlement");
    house.whole_hand().await;
    house.close().await;
    let text = exported(ground, "pokerstars", &[]);
    let tables: Vec<&str> = text.lines().filter(|line| line.starts_with("Table ")).collect();
    assert_eq!(tables, ["Table 'Alpha' 6-max", "Table 'Alpha' 6-max", "Table 'Beta' 3-max"]);
}

on_both!(a_hand_has_the_table_as_it_was);

#[tokio::test(flavor = "multi_thread")]
async fn the_common_card_is_on_the_board() {
    let ground = Ground::file();
    let house = super::keyed_house(&ground).await;
    house.sit(settings(), 8).await;
    let mut hand = house.deal().await;
    while let Some(seat) = hand.view.legal.seat {
        let mut next = None;
        for action in [Action::Check, Action::Call, Action::BringIn, Action::Show] {
            if next.is_none() {
                next = house.play(act(&hand, seat, action)).await.ok();
            }
        }
        hand = next.expect("a way to stay in");
    }
    let card = house.play(TableRequest::Settle { hand: 1 }).await.expect("a settlement").view.common.expect("a card");
    house.close().await;
    let text = exported(&ground, "pokerstars", &["--as-player", "p1"]);
    assert!(text.contains(&format!("\n*** RIVER *** [{card}]\np")), "{text}");
    assert!(text.contains(&format!("| Rake $0\nBoard [{card}]\nSeat 1: ")), "{text}");
    // The common card is not listed among any player's cards.
    assert_eq!(text.matches(&format!("{card}]")).count(), 2, "{text}");
    let shown = text.split_once(": shows [").and_then(|(_, rest)| rest.split_once(']')).expect("a shown hand").0;
    assert_eq!(shown.split(' ').count(), 6, "{text}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_time_out_has_its_line() {
    let ground = Ground::file();
    let mut settings = Settings { settle_after_ms: 0, ..settings() };
    settings.clock.time_to_act_ms = 300;
    let house = House::seated(&ground, settings, 2).await;
    let id = house.deal().await.id;
    eventually("the end of the hand", async || {
        house.dealer.do_due().await;
        house.dealer.hand(id, &Viewer::Public).await.expect("the hand").ended_at
    })
    .await;
    house.close().await;
    let text = exported(&ground, "pokerstars", &[]);
    let folder = text.lines().find_map(|line| line.strip_suffix(": folds")).expect("a fold");
    assert!(text.contains(&format!("\n{folder} has timed out\n{folder}: folds\n")), "{text}");
}

#[tokio::test(flavor = "multi_thread")]
async fn r42_a_tournament_hand_says_who_sits_out() {
    let ground = Ground::file();
    let house = House::over(&ground, key(1)).await;
    house.sit_at_tournament("Table 2", 2).await;
    let sit_out = async |seat, sitting_out| {
        house.change(TableCommand::SetSittingOut { player: player(seat), sitting_out }).await.expect("changed");
    };
    let mut turns = Vec::new();
    for number in 1..=2 {
        let hand = house.deal().await;
        let opener = hand.view.legal.seat.expect("a turn");
        let (first, second) = (opener.number(), 3 - opener.number());
        sit_out(first, false).await;
        sit_out(second, true).await;
        house.play(act(&hand, opener, Action::BringIn)).await.expect("brought in");
        while house.dealer.do_due().await > 0 {}
        house.play(TableRequest::Settle { hand: number }).await.expect("a settlement");
        // Both players sit out at the next deal.
        sit_out(first, true).await;
        turns.push([first, second]);
    }
    house.close().await;
    let text = exported(&ground, "pokerstars", &["--table", &TABLE.to_string()]);
    let ([_, leaves], [returns, stays_out]) = (turns[0], turns[1]);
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
async fn players_differ_in_their_first_32_characters_and_keep_their_names() {
    let (long, fits) = ("x".repeat(32), "é".repeat(28));
    let (one, other) = (format!("{long}1"), format!("{long}2"));
    let counted = "00000000-0000-4000-8000-000000000001";
    let uuid = "9f1c2b7e-55a0-4c3d-8e21-7b6a5d4c3f10";
    let players =
        [("a", &*long), ("b", &long), (&one, ""), (&other, ""), (&long, ""), ("c", &fits), (uuid, ""), (counted, "")];
    let ground = Ground::file();
    let mut house = House::seated(&ground, settings(), 0).await;
    for (id, name) in players {
        let (seat, player, chips) = (None, PlayerId::new(id).expect("an id"), chips(500));
        house.dealer.deposit(player.clone(), chips + chips + chips, &context()).await.expect("a deposit");
        let sit = match PlayerName::new(name) {
            Some(name) => TableCommand::TakeSeatAs { seat, player, chips, name },
            None => TableCommand::TakeSeat { seat, player, chips },
        };
        house.change(sit).await.expect("a seat");
    }
    house.whole_hand().await;
    house.whole_hand().await;
    house.close().await;
    let text = exported(&ground, "pokerstars", &[]);
    let names: Vec<&str> = text.lines().filter_map(|line| line.strip_suffix(": posts the ante $0.01")).collect();
    let kept: BTreeSet<String> = names.iter().map(|name| name.chars().take(32).collect()).collect();
    assert_eq!(kept.len(), players.len(), "{text}");
    assert!(names[6] == uuid && names[7] != counted, "{names:?}");
    assert_eq!([names[0], names[4], names[5]], [format!("ca978112ca1b {long} <a>"), long, format!("{fits} <c>")]);
}

//! The text of `PokerStars` says what the table was like, and all that happened at it.

use std::sync::Arc;

use razz_dealer::dealer::{SettingsUpdate, TableRequest};
use razz_dealer::engine::{Action, Settings, TableSettings};
use support::house::{Ground, House, TABLE, act, context, settings};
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
    // It is in nobody's own cards.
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
        house.dealer.hand(id, &razz_dealer::engine::Viewer::Public).await.expect("the hand").ended_at
    })
    .await;
    house.close().await;
    let text = exported(&ground, "pokerstars", &[]);
    let folder = text.lines().find_map(|line| line.strip_suffix(": folds")).expect("a fold");
    assert!(text.contains(&format!("\n{folder} has timed out\n{folder}: folds\n")), "{text}");
}

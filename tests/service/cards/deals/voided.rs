//! Tests that a retry returns the current state of the hand, and so shows no mucked cards if the hand has since been
//! voided.

use razz_dealer::dealer::{HandAnswer, TableRequest};
use razz_dealer::engine::{SeatView, Showing, Status, Viewer};
use support::house::{Ground, House, TABLE, act, context, settings};
use support::on_both;

on_both!(a_repeat_does_not_bring_back_what_was_voided);

fn mucked(hand: &HandAnswer) -> Option<&SeatView> {
    hand.view.seats.iter().find(|seat| seat.showing == Showing::Mucked)
}

async fn a_repeat_does_not_bring_back_what_was_voided(ground: &Ground) {
    let mut house = House::seated(ground, settings(), 4).await;
    for number in 1..=30 {
        let mut hand = house.deal().await;
        let mut last = None;
        while let Some((seat, action)) = house.bots.choose(&hand.view) {
            let act = act(&hand, seat, action);
            let asked = context();
            hand = house.dealer.play(TABLE, &asked, &act, &Viewer::Public).await.expect("legal");
            last = Some((asked, act));
        }
        let Some(loser) = mucked(&hand) else {
            house.play(TableRequest::Settle { hand: number }).await.expect("settled");
            house.top_up().await;
            continue;
        };
        let other = hand.view.seats.iter().find(|seat| seat.seat != loser.seat).expect("two seats");
        let viewer = Viewer::Player(other.player.clone());
        let before = house.seen(number, &viewer).await;
        assert_eq!(mucked(&before).expect("mucked").down.len(), 3, "R32: its players see mucked hands");
        let voided = house.play(TableRequest::Void { hand: number, reason: "a test".into() }).await.expect("voided");
        let (asked, act) = last.expect("an action");
        let again = house.dealer.play(TABLE, &asked, &act, &viewer).await.expect("the same request");
        assert_eq!((again.tip, &again.view.status), (voided.tip, &Status::Voided("a test".into())));
        assert!(mucked(&again).expect("mucked").down.is_empty(), "mucked cards of a voided hand are shown");
        let own = again.view.seats.iter().find(|seat| seat.seat == other.seat).expect("the seat");
        assert_eq!(own.down.len(), own.down_count, "own cards stay visible");
        house.close().await;
        return;
    }
    panic!("no hand was mucked");
}

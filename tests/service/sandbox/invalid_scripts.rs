//! Tests that the sandbox rejects scripts that cannot be dealt.

use razz_dealer::pb;
use support::errors::error_info_value;
use support::requests::{ONE_HOUR, UNKNOWN_ID, close_after_hand, deal, update};
use tonic::Code;

use super::{Sandbox, TWO_SEATS, assert_refused, club_settings, script, seconds};

#[tokio::test]
async fn invalid_script_does_not_replace_the_previous_one() {
    let mut sandbox = Sandbox::with_table(pb::TableSettings { seat_count: 6, ..club_settings() }).await;
    sandbox.script_hand(1, TWO_SEATS).await;
    let second_seat = |seat, cards| script(1, &[(1, "As 2s 3s"), (seat, cards)]);
    let eight_seats = |cards: &str| script(1, &(1..=8).map(|seat| (seat, cards)).collect::<Vec<_>>());
    let common = |card: &str| pb::ScriptHandRequest { common_card: card.to_owned(), ..script(1, TWO_SEATS) };

    // Each case has an invalid script and a part of its error.
    for (request, text) in [
        (script(0, TWO_SEATS), "hand_number"),
        (script(1, &TWO_SEATS[..1]), "seats: expected all 2 to 8 seats that are dealt in, not 1"),
        (second_seat(0, "?? ?? ??"), "seats[1].seat: expected a seat from 1 to 8, not 0"),
        (second_seat(1, "?? ?? ??"), "seats[1].seat: expected each seat once"),
        (second_seat(7, "?? ?? ??"), "from 1 to 6 at this table, not seat 7"),
        (second_seat(2, "?? ??"), "seats[1].cards: expected 3 to 7 cards"),
        (second_seat(2, "?? ?? ?? ?? ?? ?? ?? ??"), "seats[1].cards: expected 3 to 7 cards"),
        (second_seat(2, "?? ?? 2s"), "seats[1].cards[2]: expected each card once, but 2s is also in seats[0].cards[1]"),
        (second_seat(2, "10h ?? ??"), r#"not "10h""#),
        (second_seat(2, "?? K? ??"), "seats[1].cards[1]: expected a rank"),
        (eight_seats(&["🂡🂡🂡🂡🂡🂡🂡🂡🂡"; 7].join(" ")), "the first 8 of 56 errors"),
        (eight_seats("?? ?? ?? ?? ?? ?? ??"), "seats: expected at most 52 cards, not 56"),
        (common("As"), "common_card: expected each card once"),
        (common("9c"), "common_card: expected no value, not 9c"),
    ] {
        assert_refused(sandbox.scripts.script_hand(request).await, Code::InvalidArgument, "FIELD_INVALID", text);
    }

    // The first script is still the one that is dealt.
    sandbox.seat_players([1, 2], 200).await;
    let hand = sandbox.deal(1).await;
    sandbox.assert_cards(&hand, TWO_SEATS).await;
    sandbox.stop(None);
}

#[tokio::test]
async fn script_is_rejected_if_table_cannot_deal_it() {
    let mut sandbox =
        Sandbox::with_table(pb::TableSettings { seat_count: 6, time_to_act: ONE_HOUR, ..club_settings() }).await;
    let mut scripts = sandbox.scripts.clone();

    // The table does not exist.
    let elsewhere = pb::ScriptHandRequest { table_id: UNKNOWN_ID.to_owned(), ..script(1, TWO_SEATS) };
    assert_refused(scripts.script_hand(elsewhere).await, Code::NotFound, "TABLE_NOT_FOUND", UNKNOWN_ID);

    let mut script_hand = async |number| scripts.script_hand(script(number, TWO_SEATS)).await;
    script_hand(1).await.expect("a script");
    sandbox.seat_players([1, 2], 200).await;

    // A cut would change the cards, so it prevents both a new script and the deal of an accepted one.
    let set_cut = |cut_time| update(pb::TableSettings { cut_time, ..club_settings() }, &["cut_time"]);
    sandbox.client.tables.update_table(set_cut(Some(seconds(1)))).await.expect("updated");
    assert_refused(script_hand(2).await, Code::FailedPrecondition, "SCRIPT_MISMATCH", "cut_time");
    assert_refused(sandbox.client.dealer.deal(deal(1)).await, Code::FailedPrecondition, "SCRIPT_MISMATCH", "cut_time");

    // Without the cut, the accepted script is dealt.
    sandbox.client.tables.update_table(set_cut(None)).await.expect("updated");
    let hand = sandbox.deal(1).await;
    sandbox.assert_cards(&hand, TWO_SEATS).await;

    // The hand has been dealt.
    assert_refused(script_hand(1).await, Code::AlreadyExists, "HAND_ALREADY_DEALT", "hand 1");
    assert_eq!(error_info_value(&script_hand(1).await.expect_err("dealt"), "handId").as_ref(), Some(&hand.hand_id));

    // The table is closed.
    sandbox.play(hand, &[]).await;
    sandbox.client.tables.close_table(close_after_hand()).await.expect("closed");
    assert_refused(script_hand(2).await, Code::FailedPrecondition, "TABLE_CLOSED", "closed");

    sandbox.stop(None);
}

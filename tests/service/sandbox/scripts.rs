//! Tests that a scripted hand deals the chosen cards, and otherwise behaves like any other hand.

use razz_dealer::pb;
use support::command::run;
use support::requests::{card_proofs, deal, sit_out, void};
use support::wait::eventually;
use tonic::Code;

use super::{Sandbox, THREE_SEATS, TWO_SEATS, assert_refused, club_settings, script, seconds};

#[tokio::test]
async fn short_stack_wins_main_pot_and_others_split_side_pot() {
    let mut sandbox = Sandbox::with_table(club_settings()).await;
    // Seat 1 has a wheel, and the others tie with 6-4-3-2-A.
    let seats = [(1, "As 2s 3s 4s 5s Ks Qs"), (2, "Ah 2h 3h 4h 6h Kh Qh"), (3, "Ad 2d 3d 4d 6d Kd Qd")];
    sandbox.script_hand(1, &seats).await;
    let (short_stack, full_stack) = (20, 50);
    sandbox.seat_players([1], short_stack).await;
    sandbox.seat_players([2, 3], full_stack).await;

    let hand = sandbox.deal(1).await;
    let hand = sandbox.play(hand, &seats).await;

    let winners = |pot: &pb::Pot| pot.winners.iter().map(|winner| (winner.seat, winner.amount)).collect::<Vec<_>>();
    let main_pot = vec![(1, 3 * short_stack)];
    let side_pot = vec![(2, full_stack - short_stack), (3, full_stack - short_stack)];
    assert_eq!(hand.pots.iter().map(winners).collect::<Vec<_>>(), [main_pot, side_pot]);
    sandbox.stop(None);
}

/// Covers R9, R24 and R27.
#[tokio::test]
async fn each_seat_receives_its_scripted_cards() {
    // Seats 2 and 4 fold after their last scripted card.
    let folds = vec![(7, "As 2s 3s 4s 5s Ks Qs"), (2, "?? ?? 9c"), (5, "Ac ?? Kh 4h ?? 6h Qh"), (4, "7d 8d 9d Td")];
    // Eight players stay in, so the seventh card is a common one.
    let full = (1..=8).map(|seat| (seat, if seat == 8 { "As 2s 3s 4s 5s 6s" } else { "?? ?? ?? ?? ?? ??" })).collect();

    for (seats, common) in [(folds, ""), (full, "Ad")] {
        let mut sandbox = Sandbox::with_table(pb::TableSettings { seat_count: 8, ..club_settings() }).await;
        let request = pb::ScriptHandRequest { common_card: common.to_owned(), ..script(1, &seats) };
        sandbox.scripts.script_hand(request).await.expect("a script");
        sandbox.seat_players(seats.iter().map(|(seat, _)| *seat), 200).await;

        let hand = sandbox.deal(1).await;
        let hand = sandbox.play(hand, &seats).await;

        sandbox.assert_cards(&hand, &seats).await;
        assert_eq!(hand.common_card, common);
        sandbox.stop(None);
    }
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn only_scripted_hands_are_marked_as_scripted() {
    let mut sandbox = Sandbox::with_table(club_settings()).await;
    let folder = tempfile::tempdir().expect("a folder");
    // Hands 1 and 3 are scripted. The second script of hand 1 replaces the first.
    for (number, seats) in [(3, TWO_SEATS), (1, THREE_SEATS), (1, TWO_SEATS)] {
        sandbox.script_hand(number, seats).await;
    }
    sandbox.seat_players([1, 2], 500).await;

    let address = sandbox.address.to_string();
    let key = sandbox.ready["verifier_key"].clone();
    let output = |args: &[&str]| {
        let ended = run(args);
        assert_eq!(ended.code, Some(0), "{args:?}: {}{}", ended.out, ended.err);
        ended.out
    };

    for (number, is_scripted) in [(1, true), (2, false), (3, true)] {
        let hand = sandbox.deal(number).await;
        if is_scripted {
            sandbox.assert_cards(&hand, TWO_SEATS).await;
        }
        let id = sandbox.play(hand, &[]).await.hand_id;

        // The mark is in the API, and in the verdict on the exported files.
        let proofs = sandbox.client.fairness.get_card_proofs(card_proofs(&id, "")).await.expect("proofs").into_inner();
        assert_eq!(proofs.commitment.expect("a commitment").scripted, is_scripted);

        let files = folder.path().join(&id).display().to_string();
        let evidence = format!("{files}/evidence.json");
        output(&["proof", "--connect", &address, "--hand", &id, "--out", &files]);
        output(&["evidence", &id, "--connect", &address, "--open", "--auditor=a", "--reason=b", "--out", &evidence]);
        let verdict = output(&["verify", &files, "--verifier-key", key.as_str().expect("a key")]);
        assert_eq!(verdict.contains("scripted"), is_scripted, "{verdict}");
    }

    let report = output(&["reconcile", "--connect", &address]);
    assert!(report.contains("not random: 2 hands"), "{report}");
    sandbox.stop(None);
}

#[tokio::test]
async fn automatic_deal_waits_until_seats_match_script() {
    let mut sandbox = Sandbox::with_table(pb::TableSettings { deal_after: Some(seconds(0)), ..club_settings() }).await;
    sandbox.script_hand(1, THREE_SEATS).await;
    sandbox.script_hand(2, TWO_SEATS).await;
    sandbox.seat_players([1, 2], 200).await;

    // The first hand waits until the missing player sits down.
    let refused = sandbox.client.dealer.deal(deal(1)).await;
    let text = "is for seats 1, 2, 3, but seats 1, 2 would";
    assert_refused(refused, Code::FailedPrecondition, "SCRIPT_MISMATCH", text);

    sandbox.seat_players([3], 200).await;
    let first = sandbox.wait_for_deal(1).await;
    sandbox.assert_cards(&first, THREE_SEATS).await;
    sandbox.play(first, &[]).await;

    // The second hand waits until its script is replaced.
    let refused = sandbox.client.dealer.deal(deal(2)).await;
    let text = "is for seats 1, 2, but seats 1, 2, 3 would";
    assert_refused(refused, Code::FailedPrecondition, "SCRIPT_MISMATCH", text);

    sandbox.script_hand(2, THREE_SEATS).await;
    let second = sandbox.wait_for_deal(2).await;
    sandbox.assert_cards(&second, THREE_SEATS).await;

    sandbox.stop(None);
}

#[tokio::test]
async fn deal_blocked_by_script_does_not_block_other_timers() {
    let settings =
        pb::TableSettings { deal_after: Some(seconds(0)), sit_out_limit: Some(seconds(1)), ..club_settings() };
    let mut sandbox = Sandbox::with_table(settings).await;
    sandbox.script_hand(1, THREE_SEATS).await;
    // The script is for seats 1 to 3, so no hand can be dealt.
    sandbox.seat_players([1, 2, 4], 200).await;

    sandbox.client.tables.sit_out(sit_out(4)).await.expect("sitting out");

    // The sit-out limit still frees seat 4.
    eventually("a free seat", async || sandbox.table().await.players.len() == 2).await;
    assert_eq!(sandbox.table().await.hand, None);
    sandbox.stop(None);
}

#[tokio::test]
async fn script_racing_with_deal_is_either_used_or_rejected() {
    let mut sandbox = Sandbox::with_table(club_settings()).await;
    sandbox.seat_players([1, 2], 200).await;

    for number in 1..=30 {
        let mut scripts = sandbox.scripts.clone();
        let (hand, scripted) = tokio::join!(sandbox.deal(number), scripts.script_hand(script(number, TWO_SEATS)));

        if scripted.is_ok() {
            sandbox.assert_cards(&hand, TWO_SEATS).await;
        } else {
            assert_refused(scripted, Code::AlreadyExists, "HAND_ALREADY_DEALT", "");
        }

        sandbox.client.dealer.void_hand(void(&hand.hand_id, "next")).await.expect("voided");
    }

    sandbox.stop(None);
}

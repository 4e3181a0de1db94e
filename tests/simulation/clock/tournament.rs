//! Tests of tournament tables with manually controlled time (R42 to R45).

use std::assert_matches;
use std::sync::Arc;

use razz_dealer::internal::dealer::{DealerError, RequestContext, TableRequest, TableResponse};
use razz_dealer::internal::engine::{
    Currency, LeaveCause, Level, Micros, Rejection, Seat, Stakes, TableCommand, TableEvent, TableSettings, Tournament,
    Viewer,
};
use razz_dealer::internal::ledger::{TableId, WalletKey};

use super::room::{NO_PLAYERS, ONE_DEALER, Room, STACK, TAKEOVER_MS, TURN_MS, chips, player, settings};

const STARTS_IN_MS: i64 = 10_000;

/// Returns a level with the given ante, or a break if the ante is 0.
fn level(ante: i64, seconds: u32) -> Level {
    let stakes = (ante > 0).then(|| Stakes::new(chips(ante), chips(2 * ante), chips(10 * ante)).expect("stakes"));
    Level { stakes, length_ms: seconds * 1000 }
}

fn tournament_currency() -> Currency {
    Currency::new("cup").expect("a currency")
}

/// Opens a table whose tournament starts in [`STARTS_IN_MS`], and seats players with the given stacks.
async fn open_tournament_table(room: &mut Room, id: u8, levels: &[Level], deal_after_ms: Option<u32>, stacks: &[i64]) {
    let start = Micros(room.store.data().clock + STARTS_IN_MS * 1_000);
    let tournament = Some(Arc::new(Tournament::new(start, levels.to_vec()).expect("a schedule")));
    room.open_table(
        TableId([id; 16]),
        TableSettings { currency: tournament_currency(), tournament, deal_after_ms, ..settings() },
        0,
    )
    .await;

    for (seat, &stack) in (1..).zip(stacks) {
        let context = room.context();
        room.dealer(0)
            .deposit(WalletKey::new(&player(seat), &tournament_currency()), chips(stack), &context)
            .await
            .expect("a deposit");
        room.change(TableCommand::TakeSeat { seat: Seat::new(seat), player: player(seat), chips: chips(stack) }).await;
    }
}

async fn tournament_room(levels: &[Level], deal_after_ms: Option<u32>, stacks: &[i64]) -> Room {
    let mut room = Room::new(settings(), ONE_DEALER, NO_PLAYERS).await;
    open_tournament_table(&mut room, 2, levels, deal_after_ms, stacks).await;
    room
}

async fn fetch_table(room: &Room) -> TableResponse {
    let dealer = room.dealers.iter().flatten().next().expect("a dealer that lives");
    dealer.table(room.table, &Viewer::Public).await.expect("a table")
}

/// Returns the number and the ante of the latest hand.
async fn latest_hand_and_ante(room: &Room) -> Option<(u64, i64)> {
    fetch_table(room).await.hand.map(|hand| (hand.view.number, hand.view.stakes.ante().units()))
}

fn restart_dealer(room: &mut Room) {
    room.start_dealer();
    room.dealers.swap_remove(0);
}

async fn sit_out(room: &mut Room, seat: u8, sitting_out: bool) {
    room.change(TableCommand::SetSittingOut { player: player(seat), sitting_out }).await;
}

#[tokio::test]
async fn r43_level_change_applies_from_next_hand() {
    let mut room = tournament_room(&[level(1, 5), level(2, 0)], Some(1_000), &[STACK; 2]).await;

    room.wait(STARTS_IN_MS - 1).await;
    assert_eq!(latest_hand_and_ante(&room).await, None, "no hand before the start");

    room.wait(1).await;
    assert_eq!(latest_hand_and_ante(&room).await, Some((1, 1)));

    // The first level ends after five seconds, while its hand is still open.
    room.wait(6_000).await;
    let now = fetch_table(&room).await.level.expect("a level");
    assert_eq!((now.number, now.ends_at), (2, None));
    room.play_out().await;
    assert_eq!(latest_hand_and_ante(&room).await, Some((1, 1)));

    room.wait(1_000).await;
    assert_eq!(latest_hand_and_ante(&room).await, Some((2, 2)));
}

#[tokio::test]
async fn r43_no_hand_is_dealt_during_break() {
    let levels = [level(1, 5), level(0, 30), level(0, 30), level(3, 0)];
    // The delay after the first hand ends before or during the break. Either way, the dealer runs only during the
    // break.
    for pause_ms in [1_000, 8_000] {
        let mut room = tournament_room(&levels, Some(pause_ms), &[STACK; 2]).await;
        room.wait(STARTS_IN_MS).await;
        room.play_out().await;

        // The break ends 5 + 30 + 30 seconds after the start. Stop a millisecond before that.
        room.pause(6_000);
        room.wait(65_000 - 6_000 - 1).await;
        assert_eq!(latest_hand_and_ante(&room).await, Some((1, 1)));

        let context = room.context();
        let resumes = Micros(room.store.data().clock + 1_000);
        let refused = room.dealer(0).play(room.table, &context, &TableRequest::Deal { hand: 2 }, &Viewer::Public).await;
        let paused = Rejection::TournamentPaused { until: resumes };
        assert_matches!(refused, Err(DealerError::Rejected { why, .. }) if why == paused);

        room.wait(1).await;
        assert_eq!(latest_hand_and_ante(&room).await, Some((2, 3)));
    }
}

#[tokio::test]
async fn r43_restarted_dealer_deals_at_current_level() {
    let levels = [level(1, 20), level(2, 20), level(3, 20), level(4, 0)];
    let mut room = tournament_room(&levels, Some(3_000), &[STACK; 2]).await;
    room.wait(STARTS_IN_MS).await;
    room.play_out().await;

    // No dealer runs until the third level, which begins after 40 seconds.
    room.pause(45_000);
    restart_dealer(&mut room);
    room.wait(1_000).await;

    assert_eq!(latest_hand_and_ante(&room).await, Some((2, 3)));
}

/// Returns the events expected when both short stacks, of 30 and 20 chips, are eliminated in the first hand.
fn expected_eliminations() -> Vec<TableEvent> {
    let out = |(seat, stack)| TableEvent::SeatLeft {
        seat: Seat::new(seat).expect("a seat"),
        player: player(seat),
        chips: chips(0),
        cause: LeaveCause::Eliminated { hand: 1, stack: chips(stack) },
    };
    [(2, 30), (3, 20)].map(out).to_vec()
}

/// Plays the first hand at new tables, where the ante puts two players all-in, until both lose the same hand.
async fn play_until_short_stacks_lose(large_stacks: usize) -> Room {
    let mut room = Room::new(settings(), ONE_DEALER, NO_PLAYERS).await;
    for id in 2..100 {
        open_tournament_table(&mut room, id, &[level(50, 0)], None, &[STACK, 30, 20, STACK][..2 + large_stacks]).await;
        room.wait(STARTS_IN_MS).await;
        room.deal().await;
        room.play_out().await;

        let stacks = fetch_table(&room).await.chips;
        if [2, 3].into_iter().all(|seat| stacks[Seat::new(seat).expect("a seat")].is_zero()) {
            return room;
        }
    }
    panic!("a short stack has won each hand");
}

#[tokio::test]
async fn r44_double_elimination_is_recorded_even_if_dealer_dies() {
    for dies in [false, true] {
        let mut room = play_until_short_stacks_lose(1).await;

        if dies {
            restart_dealer(&mut room);
        }
        room.wait(if dies { 2 * TAKEOVER_MS } else { 0 }).await;

        assert_eq!(room.automatic_events(), expected_eliminations(), "dies: {dies}");
    }
}

#[tokio::test]
async fn r44_immediate_rebuy_or_deal_cannot_prevent_elimination() {
    let mut room = play_until_short_stacks_lose(2).await;

    let context = room.context();
    let rebuy = TableCommand::AddChips { player: player(2), chips: chips(1) };
    let refused = room.dealer(0).change_table(room.table, rebuy, &context).await;
    assert_matches!(refused, Err(DealerError::Rejected { why: Rejection::NotSeated, .. }));

    assert_eq!(room.deal().await.view.number, 2);
    assert_eq!(room.automatic_events(), expected_eliminations());
}

#[tokio::test]
async fn r42_tournament_continues_when_everyone_sits_out() {
    let mut room = tournament_room(&[level(1, 40), level(100, 0)], Some(0), &[300, 300, 300]).await;

    for seat in 1..=3 {
        sit_out(&mut room, seat, true).await;
    }
    room.wait(STARTS_IN_MS).await;
    assert!(room.hand().await.ended_at.is_some(), "the dealer acts at once for all");

    room.wait(TURN_MS - 1).await;
    assert_eq!(latest_hand_and_ante(&room).await, Some((1, 1)), "the time to act passes between hands");
    room.wait(1).await;
    assert_eq!(latest_hand_and_ante(&room).await, Some((2, 1)));

    // The antes of the second level leave one player with all chips.
    for _ in 0..200 {
        room.wait(TURN_MS).await;
        let now = fetch_table(&room).await;
        let left: Vec<_> = now.state.seats.iter().filter(|(_, player)| player.is_some()).collect();
        if let [(winner, _)] = left[..] {
            return assert_eq!(now.chips[winner], chips(3 * 300));
        }
    }
    panic!("the tournament does not end");
}

#[tokio::test]
async fn r42_returning_player_gets_normal_time_to_act() {
    let mut room = tournament_room(&[level(1, 0)], Some(0), &[STACK; 2]).await;
    sit_out(&mut room, 1, true).await;
    sit_out(&mut room, 2, true).await;
    // While everyone sits out, the time to act passes between hands, so five more follow the first.
    room.wait(STARTS_IN_MS + 5 * TURN_MS).await;
    assert_eq!(latest_hand_and_ante(&room).await, Some((6, 1)));

    sit_out(&mut room, 1, false).await;
    sit_out(&mut room, 2, false).await;
    room.wait(TURN_MS - 1_000).await;

    assert_eq!(latest_hand_and_ante(&room).await, Some((7, 1)));
    assert_eq!(room.hand_events(7), [""; 0], "nobody was timed out");
    assert_eq!(room.automatic_events(), []);
}

#[tokio::test]
async fn r45_moved_player_finishes_current_hand() {
    let mut room = tournament_room(&[level(1, 0)], Some(0), &[STACK; 3]).await;
    room.wait(STARTS_IN_MS).await;
    let seat = room.hand().await.view.legal.seat.expect("somebody's turn");

    room.change(TableCommand::LeaveAfterPlay { player: player(seat.number()) }).await;
    // Sitting out and back in does not cancel the move.
    sit_out(&mut room, seat.number(), true).await;
    let context = RequestContext { actor: format!("player:{}", player(seat.number())), ..room.context() };
    let sit_in = TableCommand::SetSittingOut { player: player(seat.number()), sitting_out: false };
    room.dealer(0).change_table(room.table, sit_in, &context).await.expect("back");
    room.wait(TURN_MS - 1_000).await;
    assert_eq!(room.hand_events(1), [""; 0], "nobody acts for them");

    room.play_out().await;
    let left = fetch_table(&room).await.chips[seat];
    room.run_due_work().await;

    let event = TableEvent::SeatLeft { seat, player: player(seat.number()), chips: left, cause: LeaveCause::Asked };
    assert_eq!(room.automatic_events(), [event]);
    assert_eq!(room.hand().await.view.seats.len(), 2, "the next hand is dealt without them");
}

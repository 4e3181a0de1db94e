//! Tests what each kind of viewer can read in unary calls, with and without a spectator delay (promise 3).

use std::assert_matches;

use razz_dealer::internal::dealer::{Dealer, DealerError};
use razz_dealer::internal::engine::{Micros, TableCommand, Viewer};
use support::test_dealer::{chips, context, player, seat, viewer};
use support::wallet_of;

use super::game::{
    DELAY, DELAY_ADDED, DELAY_REMOVED, Game, Kind, NO_DELAY, REGULAR, SCRIPT, SPECTATOR, kinds_of_viewer,
};
use crate::clock::room::{ONE_DEALER, Room, TABLE, TWO_PLAYERS, settings};

/// Returns the time of the last visible step of a hand, if there is one.
fn last_visible_step(game: &Game, hand: u64, is_live: bool) -> Option<u32> {
    let mut times = SCRIPT.iter().filter(|(.., of)| *of == Some(hand)).map(|(time, ..)| *time);
    times.rfind(|&time| game.now >= if is_live { time } else { game.delay.release_of(time) })
}

async fn check_reads(game: &Game, dealer: &Dealer, kind: &Kind) {
    const UP_CARDS: usize = 3;
    let case = format!("at {}: {kind:?}, {:?}", game.now, game.delay);
    // The platform runs the table, so only its streams are delayed.
    let is_live = kind.live.contains(&game.now) || kind.viewer == Viewer::Public;

    let table = dealer.table(TABLE, &kind.viewer).await.expect("the table");
    let expected = last_visible_step(game, 2, is_live).or(last_visible_step(game, 1, is_live));
    assert_eq!(game.time_shown(table.hand.as_ref()), expected.unwrap_or(0), "{case}");
    game.assert_table_matches_its_hand(&table, &case);
    if let Some(hand) = &table.hand {
        kind.assert_down_cards(hand, &case);
        game.assert_clock(hand, game.now, is_live, &case);
    }

    for (number, id) in (1..=2).filter_map(|number| Some((number, game.hand(number)?.id))) {
        let hand = dealer.hand(id, &kind.viewer).await;
        let history = dealer.hand_history(id, &kind.viewer).await;
        let proofs = dealer.card_proofs(id, &kind.viewer).await;

        let own_seats = kind.down_cards_in(number).len();
        let Some(expected) = last_visible_step(game, number, is_live || own_seats > 0) else {
            for error in [hand.err(), history.err(), proofs.err()] {
                assert_eq!(error.map(|it| it.to_string()), Some(format!("there is no hand {id}")), "{case}");
            }
            continue;
        };

        let (hand, history) = (hand.expect(&case), history.expect(&case));
        for view in [&hand, &history.hand] {
            assert_eq!(game.time_shown(Some(view)), expected, "hand {number} {case}");
            kind.assert_down_cards(view, &case);
        }
        game.assert_clock(&hand, game.now, is_live, &case);
        assert_eq!(history.events.last().map(|event| game.time_of(event.at)), Some(expected), "{case}");
        assert_eq!(proofs.expect(&case).cards.len(), UP_CARDS + 2 * own_seats, "{case}");
    }
}

#[tokio::test(start_paused = true)]
async fn each_read_shows_the_last_step_that_its_viewer_may_see() {
    // Each case has a delay, and the seconds of `SCRIPT` at which every viewer reads.
    for (delay, times) in [
        (NO_DELAY, &[0, 40, 160][..]),
        (DELAY, &[60, 70, 100, 130, 160, 170, 190, 230]),
        (DELAY_ADDED, &[80, 140, 190]),
        (DELAY_REMOVED, &[80, 160, 170]),
    ] {
        let mut game = Game::at_public_table(delay).await;

        for &time in times {
            game.play_until(time).await;
            game.room.start_dealer();
            let restarted = game.room.dealers.pop().flatten().expect("a dealer");

            for kind in kinds_of_viewer() {
                check_reads(&game, &game.room.dealer(0), &kind).await;
                if kind.viewer == viewer(SPECTATOR) {
                    check_reads(&game, &restarted, &kind).await;
                }
            }
        }
    }
}

const DELAY_MS: u32 = 5_000;

async fn room_with_delay(delay_ms: u32) -> Room {
    let mut settings = settings();
    settings.hand.spectator_delay_ms = delay_ms;
    Room::new(settings, ONE_DEALER, TWO_PLAYERS).await
}

#[tokio::test]
async fn hand_is_hidden_until_the_last_microsecond_of_the_delay() {
    let mut room = room_with_delay(DELAY_MS).await;
    let hand = room.deal().await;
    let Micros(dealt) = hand.began_at;
    let release = dealt + i64::from(DELAY_MS) * 1_000;

    room.store.data().clock = release - 1;
    let before = room.dealer(0).hand(hand.id, &viewer(SPECTATOR)).await;
    room.store.data().clock = release;
    let after = room.dealer(0).hand(hand.id, &viewer(SPECTATOR)).await;

    assert_matches!(before, Err(DealerError::HandUnknown(_)));
    let after = after.expect("the hand");
    assert_eq!((after.tip, after.clock), (hand.tip, hand.clock));
}

#[tokio::test]
async fn card_proofs_reveal_nothing_of_a_hidden_street() {
    let mut room = room_with_delay(DELAY_MS).await;
    let hand = room.deal().await.id;
    room.pause(DELAY_MS.into());
    room.check_or_call().await;
    room.check_or_call().await;

    // The spectator sees both players' up cards of third street. The platform also sees those of fourth street.
    for (viewer, up_cards) in [(viewer(SPECTATOR), 2), (Viewer::Public, 4)] {
        let proofs = room.dealer(0).card_proofs(hand, &viewer).await.expect("proofs");

        let public = (0..52).filter(|position| proofs.public.is_open(*position)).count();
        assert_eq!((proofs.cards.len(), public), (up_cards, up_cards), "{viewer:?}");
    }
}

#[tokio::test]
async fn delayed_spectator_sees_added_chips_only_after_the_hand() {
    const ADDED: i64 = 70;

    // Each case has the delay, whether the hand ends, and how many chips the spectator does not see.
    for (delay_ms, has_ended, hidden) in [(0, false, 0), (DELAY_MS, false, ADDED), (DELAY_MS, true, 0)] {
        let mut room = room_with_delay(delay_ms).await;
        room.dealer(0).deposit(wallet_of(&player(REGULAR)), chips(ADDED), &context()).await.expect("a deposit");
        room.deal().await;

        room.change(TableCommand::AddChips { player: player(REGULAR), chips: chips(ADDED) }).await;
        if has_ended {
            room.fold_out().await;
        }
        room.pause(DELAY_MS.into());

        let stack = async |viewer| room.dealer(0).table(TABLE, &viewer).await.expect("a table").chips[seat(REGULAR)];
        let difference = stack(Viewer::Public).await.units() - stack(viewer(SPECTATOR)).await.units();
        assert_eq!(difference, hidden, "delay {delay_ms}, ended {has_ended}");
    }
}

/// A pledge is for one hand, so a change of pledge would reveal a hidden deal.
#[tokio::test]
async fn spectator_sees_pledges_only_without_a_delay() {
    // Each case has the delays of the open hand and of the next, and the time since the deal.
    for (open_ms, next_ms, waited_ms, is_shown) in
        [(0, 0, 0, true), (0, DELAY_MS, 0, false), (DELAY_MS, 0, 0, false), (DELAY_MS, 0, DELAY_MS, false)]
    {
        let mut room = room_with_delay(open_ms).await;
        room.deal().await;
        let mut next = settings();
        (next.hand.spectator_delay_ms, next.cut_time_ms) = (next_ms, 2_000);
        room.change(TableCommand::ChangeSettings(next)).await;

        room.pledge(REGULAR, 2).await;
        room.pause(waited_ms.into());

        let table = room.dealer(0).table(TABLE, &viewer(SPECTATOR)).await.expect("a table");
        assert_eq!(table.pledges[seat(REGULAR)].is_some(), is_shown, "{open_ms}, {next_ms}, {waited_ms}");
    }
}

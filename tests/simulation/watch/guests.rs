//! Tests who can watch and read a private table, as players gain and lose access to it.

use razz_dealer::internal::dealer::TableCursor;
use razz_dealer::internal::engine::{Action, TableCommand};
use razz_dealer::internal::store::LobbyFilter;
use support::test_dealer::{player, viewer};

use super::game::{
    DELAY, END, Game, LEAVER, NEWCOMER, NO_DELAY, OUTSIDER, REGULAR, REMOVED_GUEST, SITTING_OUT, SPECTATOR, Step,
};
use super::recorder::Subject::{self, Hand, Table};
use super::recorder::{Recorder, step_of};
use crate::clock::room::TABLE;

fn not_found_message(game: &Game, subject: Subject) -> String {
    match subject {
        Table => format!("there is no table {TABLE}"),
        Hand(number) => format!("there is no hand {}", game.hand(number).expect("a dealt hand").id),
    }
}

/// Returns the time and the message of the error that ended a stream, if any.
fn failure_of(game: &Game, recorder: &Recorder) -> Option<(u32, String)> {
    let (at, result) = recorder.end.try_recv().ok()?;
    Some((game.time_of(at), result.err()?.to_string()))
}

#[tokio::test(start_paused = true)]
async fn stream_lasts_exactly_as_long_as_its_viewer_has_access() {
    // Each case has the time of joining, the player, the subject and the time of the cursor. Then come the time of the
    // newest step shown, without and with a delay, and the time at which the stream fails.
    let cases = [
        (0, REGULAR, Table, None, [Some(180); 2], None),
        (0, SPECTATOR, Table, None, [Some(180); 2], None),
        (0, OUTSIDER, Table, None, [None; 2], Some(0)),
        (0, REMOVED_GUEST, Table, None, [Some(40), Some(0)], Some(60)),
        (0, LEAVER, Table, None, [Some(120); 2], Some(120)),
        (20, SPECTATOR, Hand(1), None, [Some(120); 2], None),
        (20, OUTSIDER, Hand(1), None, [None; 2], Some(20)),
        (20, REMOVED_GUEST, Hand(1), None, [Some(40), Some(0)], Some(60)),
        (80, REMOVED_GUEST, Table, Some(0), [None; 2], Some(80)),
        (80, NEWCOMER, Table, None, [None; 2], Some(80)),
        (100, NEWCOMER, Table, None, [Some(180); 2], None),
        // The next record is another player's departure.
        (130, OUTSIDER, Table, Some(100), [None; 2], Some(130)),
        (160, LEAVER, Table, Some(40), [Some(120); 2], Some(160)),
        (160, LEAVER, Table, Some(120), [None; 2], Some(160)),
        (160, LEAVER, Table, None, [None; 2], Some(160)),
        (160, LEAVER, Hand(1), None, [Some(120); 2], None),
        (160, LEAVER, Hand(2), None, [None; 2], Some(160)),
    ];

    for (column, delay) in [NO_DELAY, DELAY].into_iter().enumerate() {
        let mut game = Game::at_private_table(delay).await;
        let mut recorders = Vec::new();
        for (joined, number, subject, cursor, ..) in cases {
            game.play_until(joined).await;
            recorders.push(Recorder::start(&game, viewer(number), subject, cursor.map(|at| game.cursor_at(at))));
        }
        game.play_until(END).await;

        for (case @ (_, _, subject, _, newest, fails_at), recorder) in cases.into_iter().zip(recorders) {
            let shown = recorder.messages.try_iter().map(|message| {
                let events = message.events.iter().map(|event| game.time_of(event.at));
                events.fold(game.time_shown(message.hand.as_ref()), u32::max)
            });
            let failure = fails_at.map(|at| (at, not_found_message(&game, subject)));
            assert_eq!((shown.max(), failure_of(&game, &recorder)), (newest[column], failure), "{case:?}, {delay:?}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn player_who_leaves_during_a_hand_of_others_can_resume_only_up_to_that_moment() {
    const LEFT: u32 = 40;
    const RESUMED: u32 = 80;
    let mut game = Game::at_private_table(DELAY).await;
    game.play_until(LEFT).await;
    game.room.change(TableCommand::LeaveSeat { player: player(SITTING_OUT), after_hand: false }).await;
    game.play_until(RESUMED).await;
    let start = game.cursor_at(0);
    // A stream can be ahead in the hand, if another dealer committed the later action.
    let ahead = TableCursor { table: start.table, ..game.cursor_at(RESUMED) };
    let mut future = ahead;
    future.hand_tip.seq.0 += 1;
    let steps = [Step::Deal, Step::Act(Action::BringIn), Step::Leave];

    let streams = [(start, &steps[..]), (ahead, &[Step::Leave]), (future, &[])]
        .map(|(cursor, steps)| (Recorder::start(&game, viewer(SITTING_OUT), Table, Some(cursor)), steps));
    game.play_until(END).await;

    for (recorder, steps) in streams {
        let messages: Vec<_> = recorder.messages.try_iter().collect();
        assert_eq!(messages.iter().flat_map(|it| &it.events).filter_map(step_of).collect::<Vec<_>>(), steps);
        assert!(messages.iter().all(|message| game.time_shown(message.hand.as_ref()) == LEFT));
        assert_eq!(failure_of(&game, &recorder), Some((RESUMED, not_found_message(&game, Table))));
    }
}

#[tokio::test(start_paused = true)]
async fn player_without_access_can_read_only_their_own_hands() {
    let mut game = Game::at_private_table(NO_DELAY).await;
    // By this time, the guest list and the seats have changed, and the second hand is open.
    game.play_until(160).await;
    let dealer = game.room.dealer(0);
    // The record decides who sees the table in the lobby, even if the store's copy of the guest list is lost.
    game.room.store.data().tables.get_mut(&TABLE).expect("the table").guests = None;
    let all = [Table, Hand(1), Hand(2)];

    for (number, readable) in [
        (SITTING_OUT, &all[..]),
        (NEWCOMER, &all),
        (SPECTATOR, &all),
        (LEAVER, &[Hand(1)]),
        (REMOVED_GUEST, &[]),
        (OUTSIDER, &[]),
    ] {
        let viewer = viewer(number);
        let filter = LobbyFilter { viewer: Some(player(number)), ..LobbyFilter::default() };
        let lobby = dealer.lobby(&filter, None, 1).await.expect("the lobby");
        let mut errors = vec![(Table, dealer.table(TABLE, &viewer).await.err())];
        for hand in 1..=2 {
            let id = game.hand(hand).expect("a dealt hand").id;
            errors.push((Hand(hand), dealer.hand(id, &viewer).await.err()));
            errors.push((Hand(hand), dealer.hand_history(id, &viewer).await.err()));
            errors.push((Hand(hand), dealer.card_proofs(id, &viewer).await.err()));
        }

        assert_eq!(lobby.tables.len(), usize::from(readable.contains(&Table)), "player {number}");
        for (subject, error) in errors {
            let expected = (!readable.contains(&subject)).then(|| not_found_message(&game, subject));
            assert_eq!(error.map(|it| it.to_string()), expected, "player {number}");
        }
    }
}

#[tokio::test(start_paused = true)]
async fn cursor_in_a_hand_that_was_dealt_after_the_player_left_is_rejected() {
    const RESUMED: u32 = 40;
    let mut game = Game::at_private_table(NO_DELAY).await;
    game.room.change(TableCommand::LeaveSeat { player: player(SITTING_OUT), after_hand: false }).await;
    game.play_until(RESUMED).await;
    let forged = TableCursor { table: game.cursor_at(0).table, ..game.cursor_at(RESUMED) };

    let error = game.room.dealer(0).watch_table(TABLE, &viewer(SITTING_OUT), Some(forged)).await.err();

    assert_eq!(error.map(|it| it.to_string()), Some(not_found_message(&game, Table)));
}

//! Tests who receives which event, and when: each kind of viewer, for each way to join, with and without a spectator
//! delay (promise 3).

use std::assert_matches;

use razz_dealer::internal::engine::{Action, TableCommand};
use razz_dealer::internal::history::GameEventKind;
use support::test_dealer::{context, player, viewer};

use super::game::{
    DELAY, DELAY_ADDED, DELAY_REMOVED, Delay, END, FIRST_HAND_END, Game, Kind, LEAVER, NO_DELAY, REGULAR, SCRIPT,
    SITTING_OUT, Step, kinds_of_viewer,
};
use super::recorder::Subject::{self, Hand, Table};
use super::recorder::{Message, Recorder, step_of};
use crate::clock::room::TABLE;

/// When a stream is opened, what it watches, and the time of the cursor from which it resumes.
const JOINS: [(u32, Subject, Option<u32>); 17] = [
    // Before the first hand.
    (0, Table, None),
    // A delay hides the whole hand.
    (40, Table, None),
    (40, Hand(1), None),
    // A delay hides a part of the hand.
    (80, Table, None),
    (80, Hand(1), None),
    (80, Table, Some(0)),
    (90, Table, Some(20)),
    (90, Hand(1), Some(20)),
    // A spectator gains nothing from a seated player's cursor.
    (90, Table, Some(90)),
    (90, Hand(1), Some(90)),
    // Between the hands.
    (130, Table, None),
    // A delay hides the end of the first hand and all of the second.
    (160, Table, None),
    (160, Hand(1), None),
    (160, Hand(2), None),
    (160, Table, Some(0)),
    (160, Table, Some(40)),
    (160, Table, Some(130)),
];

#[derive(Debug)]
struct Case<'a> {
    kind: &'a Kind,
    delay: Delay,
    joined: u32,
    subject: Subject,
    cursor: Option<u32>,
}

impl Case<'_> {
    /// Returns the first moment at which the stream may show what happened at `time`.
    fn earliest(&self, time: u32) -> u32 {
        let release = self.delay.release_of(time);
        (time.max(self.joined)..END).find(|now| *now >= release || self.kind.live.contains(now)).expect("a time")
    }

    /// Returns the moment by which the stream must show what happened at `time`. A table's stream that resumes within a
    /// finished hand may wait until the end of that hand is visible.
    fn latest(&self, time: u32) -> u32 {
        let may_wait = self.subject == Table && self.joined >= FIRST_HAND_END && self.cursor > Some(0);
        self.earliest(if may_wait { time.max(FIRST_HAND_END) } else { time })
    }

    fn watches(&self, hand: Option<u64>) -> bool {
        self.subject == Table || hand.map(Hand) == Some(self.subject)
    }

    /// Asserts that the stream sent exactly the steps after its starting point, in order.
    fn assert_steps(&self, game: &Game, messages: &[Message]) {
        // The first state of a new stream has the current seats and settings, so their visible changes are optional.
        let is_optional = |time, is_in_hand: bool| {
            self.subject == Table && self.cursor.is_none() && !is_in_hand && self.earliest(time) == self.joined
        };
        let is_new = |time| self.cursor.map_or(self.earliest(time) > self.joined, |cursor| time > cursor);
        let expected: Vec<_> = SCRIPT
            .into_iter()
            .filter(|&(time, _, hand)| self.watches(hand) && is_new(time) && !is_optional(time, hand.is_some()))
            .map(|(time, step, _)| (time, step))
            .collect();

        let received: Vec<_> = messages
            .iter()
            .flat_map(|message| &message.events)
            .filter(|event| !is_optional(game.time_of(event.at), event.what.is_in_hand()))
            .filter_map(|event| Some((game.time_of(event.at), step_of(event)?)))
            .collect();
        assert_eq!(received, expected, "{self:?}");
    }

    /// Asserts that a new stream begins at once with the last visible state, and that a resumed one repeats nothing.
    fn assert_start(&self, game: &Game, first: &Message) {
        let start = (game.time_of(first.sent), game.time_shown(first.hand.as_ref()), first.events.len());
        let steps = SCRIPT.into_iter().filter(|(_, _, hand)| hand.is_some() && self.watches(*hand));
        let visible = steps.map(|(time, ..)| time).rfind(|time| self.earliest(*time) == self.joined);

        let is_up_to_date = self.cursor == Some(self.joined) && self.kind.live.contains(&self.joined);
        let is_new = self.cursor.is_none() && (self.subject == Table || visible.is_some());
        if is_new || is_up_to_date {
            assert_eq!(start, (self.joined, visible.unwrap_or(0), 0), "{self:?}");
        } else if self.cursor < Some(self.joined) && start.0 == self.joined {
            assert!(!first.events.is_empty(), "{self:?}");
        }
    }

    /// Asserts that a message is on time, and has exactly the cards that the viewer may see.
    fn assert_message(&self, game: &Game, message: &Message) {
        let sent = game.time_of(message.sent);
        let shown = game.time_shown(message.hand.as_ref());
        let case = format!("at {sent}, with the state of {shown}: {self:?}");

        assert!(self.earliest(shown) <= sent, "the state is early {case}");
        if let Some(table) = &message.table {
            game.assert_table_matches_its_hand(table, &case);
        }
        if let Some(hand) = &message.hand {
            self.kind.assert_down_cards(hand, &case);
            game.assert_clock(hand, sent, self.kind.live.contains(&sent), &case);
        }

        for event in &message.events {
            let time = game.time_of(event.at);
            assert!((self.earliest(time)..=self.latest(time)).contains(&sent), "{:?} of {time} {case}", event.what);
            assert!(time <= shown || !event.what.is_in_hand(), "the state lacks {:?} {case}", event.what);

            if let (GameEventKind::CardsDealt(_), Some((seat, _))) = (&event.what, &event.about) {
                let hand = if time <= FIRST_HAND_END { 1 } else { 2 };
                let sees_down = self.kind.down_cards_in(hand).contains(&seat.number());
                let visible: Vec<_> = event.cards(&message.known).iter().map(Option::is_some).collect();
                assert_eq!(visible, [sees_down, sees_down, true], "the cards of seat {seat} {case}");
            }
        }
    }
}

async fn check_streams(delay: Delay, kinds: &[Kind]) {
    let mut game = Game::at_public_table(delay).await;
    let mut streams = Vec::new();

    for (joined, subject, cursor) in JOINS {
        game.play_until(joined).await;
        for kind in kinds {
            let recorder = Recorder::start(&game, kind.viewer.clone(), subject, cursor.map(|at| game.cursor_at(at)));
            streams.push((Case { kind, delay, joined, subject, cursor }, recorder));
        }
    }
    game.play_until(END).await;

    for (case, recorder) in streams {
        let end = recorder.end.try_recv().ok();
        assert_matches!((case.subject, &end), (Table, None) | (Hand(_), Some((_, Ok(())))), "{end:?}: {case:?}");

        let messages: Vec<_> = recorder.messages.try_iter().collect();
        case.assert_steps(&game, &messages);
        case.assert_start(&game, &messages[0]);
        for message in &messages {
            case.assert_message(&game, message);
        }
    }
}

#[tokio::test(start_paused = true)]
async fn without_a_delay_every_viewer_receives_each_event_at_once() {
    check_streams(NO_DELAY, &kinds_of_viewer()).await;
}

#[tokio::test(start_paused = true)]
async fn delay_holds_back_events_only_from_viewers_without_a_seat() {
    check_streams(DELAY, &kinds_of_viewer()).await;
}

#[tokio::test(start_paused = true)]
async fn added_delay_applies_from_the_next_hand() {
    check_streams(DELAY_ADDED, &kinds_of_viewer()).await;
}

#[tokio::test(start_paused = true)]
async fn hand_without_a_delay_waits_for_the_hand_before_it() {
    // The leaver has seen the first hand, so their open streams need not wait for it.
    let kinds: Vec<_> = kinds_of_viewer().into_iter().filter(|kind| kind.viewer != viewer(LEAVER)).collect();

    check_streams(DELAY_REMOVED, &kinds).await;
}

#[tokio::test(start_paused = true)]
async fn hand_stream_omits_table_events_when_it_catches_up() {
    let mut game = Game::at_public_table(NO_DELAY).await;
    // The stream starts at the deal, and receives the bring-in live.
    game.play_until(20).await;
    let recorder = Recorder::start(&game, viewer(REGULAR), Hand(1), None);
    game.play_until(40).await;
    game.room.start_dealer();

    // A second dealer changes the table and the hand, so the first must catch up.
    let sit_in = TableCommand::SetSittingOut { player: player(SITTING_OUT), sitting_out: false };
    game.room.dealer(1).change_table(TABLE, sit_in, &context()).await.expect("sits in");
    let seen = game.room.hand().await;
    game.room.act(1, &seen, Action::Call).await.expect("a legal action");
    tokio::spawn(game.room.dealer(0).feed_watchers());
    game.play_until(50).await;

    let steps: Vec<_> = recorder.messages.try_iter().flat_map(|it| it.events).map(|it| step_of(&it)).collect();
    assert_eq!(steps, [Action::BringIn, Action::Call].map(|action| Some(Step::Act(action))));
}

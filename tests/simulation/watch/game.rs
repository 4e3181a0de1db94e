//! A scripted game of two hands, and the kinds of viewer who follow it. Times are in seconds since the game began.

use std::ops::Range;
use std::time::Duration;

use razz_dealer::internal::dealer::{HandResponse, TableCursor, TableRequest, TableResponse};
use razz_dealer::internal::engine::{Action, Micros, TableCommand, TableSettings, Viewer};
use support::test_dealer::{HOUR_MS, seat, viewer};
use tokio::time::{advance, sleep};

use crate::clock::room::{Room, TABLE, player, settings};

// Each player's number is also their seat, if they have one.
pub const REGULAR: u8 = 1;
pub const LEAVER: u8 = 3;
pub const SITTING_OUT: u8 = 4;
pub const NEWCOMER: u8 = 5;
/// A player who never takes a seat. At a private table, they are a guest throughout.
pub const SPECTATOR: u8 = 6;
/// At a private table, this player is a guest until the settings change.
pub const REMOVED_GUEST: u8 = 7;
pub const OUTSIDER: u8 = 8;

#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Step {
    Deal,
    Act(Action),
    Void,
    /// Sets the delay of the second hand, and takes [`REMOVED_GUEST`] off the guest list.
    ChangeSettings,
    /// [`NEWCOMER`] takes a seat.
    Sit,
    /// [`LEAVER`] leaves their seat.
    Leave,
}

/// The time of each step, and the number of the hand that it is part of.
pub const SCRIPT: [(u32, Step, Option<u64>); 10] = [
    (20, Step::Deal, Some(1)),
    (40, Step::Act(Action::BringIn), Some(1)),
    (60, Step::ChangeSettings, None),
    (80, Step::Act(Action::Fold), Some(1)),
    (100, Step::Sit, None),
    (120, Step::Act(Action::Fold), Some(1)),
    (120, Step::Leave, None),
    (140, Step::Deal, Some(2)),
    (160, Step::Act(Action::BringIn), Some(2)),
    (180, Step::Void, Some(2)),
];
pub const FIRST_HAND_END: u32 = 120;
/// By this time, everybody may see every step.
pub const END: u32 = 240;
/// All times are multiples of this.
pub const TICK: u32 = 10;

#[derive(Clone, Copy, Debug)]
pub struct Delay {
    /// The `spectator_delay` of each hand.
    of_hand: [u32; 2],
    /// When spectators may see each step of [`SCRIPT`].
    releases: [u32; 10],
}

pub const NO_DELAY: Delay = Delay { of_hand: [0, 0], releases: [20, 40, 60, 80, 100, 120, 120, 140, 160, 180] };
pub const DELAY: Delay = Delay { of_hand: [50, 50], releases: [70, 90, 110, 130, 150, 170, 170, 190, 210, 230] };
/// A new delay applies from the next hand.
pub const DELAY_ADDED: Delay = Delay { of_hand: [0, 50], releases: [20, 40, 60, 80, 100, 120, 120, 190, 210, 230] };
/// Hands are revealed in order, so the second hand waits for the first.
pub const DELAY_REMOVED: Delay = Delay { of_hand: [50, 0], releases: [70, 90, 110, 130, 150, 170, 170, 170, 170, 180] };

impl Delay {
    /// Returns when spectators may see what happened at `time`.
    pub fn release_of(&self, time: u32) -> u32 {
        SCRIPT.iter().position(|(at, ..)| *at == time).map_or(0, |index| self.releases[index])
    }
}

/// A kind of viewer, and what they may see.
#[derive(Debug)]
pub struct Kind {
    pub viewer: Viewer,
    /// The period in which no delay applies to the viewer's streams.
    pub live: Range<u32>,
    /// The seats whose down cards the viewer sees in each hand.
    down_cards: [&'static [u8]; 2],
}

pub fn kinds_of_viewer() -> [Kind; 7] {
    const ALWAYS: Range<u32> = 0..u32::MAX;
    const NEVER: Range<u32> = 0..0;
    [
        Kind { viewer: viewer(REGULAR), live: ALWAYS, down_cards: [&[REGULAR], &[REGULAR]] },
        Kind { viewer: viewer(SITTING_OUT), live: ALWAYS, down_cards: [&[], &[]] },
        Kind { viewer: viewer(NEWCOMER), live: 100..u32::MAX, down_cards: [&[], &[NEWCOMER]] },
        // A player who leaves becomes a spectator at the next deal.
        Kind { viewer: viewer(LEAVER), live: 0..140, down_cards: [&[LEAVER], &[]] },
        Kind { viewer: viewer(SPECTATOR), live: NEVER, down_cards: [&[], &[]] },
        Kind { viewer: Viewer::Public, live: NEVER, down_cards: [&[], &[]] },
        // Only the Rust API offers this viewer. A caller with the role `auditor` gets the public view.
        Kind { viewer: Viewer::Auditor, live: ALWAYS, down_cards: [&[REGULAR, 2, LEAVER], &[REGULAR, 2, NEWCOMER]] },
    ]
}

impl Kind {
    pub fn down_cards_in(&self, hand: u64) -> &'static [u8] {
        self.down_cards[usize::from(hand == 2)]
    }

    pub fn assert_down_cards(&self, hand: &HandResponse, case: &str) {
        let shown = hand.view.seats.iter().filter(|it| !it.down.is_empty()).map(|it| it.seat.number());
        assert_eq!(shown.collect::<Vec<_>>(), self.down_cards_in(hand.view.number), "down cards: {case}");
    }
}

pub struct Game {
    pub room: Room,
    pub delay: Delay,
    pub now: u32,
    began: Micros,
    later_settings: TableSettings,
    /// The platform's view of the table at each tick so far.
    tables: Vec<(u32, TableResponse)>,
}

impl Game {
    pub async fn at_public_table(delay: Delay) -> Game {
        Game::start(delay, false).await
    }

    pub async fn at_private_table(delay: Delay) -> Game {
        Game::start(delay, true).await
    }

    async fn start(delay: Delay, is_private: bool) -> Game {
        let build_settings = |delay: u32, guests: &[u8]| {
            let guests = is_private.then(|| guests.iter().copied().map(player).collect());
            let mut settings = TableSettings { guests, self_service: true, ..settings() };
            settings.hand.clock.time_to_act_ms = HOUR_MS;
            settings.hand.spectator_delay_ms = delay * 1_000;
            settings
        };
        let mut room = Room::new(build_settings(delay.of_hand[0], &[SPECTATOR, REMOVED_GUEST]), 1, 4).await;
        room.change(TableCommand::SetSittingOut { player: player(SITTING_OUT), sitting_out: true }).await;

        let began = Micros(room.store.data().clock);
        let later_settings = build_settings(delay.of_hand[1], &[SPECTATOR]);
        let mut game = Game { room, delay, now: 0, began, later_settings, tables: Vec::new() };
        game.play_due_steps().await;
        game
    }

    pub async fn play_until(&mut self, time: u32) {
        /// The game stops this long before each tick, so that a stream can be caught sending too early.
        const MARGIN_MS: u32 = 100;

        while self.now < time {
            self.pass_time(TICK * 1_000 - MARGIN_MS).await;
            self.pass_time(MARGIN_MS).await;
            self.now += TICK;
            self.play_due_steps().await;
        }
    }

    /// Lets all streams send what they can, and then advances the clocks of the store and of tokio together.
    async fn pass_time(&self, millis: u32) {
        /// With a paused clock, a sleep ends only when all other tasks are idle.
        const IDLE_MS: u32 = 10;

        sleep(Duration::from_millis(IDLE_MS.into())).await;
        self.room.pause(millis.into());
        advance(Duration::from_millis((millis - IDLE_MS).into())).await;
    }

    async fn play_due_steps(&mut self) {
        let room = &mut self.room;
        for (_, step, _) in SCRIPT.iter().filter(|(at, ..)| *at == self.now) {
            match *step {
                Step::Deal => _ = room.deal().await,
                Step::Act(action) => {
                    let seen = room.hand().await;
                    room.act(0, &seen, action).await.expect("a legal action");
                }
                Step::Void => {
                    let void = TableRequest::Void { hand: 2, reason: "misdeal".into() };
                    room.dealer(0).play(TABLE, &room.context(), &void, &Viewer::Public).await.expect("voided");
                }
                Step::ChangeSettings => room.change(TableCommand::ChangeSettings(self.later_settings.clone())).await,
                Step::Sit => room.sit(NEWCOMER).await,
                Step::Leave => {
                    room.change(TableCommand::LeaveSeat { player: player(LEAVER), after_hand: false }).await;
                }
            }
        }
        self.tables.push((self.now, room.dealer(0).table(TABLE, &Viewer::Public).await.expect("a table")));
    }

    /// Converts a timestamp to the time of the game, rounding down.
    pub fn time_of(&self, at: Micros) -> u32 {
        u32::try_from((at.0 - self.began.0) / 1_000_000).expect("a time in the game")
    }

    pub fn table_at(&self, time: u32) -> &TableResponse {
        &self.tables.iter().find(|(at, _)| *at == time).expect("a past tick").1
    }

    /// Returns the cursor that a seated player had at `time`.
    pub fn cursor_at(&self, time: u32) -> TableCursor {
        let table = self.table_at(time);
        let (hand, hand_tip) = table.hand.as_ref().map(|hand| (hand.id, hand.tip)).unzip();
        TableCursor { table: table.tip, hands: table.next_hand - 1, hand, hand_tip: hand_tip.unwrap_or_default() }
    }

    /// Returns the current state of a hand, or `None` before it is dealt.
    pub fn hand(&self, number: u64) -> Option<&HandResponse> {
        self.tables.iter().filter_map(|(_, table)| table.hand.as_ref()).rfind(|hand| hand.view.number == number)
    }

    /// Returns the time of the last step that a view of a hand includes, or 0 if there is no hand.
    pub fn time_shown(&self, hand: Option<&HandResponse>) -> u32 {
        let is_same = |table: &TableResponse| table.hand.as_ref().map(|it| it.tip) == hand.map(|it| it.tip);
        self.tables.iter().find(|(_, table)| is_same(table)).expect("a past state").0
    }

    /// Asserts that the stacks and the number of the next hand reveal nothing newer than the table's hand.
    pub fn assert_table_matches_its_hand(&self, table: &TableResponse, case: &str) {
        let then = self.table_at(self.time_shown(table.hand.as_ref()));
        let summary = |it: &TableResponse| (it.next_hand, [REGULAR, 2, SITTING_OUT].map(|n| it.chips[seat(n)]));
        assert_eq!(summary(table), summary(then), "{case}");
    }

    /// Asserts that the clock of a hand that was sent at `sent` is delayed like its actions.
    pub fn assert_clock(&self, hand: &HandResponse, sent: u32, is_live: bool, case: &str) {
        let Some(clock) = hand.clock else { return };
        let delay = if is_live { 0 } else { self.delay.of_hand[usize::from(hand.view.number == 2)] };
        let used = Duration::from_millis(HOUR_MS.into()).saturating_sub(clock.left).as_secs();
        assert_eq!(used + u64::from(delay), u64::from(sent - self.time_shown(Some(hand))), "the clock: {case}");
    }
}

//! Tests how pauses, outages and stops of all play affect a tournament's clock (R43). All times are in seconds.

use razz_dealer::internal::engine::{Level, Micros, PlayStatus, Stakes, Tournament, TournamentClock};
use support::random_tables::chips;

use self::ClockStep::{EnableHeartbeats, Heartbeat, Pause, Reopen, Resume, Stop};

#[derive(Clone, Copy)]
enum ClockStep {
    EnableHeartbeats(i64),
    Heartbeat(i64),
    Pause(i64),
    Resume(i64),
    /// The time of a stop, and the time at which a dealer applies it.
    Stop(i64, i64),
    /// The time at which a stop ends. A dealer applies that two seconds later.
    Reopen(i64),
}

/// A case's name and steps, then the expected results: the clock's version, its total paused time, and the number and
/// end of the level at second 250.
type Case = (&'static str, &'static [ClockStep], u32, i64, u32, Option<i64>);

/// If the clock never stops, level 1 begins at 100, a break at 160, level 3 at 220, and the last level at 280.
const CASES: &[Case] = &[
    ("no stop", &[Resume(120), Heartbeat(240)], 0, 0, 3, Some(280)),
    ("in a pause", &[Pause(159)], 1, 0, 1, None),
    ("a pause as a break begins", &[Pause(160)], 1, 0, 2, None),
    ("after a pause", &[Pause(130), Resume(250)], 2, 120, 1, Some(280)),
    ("each call twice", &[Pause(130), Pause(140), Resume(150), Resume(160)], 2, 20, 3, Some(300)),
    ("two pauses", &[Pause(110), Resume(150), Pause(160), Resume(240)], 4, 120, 1, Some(280)),
    ("the second pause", &[Pause(110), Resume(200), Pause(240)], 3, 90, 1, None),
    ("a break keeps its rest", &[Pause(200), Resume(245)], 2, 45, 2, Some(265)),
    ("a pause before the start", &[Pause(10), Resume(90)], 2, 0, 3, Some(280)),
    ("a pause holds the start", &[Pause(10)], 1, 0, 0, None),
    ("a pause across the start", &[Pause(10), Resume(250)], 2, 150, 1, Some(310)),
    ("gaps of ten seconds", &[EnableHeartbeats(110), Heartbeat(120), Heartbeat(130)], 0, 0, 3, Some(280)),
    ("a gap of eleven", &[EnableHeartbeats(110), Heartbeat(121)], 1, 11, 3, Some(291)),
    (
        "an outage counts once",
        &[EnableHeartbeats(110), Heartbeat(249), Heartbeat(249), Heartbeat(250)],
        1,
        139,
        1,
        Some(299),
    ),
    ("an outage before the start", &[EnableHeartbeats(10), Heartbeat(90), Heartbeat(102)], 0, 0, 3, Some(280)),
    ("an outage across the start", &[EnableHeartbeats(10), Heartbeat(250)], 1, 150, 1, Some(310)),
    (
        "an outage in a pause",
        &[EnableHeartbeats(110), Pause(112), Heartbeat(200), Resume(242), Heartbeat(244)],
        2,
        130,
        1,
        Some(290),
    ),
    ("a pause ends an outage", &[EnableHeartbeats(110), Pause(240)], 2, 130, 1, None),
    ("time set back in a pause", &[Pause(200), Resume(150)], 2, 0, 3, Some(280)),
    (
        "an outage after time was set back",
        &[EnableHeartbeats(900), Heartbeat(110), Heartbeat(130)],
        1,
        20,
        3,
        Some(300),
    ),
    ("a stop that is applied late", &[Stop(159, 230)], 1, 0, 1, None),
    ("after a stop", &[Stop(130, 131), Stop(130, 140), Reopen(240), Reopen(240)], 2, 110, 1, Some(270)),
    ("a stop outlasts a pause", &[Pause(130), Stop(140, 140), Resume(150)], 1, 0, 1, None),
    ("a pause outlasts a stop", &[Stop(130, 130), Pause(140), Reopen(150)], 1, 0, 1, None),
    ("a pause in a stop", &[Stop(130, 130), Pause(140), Resume(150), Reopen(160)], 2, 30, 3, Some(310)),
    ("a stop in a pause", &[Pause(130), Stop(140, 140), Reopen(150), Resume(160)], 2, 30, 3, Some(310)),
    ("a stop, then a pause", &[Stop(130, 130), Pause(140), Reopen(150), Resume(160)], 2, 30, 3, Some(310)),
    ("a pause, then a stop", &[Pause(130), Stop(140, 140), Resume(150), Reopen(160)], 2, 30, 3, Some(310)),
    ("a stop before the start", &[Stop(10, 10), Reopen(99)], 0, 0, 3, Some(280)),
    ("a stop holds the start", &[Stop(10, 10), Stop(10, 200)], 1, 0, 1, None),
    ("a stop across the start", &[Stop(10, 10), Reopen(240)], 2, 140, 1, Some(300)),
    ("an outage before a stop", &[EnableHeartbeats(110), Stop(200, 230), Reopen(240)], 3, 130, 1, Some(290)),
];

const fn at_second(second: i64) -> Micros {
    Micros(second * 1_000_000)
}

#[test]
fn r43_pauses_and_outages_do_not_count_towards_tournament_level_time() {
    let stakes = Stakes::new(chips(1), chips(2), chips(10)).ok();
    let levels = [stakes, None, stakes, stakes].map(|stakes| Level { stakes, length_ms: 60_000 });
    let schedule = Tournament::new(at_second(100), levels.to_vec()).expect("a schedule");

    for &(name, steps, version, paused, number, end) in CASES {
        let clock = steps.iter().fold(TournamentClock::new(at_second(100)), |clock, step| match *step {
            EnableHeartbeats(second) => clock.with_heartbeats(true, at_second(second)),
            Heartbeat(second) => clock.after_heartbeat(at_second(second)),
            Pause(second) => clock.pause(at_second(second)),
            Stop(since, now) => clock.follow_play(PlayStatus::Stopped(at_second(since)), at_second(now)),
            Reopen(second) => clock.follow_play(PlayStatus::Resumed(at_second(second)), at_second(second + 2)),
            Resume(second) => clock.resume(at_second(second)),
        });

        assert_eq!((clock.stops.version, clock.stops.paused_ms), (version, paused * 1000), "{name}");
        let level = schedule.clone().with_clock(false, clock.stops).level_at(at_second(250));
        assert_eq!((level.number, level.ends_at), (number, end.map(at_second)), "{name}");
    }
}

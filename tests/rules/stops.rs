//! Tests how pauses and outages affect a tournament's clock (R43). All times are in seconds.

use razz_dealer::engine::{Level, Micros, Stakes, Tournament, TournamentClock};
use support::world::chips;

use self::Step::{Beat, Heartbeats, Pause, Resume};

#[derive(Clone, Copy)]
enum Step {
    Heartbeats(i64),
    Beat(i64),
    Pause(i64),
    Resume(i64),
}

/// A case's name and steps, then the expected results: the clock's version, its total paused time, and the number and
/// end of the level at second 250.
type Case = (&'static str, &'static [Step], u32, i64, u32, Option<i64>);

/// If the clock never stops, level 1 begins at 100, a break at 160, level 3 at 220, and the last level at 280.
const CASES: &[Case] = &[
    ("no stop", &[Resume(120), Beat(240)], 0, 0, 3, Some(280)),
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
    ("gaps of ten seconds", &[Heartbeats(110), Beat(120), Beat(130)], 0, 0, 3, Some(280)),
    ("a gap of eleven", &[Heartbeats(110), Beat(121)], 1, 11, 3, Some(291)),
    ("an outage counts once", &[Heartbeats(110), Beat(249), Beat(249), Beat(250)], 1, 139, 1, Some(299)),
    ("an outage before the start", &[Heartbeats(10), Beat(90), Beat(102)], 0, 0, 3, Some(280)),
    ("an outage across the start", &[Heartbeats(10), Beat(250)], 1, 150, 1, Some(310)),
    ("an outage in a pause", &[Heartbeats(110), Pause(112), Beat(200), Resume(242), Beat(244)], 2, 130, 1, Some(290)),
    ("a pause ends an outage", &[Heartbeats(110), Pause(240)], 2, 130, 1, None),
    ("time set back in a pause", &[Pause(200), Resume(150)], 2, 0, 3, Some(280)),
    ("an outage after time was set back", &[Heartbeats(900), Beat(110), Beat(130)], 1, 20, 3, Some(300)),
];

const fn at(second: i64) -> Micros {
    Micros(second * 1_000_000)
}

#[test]
fn r43_the_level_follows_from_the_time_that_the_clock_has_run() {
    let stakes = Stakes::new(chips(1), chips(2), chips(10)).ok();
    let levels = [stakes, None, stakes, stakes].map(|stakes| Level { stakes, length_ms: 60_000 });
    let schedule = Tournament::new(at(100), levels.to_vec()).expect("a schedule");
    for &(name, steps, version, stood, number, end) in CASES {
        let clock = steps.iter().fold(TournamentClock::new(at(100)), |clock, step| match *step {
            Heartbeats(second) => clock.with_heartbeats(true, at(second)),
            Beat(second) => clock.beat(at(second)),
            Pause(second) => clock.pause(at(second)),
            Resume(second) => clock.resume(at(second)),
        });
        assert_eq!((clock.stops.version, clock.stops.paused_ms), (version, stood * 1000), "{name}");
        let level = schedule.clone().with_clock(false, clock.stops).level_at(at(250));
        assert_eq!((level.number, level.ends_at), (number, end.map(at)), "{name}");
    }
}

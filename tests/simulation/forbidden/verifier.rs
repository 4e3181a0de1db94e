//! Tests the messages of `verify` for signed hands that break a rule. An audit never reaches several of these checks,
//! because its replay rejects the record first.

use razz_dealer::internal::engine::Event::{
    self, CardDealt, CommonCardDealt, CutMade, DeckCut, HandVoided, ShowOffered, TimeBankUsed,
};
use razz_dealer::internal::engine::{Cut, Positions, Stakes, TimeUsed, Viewer};
use razz_dealer::internal::fairness::{pledge_of, positions_of};
use razz_dealer::internal::record::HandRecord;
use support::command::{Process, command_for};
use support::forger::{self, ForgedHand, HAND};
use support::test_dealer::{chips, seat};
use support::wait::TIMEOUT;

use super::hand_records::{delay, merge_with_next, split, time_out};
use super::house::{BRING_IN, CALL, LAST_CHECK, LIMIT, LIMIT_MS, STACK, Tampering, cash, dealt_in, deck};

const PLEDGED: Cut = Cut([1; 32]);

/// Verifies a changed hand for each case, and checks that the output has the verdict and the message.
fn assert_verdicts(verdict: &str, cases: &[(Tampering, &str)]) {
    let folder = tempfile::tempdir().expect("a folder");
    let key = forger::signer().verifier().to_string();
    let honest = cash().next_hand();

    for (index, (tamper, expected)) in cases.iter().enumerate() {
        let mut hand = honest.clone();
        tamper(&mut hand);
        hand.write_proofs();
        std::fs::write(folder.path().join("hand.json"), hand.json(&Viewer::Public)).expect("written");

        let mut verify =
            command_for(env!("CARGO_BIN_EXE_razz-dealer"), &["verify", "hand.json", "--verifier-key", &key]);
        verify.current_dir(folder.path());
        let output = Process::spawn(verify).finish(TIMEOUT);

        let text = output.out + &output.err;
        assert!(text.starts_with(verdict) && text.contains(expected), "case {index}: {text}");
        assert_eq!(output.code, Some(i32::from(verdict != "PROVED")), "case {index}: {text}");
    }
}

fn cut_by(number: u8, cut: Cut) -> Event {
    CutMade { seat: seat(number), cut, next_pledge: None }
}

fn arbitrary_deck_cut() -> Event {
    DeckCut { positions: Positions::new([0; 52]) }
}

/// Replaces the hand with one among `players` seats, in which seat 1 has a pledge. It has the given events, and is then
/// voided. `events` receives the `DeckCut` that is correct if nobody cuts.
fn with_pledge(hand: &mut ForgedHand, players: u8, events: fn(Event) -> Vec<Event>) {
    hand.records.truncate(1);
    hand.records[0].events.truncate(1);
    let opening = hand.opening();
    opening.dealt_in = (1..=players).map(|number| dealt_in(number, chips(STACK))).collect();
    (opening.dealt_in[0].cut_pledge, opening.cut_time_ms) = (Some(pledge_of(&PLEDGED)), LIMIT_MS);
    hand.write_proofs();

    let hash = forger::chain_records(HAND, &[hand.records[0].encode()])[0].hash;
    let events = events(DeckCut { positions: positions_of(&hash.0, []) });
    for event in events.into_iter().chain([HandVoided { reason: "a test".into() }]) {
        hand.records.push(HandRecord { start: None, events: vec![event], ..hand.records[0].clone() });
    }
}

#[test]
fn r46_verifier_rejects_a_wrong_cut() {
    const UNCUT: &str = "a card is dealt before the deck is cut";
    let cases: &[(Tampering, &str)] = &[
        (|it| with_pledge(it, 8, |_| vec![]), "8 seats are dealt in, but at most 7 can cut"),
        (|it| with_pledge(it, 7, |cut| vec![cut; 2]), "the deck is cut twice"),
        (|it| with_pledge(it, 2, |_| vec![CardDealt { seat: seat(1), position: 0, card: None }]), UNCUT),
        (|it| with_pledge(it, 2, |_| vec![CommonCardDealt { position: 0, card: deck().order()[0] }]), UNCUT),
        (|it| it.records[0].events.insert(1, arbitrary_deck_cut()), "the deck is cut, but no seat has a pledge"),
        (|it| with_pledge(it, 2, |cut| vec![cut_by(1, PLEDGED), cut]), "the positions do not follow from the cuts"),
        (|it| with_pledge(it, 2, |cut| vec![cut, cut_by(1, PLEDGED)]), "seat 1 cuts after the deck was cut"),
        (|it| with_pledge(it, 2, |_| vec![cut_by(2, PLEDGED)]), "seat 2 cuts without a pledge"),
        (|it| with_pledge(it, 2, |_| vec![cut_by(1, PLEDGED); 2]), "seat 1 cuts twice"),
        (|it| with_pledge(it, 2, |_| vec![cut_by(1, Cut([2; 32]))]), "seat 1 has another cut than it pledged"),
    ];

    assert_verdicts("WRONG_CUT", cases);
}

fn tournament_without_ante(hand: &mut ForgedHand) {
    let opening = hand.opening();
    (opening.level, opening.settings.rules.rake) = (Some(1), None);
    opening.settings.stakes = Stakes::new(chips(0), chips(2), chips(10)).expect("stakes");
}

#[test]
fn verifier_rejects_an_opening_that_no_table_has() {
    const ORDER: &str = "hands are numbered from 1, and each list names its seats once and in order";
    const TOURNAMENT: &str = "a hand of a tournament has an ante and no rake (R43, R45)";
    const USED: TimeUsed = TimeUsed { bank_ms: 1, missed_turns: 0 };
    let cases: &[(Tampering, &str)] = &[
        (|it| it.opening().number = 0, ORDER),
        (|it| it.opening().dealt_in.reverse(), ORDER),
        (|it| it.opening().dealt_in[1].seat = seat(1), ORDER),
        (|it| it.opening().time_used = vec![(seat(2), USED), (seat(1), USED)], ORDER),
        (|it| it.opening().time_used = vec![(seat(1), USED); 2], ORDER),
        (|it| it.opening().level = Some(1), TOURNAMENT),
        (tournament_without_ante, TOURNAMENT),
    ];

    assert_verdicts("BAD_RECORD", cases);
}

#[test]
fn verifier_rejects_a_record_that_the_engine_would_not_write() {
    let cases: &[(Tampering, &str)] = &[
        (|it| merge_with_next(it, BRING_IN), "seat 1 calls 2, but by the rules nothing follows"),
        (|it| split(it, CALL, 2), "nothing follows, but by the rules seat 2 gets position 7 face up"),
        (|it| time_out(it, CALL, 1, 2 * LIMIT), "seat 1 calls 2, but by the rules seat 1 folds"),
        (|it| it.records[BRING_IN].events[0] = ShowOffered { seat: seat(2) }, "it is not the effect of a command"),
        (
            |it| it.records[CALL].events.insert(0, TimeBankUsed { seat: seat(1), millis: LIMIT_MS + 1 }),
            "seat 1 uses 1001 ms of the time bank: TimeBankUsed has wrong amounts",
        ),
        (
            |it| it.records[LAST_CHECK].events[1] = ShowOffered { seat: seat(1) },
            "seat 1 may muck, but its hand can win and must be shown (R30)",
        ),
    ];

    assert_verdicts("AGAINST_RULES", cases);
}

fn restart_clock_as_platform(hand: &mut ForgedHand) {
    hand.records[CALL].events.insert(0, Event::ClockRestarted { seat: seat(1) });
    split(hand, CALL, 1);
}

fn name_caller(hand: &mut ForgedHand) {
    let origin = &mut hand.records[CALL].origin;
    (origin.actor, origin.caller) = ("player:p1".into(), "lobby".into());
}

#[test]
fn verifier_rejects_a_record_of_the_wrong_actor() {
    let cases: &[(Tampering, &str)] = &[
        (|it| it.records[CALL].origin.actor = "player:p2".into(), "but only the player p1 or a platform can"),
        (restart_clock_as_platform, "a platform asked for a restart of the clock, but only the dealer can"),
        (name_caller, "the player p1 asked for this action, but it names a platform's caller"),
    ];

    assert_verdicts("WRONG_ACTOR", cases);
}

fn time_out_without_clock(hand: &mut ForgedHand) {
    hand.opening().settings.clock.time_to_act_ms = 0;
    time_out(hand, BRING_IN, 2, LIMIT);
}

/// Sets the clock back by the tolerated second in record 2, and by one more microsecond in record 3.
fn set_clock_back_twice(hand: &mut ForgedHand) {
    delay(hand, BRING_IN, -1_000_000);
    delay(hand, CALL, -1);
}

#[test]
fn verifier_warns_about_implausible_times() {
    let cases: &[(Tampering, &str)] = &[
        (time_out_without_clock, "seat 2 was timed out after 1 s, but the table has no clock"),
        (set_clock_back_twice, "record 3: its time is 1 s earlier than that of a record before it"),
    ];

    assert_verdicts("PROVED", cases);
}

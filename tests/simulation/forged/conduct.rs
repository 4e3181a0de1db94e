//! Tests of forged records whose chips add up, but that name the wrong actor, are too early, or break a rule of their
//! table.

use std::assert_matches;
use std::sync::Arc;

use razz_dealer::internal::engine::{Event, Micros, Stops, TableEvent, TableSettings};
use razz_dealer::internal::record::{HandRecord, Origin, Stream, TableRecord, WalletRecord};

use self::Tampering::{Actor, Hand, Settings, Table, Wallet};
use super::{Forgery, Original};
use crate::clock::room::chips;

/// A forged change to the history. A variant's function returns `None` for records to which it does not apply.
enum Tampering {
    /// Changes the first matching hand record. The function also receives the time of the previous record.
    Hand(fn(&mut HandRecord, Micros) -> Option<()>),
    /// Changes the first matching table record.
    Table(fn(&mut TableRecord) -> Option<()>),
    /// Changes the first matching wallet record.
    Wallet(fn(&mut WalletRecord) -> Option<()>),
    /// Finds the first record with the named event or transfer, and replaces its actor with the second string.
    Actor(&'static str, &'static str),
    /// Changes the settings in all records of all tables.
    Settings(fn(&mut TableSettings)),
}

const WARNING: &str = "if the clock is set back (a warning)";
const SECOND: i64 = 1_000_000;

/// Turns a player's check into a time-out, one millisecond into the turn.
fn forge_time_out(record: &mut HandRecord, before: Micros, away: bool) -> Option<()> {
    let Event::Checked { seat } = record.events[0] else { return None };
    record.events.insert(0, Event::TimedOut { seat, away });
    (record.origin.actor, record.origin.at) = ("dealer".into(), Micros(before.0 + 1_000));
    Some(())
}

/// Turns a change of a tournament's settings into a pause.
fn forge_pause(record: &mut TableRecord, actor: &str, stops_in_outage: bool) -> Option<()> {
    let schedule = record.state.settings.tournament.as_mut().filter(|_| record.event.name() == "SettingsChanged")?;
    let stops = Stops { version: 1, pause_time: Some(record.origin.at), paused_ms: 0 };
    *schedule = Arc::new((**schedule).clone().with_clock(stops_in_outage, stops));
    (record.origin.actor, record.origin.caller) = (actor.into(), String::new());
    Some(())
}

/// Changes the deck root. The test in `fields.rs` cannot require this to be detected, because the manual lists the root
/// as an exception for hands without cards.
fn change_deck_root(record: &mut HandRecord) -> Option<()> {
    let Event::HandOpened(opening) = &mut record.events[0] else { return None };
    Arc::make_mut(opening).bond.root[0] ^= 1;
    Some(())
}

/// Moves a record back in time by `micros`, if the condition holds.
fn backdate(origin: &mut Origin, micros: i64, applies: bool) -> Option<()> {
    applies.then(|| origin.at.0 -= micros)
}

fn has_time_out(record: &HandRecord, number: u8) -> bool {
    record.events.iter().any(|event| matches!(event, Event::TimedOut { seat, away: false } if seat.number() == number))
}

/// Each case has a forged change, a substring of the first finding (or else the first warning), and the verifiers'
/// verdict on the hand. An empty string means that none is expected.
const CASES: &[(Tampering, &str, &str)] = &[
    (Hand(|it, _| change_deck_root(it)), "the proof of the cards does not hold", "ROOT_MISMATCH"),
    (Hand(|it, at| forge_time_out(it, at, false)), "timed out after 1 ms, but had 25 s", "PROVED early time-out"),
    (
        Hand(|it, at| forge_time_out(it, at, true)),
        "was timed out as away. By the records, the player was not",
        "PROVED",
    ),
    (Hand(|it, _| has_time_out(it, 1).then(|| it.origin.at.0 -= 10_000)), "", "PROVED"),
    (Hand(|it, _| has_time_out(it, 1).then(|| it.origin.at.0 -= 10_001)), ".989 s, but had", "PROVED early time-out"),
    (Hand(|it, _| has_time_out(it, 2).then(|| it.origin.at.0 -= SECOND)), "had 45 s with the reconnect time", "PROVED"),
    (
        Hand(|it, _| backdate(&mut it.origin, SECOND, it.events[0].name() == "TimeBankUsed")),
        "lost 1.500 s of its time bank, but the turn took 15.500 s and 15 s were free",
        "PROVED time bank overcharged",
    ),
    (
        Hand(|it, _| backdate(&mut it.origin, SECOND, it.events[0].name() == "HandSettled")),
        "settled the hand after 4 s, but settle_after is 5 s",
        "PROVED early settlement",
    ),
    (Hand(|it, _| backdate(&mut it.origin, 30 * SECOND, it.start.is_none())), WARNING, "PROVED time runs backwards"),
    (Table(|it| backdate(&mut it.origin, 900 * SECOND, it.event.name() == "DeckOpened")), WARNING, ""),
    // This makes the next deal older than the table record that it follows.
    (Table(|it| backdate(&mut it.origin, -2 * SECOND, it.event.name() == "SettingsChanged")), WARNING, ""),
    // This makes the table record older than the deal that it follows.
    (Table(|it| backdate(&mut it.origin, 2 * SECOND, it.event.name() == "LeavesAfterHand")), WARNING, ""),
    (
        Hand(|it, _| {
            let Event::Called { seat, .. } = it.events[0] else { return None };
            it.events.insert(0, Event::TimedOut { seat, away: true });
            it.origin.actor = "dealer".into();
            Some(())
        }),
        "after this time-out, the action must be",
        "AGAINST_RULES",
    ),
    (
        Hand(|it, _| has_time_out(it, 1).then(|| it.origin.caller = "lobby".into())),
        "a platform's caller",
        "WRONG_ACTOR",
    ),
    (
        Hand(|it, _| {
            let Event::Called { seat, .. } = it.events[0] else { return None };
            it.origin.actor = format!("player:p{seat}");
            Some(())
        }),
        "",
        "PROVED",
    ),
    (Actor("Called", "another platform"), "", "PROVED"),
    (Actor("Called", "player:p9"), "the player p9 asked for this action, but only the player p", "WRONG_ACTOR"),
    (Actor("Folded", "dealer"), "the dealer asked for this action", "WRONG_ACTOR"),
    (Actor("HandMucked", "dealer"), "the dealer asked for this action", "WRONG_ACTOR"),
    (Actor("TimedOut", "platform"), "a platform asked for a time-out, but only the dealer can", "WRONG_ACTOR"),
    (Actor("ClockRestarted", "player:p1"), "asked for a restart of the clock", "WRONG_ACTOR"),
    (Actor("HandOpened", "player:p1"), "asked for the deal", "WRONG_ACTOR"),
    (Actor("HandOpened", "dealer"), "the table has no deal_after", "PROVED"),
    (Actor("HandSettled", "player:p1"), "asked for the settlement", "WRONG_ACTOR"),
    (Actor("HandVoided", "dealer"), "asked for a void", "WRONG_ACTOR"),
    (Actor("SettingsChanged", "player:p1"), "asked for SettingsChanged", ""),
    (Actor("SettingsChanged", "dealer"), "the dealer asked for SettingsChanged", ""),
    (Table(|it| forge_pause(it, "platform", false)), "a platform asked for SettingsChanged, but only the dealer", ""),
    (Table(|it| forge_pause(it, "dealer", true)), "but also changes another setting", ""),
    (Table(|it| forge_pause(it, "dealer", false)), "dealt it unasked, but the tournament is paused", ""),
    (Actor("CardKeySet", "player:p1"), "", ""),
    (Actor("CardKeySet", "player:p2"), "only the player p1 or a platform can", ""),
    (Actor("CutPledged", "player:p1"), "", ""),
    (Actor("CutPledged", "player:p2"), "only the player p1 or a platform can", ""),
    (Actor("CutPledged", "dealer"), "the dealer asked for CutPledged", ""),
    (Actor("SeatTaken", "player:p1"), "asked for SeatTaken, but only a platform can", ""),
    (Actor("ChipsAdded", "player:p4"), "asked for ChipsAdded, but only a platform can", ""),
    (Actor("SeatLeft", "dealer"), "the dealer asked for SeatLeft", ""),
    (Actor("SeatLeft", "player:p4"), "the record of its transfer names another request", ""),
    (Actor("LeavesAfterHand", "dealer"), "the dealer asked for LeavesAfterHand", ""),
    (Actor("RakeCollected", "dealer"), "the dealer asked for RakeCollected", ""),
    (Actor("FoundAbsent", "platform"), "a platform asked for FoundAbsent", ""),
    (Actor("Deposit", "player:p1"), "the player p1 asked for this transfer", ""),
    (Wallet(|it| it.transfer.kind.table().map(|_| it.transfer.reference = Some("x".into()))), "has a reference", ""),
    (
        Table(|it| {
            let TableEvent::CardKeySet { seat, .. } = it.event else { return None };
            (it.event, it.origin.actor) = (TableEvent::FoundAbsent { seat, hand: 1 }, "dealer".into());
            let player = it.state.seats[seat].as_mut()?;
            (player.card_key, player.sitting_out, player.absent_in) = (None, true, 1);
            player.sat_out_at = Some(it.origin.at);
            Some(())
        }),
        "it sits seat 1 out for missed turns in hand 1, but that was not due",
        "",
    ),
    (Settings(|it| it.sit_out_limit_ms *= 2), "freed after 600 s, but sit_out_limit is 1200 s", ""),
    (Settings(|it| it.deal_after_ms = Some(4_000)), "dealt it after 3 s, but deal_after is 4 s", ""),
    (Settings(|it| it.min_buy_in = chips(1_001)), "the stack is 1000, but the minimum buy-in is 1001", ""),
    (Settings(|it| it.max_buy_in = Some(chips(1_100))), "at least 1200, but the maximum buy-in is 1100", ""),
    (Settings(|it| it.max_buy_in = Some(chips(1_200))), "but the maximum buy-in is 1200", ""),
];

impl Tampering {
    fn apply(&self, Original { stream, record }: &Original, before: &mut Micros) -> Option<Vec<u8>> {
        let set_actor = |name: &str, origin: &mut Origin| match self {
            Actor(event, actor) => (*event == name).then(|| origin.actor = (*actor).into()),
            _ => None,
        };
        match stream {
            Stream::Hand(_) => {
                let mut decoded = HandRecord::decode(&record.bytes).ok()?;
                let before = std::mem::replace(before, decoded.origin.at);
                if let Hand(tamper) = self {
                    tamper(&mut decoded, before)
                } else {
                    set_actor(decoded.events[0].name(), &mut decoded.origin)
                }?;
                Some(decoded.encode())
            }
            Stream::Table(_) => {
                let mut decoded = TableRecord::decode(&record.bytes).ok()?;
                match self {
                    Table(tamper) => tamper(&mut decoded)?,
                    Settings(tamper) => tamper(&mut decoded.state.settings),
                    _ => set_actor(decoded.event.name(), &mut decoded.origin)?,
                }
                Some(decoded.encode())
            }
            Stream::Wallet(_) => {
                let mut decoded = WalletRecord::decode(&record.bytes).ok()?;
                match self {
                    Wallet(tamper) => tamper(&mut decoded)?,
                    _ => set_actor(&format!("{:?}", decoded.transfer.kind), &mut decoded.origin)?,
                }
                Some(decoded.encode())
            }
        }
    }

    /// Rewrites the history with this change. Returns the stream that was changed.
    fn forge(&self, forgery: &Forgery) -> Stream {
        let mut changed = None;
        let mut before = Micros(0);
        forgery.rewrite(|original| {
            let bytes =
                self.apply(original, &mut before).filter(|_| changed.is_none() || matches!(self, Settings(_)))?;
            changed = Some(original.stream.clone());
            Some(bytes)
        });
        changed.expect("the history has such a record")
    }
}

impl Forgery {
    /// Compares the first finding or warning and the verifiers' verdict with the expected ones, and describes any
    /// difference.
    pub(super) async fn describe_mismatch(&self, stream: &Stream, finding: &str, verdict: &str) -> Option<String> {
        let verified = self.verify(stream);
        let verified = verified.map_or_default(|(word, warnings)| [vec![word], warnings].concat().join(" "));
        let report = self.reconcile().await;
        let warning = report.warnings.first().map(|warning| format!("{} (a warning)", warning.text));
        let found = report.records.findings.first().map(ToString::to_string).or(warning).unwrap_or_default();
        assert_eq!(found.ends_with(WARNING), finding == WARNING, "expected {finding:?}, got {found:?}");
        (!found.contains(finding) || found.is_empty() != finding.is_empty() || verified != verdict)
            .then(|| format!("expected {finding:?} and {verdict:?}, got {found:?} and {verified:?}"))
    }
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn forged_record_metadata_is_detected() {
    let forgery = Forgery::new().await;

    let mut mismatches = Vec::new();
    for (tampering, finding, verdict) in CASES {
        mismatches.extend(forgery.describe_mismatch(&tampering.forge(&forgery), finding, verdict).await);
    }

    assert!(mismatches.is_empty(), "{}", mismatches.join("\n"));
}

/// Version 0.1.0 wrote such a record if the player returned while the time-out was waiting for the table's lock.
#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn early_time_out_of_absent_player_is_only_a_warning() {
    let forgery = Forgery::new().await;
    // Both forgeries remove the mark `away` from a time-out, which then looks too early.
    let after_missed_turns = Hand(|record, _| match &mut record.events[..] {
        [Event::TimedOut { away, .. }, ..] => std::mem::take(away).then_some(()),
        _ => None,
    });
    let while_leaving = Hand(|record, _| match &mut record.events[..] {
        [Event::TimedOut { away, .. }, Event::Folded { .. }, ..] => std::mem::take(away).then_some(()),
        _ => None,
    });

    for tampering in [after_missed_turns, while_leaving] {
        let (verdict, warnings) = forgery.verify(&tampering.forge(&forgery)).expect("a hand");
        assert_eq!((verdict, warnings.last()), ("PROVED", Some(&"early time-out")));
        let report = forgery.reconcile().await;
        assert_eq!((report.records.findings, report.coverage.warnings), (vec![], 1));
        assert!(report.warnings[0].text.contains("The player was away in this hand"), "{:?}", report.warnings);
    }
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn audit_warns_about_cumulative_backward_clock_drift() {
    let forgery = Forgery::new().await;
    let first_hand = &forgery.originals.iter().find(|it| matches!(it.stream, Stream::Hand(_))).expect("a hand").stream;

    // Records 2 to 4 each go back by another 0.6 s. Only the sum exceeds the tolerance of one second.
    forgery.rewrite(|Original { stream, record }| {
        let mut decoded = HandRecord::decode(&record.bytes).ok().filter(|_| stream == first_hand)?;
        decoded.origin.at.0 -= match record.seq.0 {
            1 => 0,
            2 => 600_000,
            3 => 1_200_000,
            4 => 1_800_000,
            _ => return None,
        };
        Some(decoded.encode())
    });

    assert_eq!(forgery.verify(first_hand), Some(("PROVED", vec!["time runs backwards"])));
    let warnings = forgery.reconcile().await.warnings;
    assert_matches!(&warnings[..], [one] if one.text.contains("record 3: its time is 1.200 s"), "{warnings:?}");
}

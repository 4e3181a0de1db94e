//! Table-driven tests of the steps under "A cutting program" in `docs/audit/cut-format.md`.

use razz_dealer::internal::cutter::{Cutter, CutterCall, Effects, StopReason};
use razz_dealer::internal::engine::{Cut, PlayerId};
use razz_dealer::internal::fairness::pledge_of;
use razz_dealer::internal::ledger::TableId;
use razz_dealer::pb;

/// A sequence of messages, each given as the keywords for [`table_update`] and its expected effects.
type Steps = &'static [(&'static str, &'static str)];

/// The opening steps of most cases, which cut hand 1. Message `n` gets cut `n` as its random bytes, so the first
/// message pledges cut 1 and the second pledges cut 2.
const FIRST_CUT: Steps = &[("", "pledge"), ("hand=1 awaits=1", "1 cut; send 1; Cutting(1)")];

/// Each case has a name, the opening steps, and the steps that it tests.
#[rustfmt::skip]
const CASES: &[(&str, Steps, Steps)] = &[
    ("each cut brings the next pledge", FIRST_CUT, &[
        ("hand=1 awaits=1", ""), ("hand=1 held=2", ""), ("hand=2 awaits=2", "2 cut; send 2; Cutting(2)"),
    ]),
    ("it waits for cut_time and a seat", &[], &[
        ("off", "NoCutTime"), ("off", ""), ("unseated", "NoSeat"), ("", "pledge"), ("", ""),
        ("held=4", "Ready(1)"), ("held=4", ""),
    ]),
    ("each stay gets a pledge", &[], &[("", "pledge"), ("unseated", "NoSeat"), ("", "pledge"), ("left", "pledge")]),
    ("a closed table gets none", &[], &[("hand=1 closed", "1 noted; NotAwaited(1); TableClosed")]),
    ("a cut is held back", FIRST_CUT, &[("hand=1", "pledge; PledgeMissing(1)"), ("hand=1", "")]),
    ("the pledge is left out", FIRST_CUT, &[("hand=2", "2 noted; pledge; NotAwaited(2)"), ("hand=2", "")]),
    ("a used cut is asked for", FIRST_CUT, &[("hand=2 awaits=1", "2 noted; UnknownCut(2)"), ("hand=2", "pledge")]),
    ("another seat has the pledge", FIRST_CUT, &[("hand=2 awaits=2 seat=4", "2 noted; pledge; NotAwaited(2)")]),
    ("a second opening", FIRST_CUT, &[
        ("hand=1 awaits=1 opening=7", "1 other; SecondOpening(1)"), ("hand=1 awaits=1 opening=7", ""),
        ("hand=1 awaits=2 opening=8 held=2 out", "1 other; SecondOpening(1)"),
    ]),
    ("a second id", FIRST_CUT, &[("hand=1 awaits=2 id=7 held=2", "1 noted; Replaced(1)")]),
    ("another seat afterwards", FIRST_CUT, &[("hand=1 seat=4 held=2", "1 noted; Replaced(1)")]),
    ("no pledge for a number that was cut", FIRST_CUT, &[("left", "")]),
    ("two devices do not fight", &[], &[
        ("held=99", "pledge; OtherPledge(1)"), ("held=98", ""), ("hand=1 awaits=98", "1 noted; pledge; UnknownCut(1)"),
    ]),
    ("a restart forgets the cuts, and not the receipts", FIRST_CUT, &[
        ("restart hand=1 awaits=1", "pledge"), ("hand=1 awaits=3 opening=7", "1 other; SecondOpening(1)"),
        ("hand=2 awaits=2", "2 noted; pledge; UnknownCut(2)"),
    ]),
    ("numbers jump", FIRST_CUT, &[
        ("hand=3 out next=6 unseated", "2 unseen; 4 unseen; 5 unseen; 5 omits 3-3; NotShown(2, 2); NotShown(4, 5); \
          NotDealtIn(3); NoSeat"),
        ("next=9 held=2", "5 omits 6-8"),
    ]),
    ("she sits out", FIRST_CUT, &[
        ("hand=1 away held=2", ""), ("hand=2 out away held=2", "1 omits 2-2; NotDealtIn(2)"),
        ("next=20001 held=2", "1 omits 3-20000; NotCounted(3, 20000)"),
        ("next=20002 held=2", "20001 unseen; NotShown(20001, 20001)"),
    ]),
    ("she sits out only after the jump", FIRST_CUT, &[("next=3 away held=2", "2 unseen; NotShown(2, 2)")]),
    ("she sits out in a tournament", FIRST_CUT, &[
        ("hand=1 away level held=2", ""), ("next=3 away held=2", "2 unseen; NotShown(2, 2)"),
    ]),
    ("she is dealt in although she sits out", FIRST_CUT, &[
        ("hand=1 away held=2", ""),
        ("hand=3 awaits=2 away", "3 cut; 3 omits 2-2; send 2; Cutting(3); NotCounted(2, 2)"),
    ]),
    ("she sits out from the start", &[], &[("away off", "NoCutTime"), ("next=4 off", "1 omits 1-3; NotCounted(1, 3)")]),
    ("hands before her first seat", &[], &[
        ("next=3 unseated", "NoSeat"), ("next=5 unseated", ""), ("next=6", "pledge"),
        ("hand=6 awaits=3", "6 cut; 6 omits 3-5; send 3; Cutting(6)"),
    ]),
    ("numbers go back", FIRST_CUT, &[("next=-5 held=2", ""), ("next=3 held=2", "2 unseen; NotShown(2, 2)")]),
    ("an id that does not fit", FIRST_CUT, &[("hand=2 awaits=2 upper held=2", "2 unseen; NotShown(2, 2)")]),
    ("an opening that does not fit", FIRST_CUT, &[("hand=2 awaits=2 short held=2", "2 unseen; NotShown(2, 2)")]),
    ("a seat that does not fit", FIRST_CUT, &[("hand=2 seat=9 held=2", "2 unseen; NotShown(2, 2)")]),
    ("a number that does not fit", FIRST_CUT, &[("hand=0 awaits=2 held=2", "")]),
    ("eight cuts are kept", &[("left", "pledge"); 9], &[("held=1", "OtherPledge(1)"), ("held=2", "Ready(1)")]),
];

fn cutter() -> Cutter {
    Cutter::new(TableId([1; 16]), PlayerId::new("ann").expect("an id"))
}

/// Builds a table update from keywords. By default, Ann has seat 3 at an open table that has a `cut_time` and has dealt
/// no hand yet. `held` sets her pledge at the table, and `awaits` sets the pledge of seat 3 in the hand.
fn table_update(words: &str) -> pb::WatchTableResponse {
    let has = |name: &str| words.split(' ').any(|word| word == name);
    let value = |name: &str| words.split(' ').find_map(|word| word.strip_prefix(name)?.parse::<i32>().ok());
    let byte = |value: i32| u8::try_from(value).expect("a byte");
    let pledge = |cut: i32| pledge_of(&Cut([byte(cut); 32])).bytes().to_vec();
    let ann_unless = |is_bob: bool| if is_bob { "bob" } else { "ann" }.to_owned();

    let hand = value("hand=").map(|hand_number| {
        let id = format!("0198c0de-0000-7000-8000-{:012}", value("id=").unwrap_or(hand_number));
        let seat = value("seat=").unwrap_or(3);
        let player_id = ann_unless(has("out"));
        let cut = value("awaits=").map(|cut| pb::HandCut {
            opening: vec![byte(value("opening=").unwrap_or(hand_number)); if has("short") { 31 } else { 32 }],
            deadline: None,
            awaited: vec![pb::AwaitedCut { seat: 3, pledge: pledge(cut) }],
        });
        let hand_id = if has("upper") { id.to_uppercase() } else { id };
        let players = vec![pb::HandPlayer { seat, player_id, ..Default::default() }];
        pb::Hand { hand_id, hand_number, players, cut, ..Default::default() }
    });

    let player_id = ann_unless(has("unseated"));
    let cut_pledge = value("held=").map_or_default(pledge);
    let table = pb::Table {
        status: if has("closed") { pb::TableStatus::Closed } else { pb::TableStatus::Open }.into(),
        settings: Some(pb::TableSettings { cut_time: super::CUT_TIME.filter(|_| !has("off")), ..Default::default() }),
        players: vec![pb::TablePlayer {
            seat: 3,
            player_id,
            cut_pledge,
            sitting_out: has("away"),
            ..Default::default()
        }],
        level: has("level").then(pb::CurrentLevel::default),
        next_hand_number: value("next=").unwrap_or(value("hand=").unwrap_or(0) + 1),
        hand,
        ..Default::default()
    };

    let player_id = ann_unless(!has("left"));
    let events = vec![pb::GameEvent { r#type: pb::GameEventType::SeatLeft.into(), player_id, ..Default::default() }];
    pb::WatchTableResponse { table: Some(table), events, ..Default::default() }
}

fn describe_effects(effects: &Effects) -> String {
    let lines = effects.lines.lines().map(|line| {
        let receipt: serde_json::Value = serde_json::from_str(line).expect("JSON");
        if let Some(first) = receipt.get("not_counted_from") {
            return format!("{} omits {first}-{}", receipt["hand_number"], receipt["not_counted_to"]);
        }
        let kinds = [("opening", "cut"), ("other_opening", "other"), ("hand_id", "noted"), ("seat", "unseen")];
        let (_, kind) = kinds.into_iter().find(|(field, _)| receipt.get(*field).is_some()).expect("a receipt");
        format!("{} {kind}", receipt["hand_number"])
    });

    let call = effects.call.as_ref().map(|call| match call {
        CutterCall::Pledge(_) => "pledge".to_owned(),
        CutterCall::Cut { cut, .. } => format!("send {}", cut.0[0]),
    });
    let notices = effects.notices.iter().map(|notice| format!("{notice:?}"));
    lines.chain(call).chain(notices).chain(effects.end.map(|end| format!("{end:?}"))).collect::<Vec<_>>().join("; ")
}

#[test]
fn cutter_produces_expected_effects_for_each_update() {
    for (name, start, steps) in CASES {
        let mut program = cutter();
        let mut file = String::new();

        for (number, (words, expected)) in (1..).zip(start.iter().chain(*steps)) {
            if words.starts_with("restart") {
                program = cutter();
                program.load_receipts(&file).expect("its own receipts");
            }
            let effects = program.handle_message(&table_update(words), Cut([number; 32]));
            assert_eq!(describe_effects(&effects), *expected, "{name}: message {number}");
            file += &effects.lines;
        }

        cutter().load_receipts(&file).expect(name);
    }
}

#[test]
fn cutter_writes_at_most_10_000_receipts_per_update() {
    for (words, end) in [("next=10001", None), ("next=2147483647", Some(StopReason::TooManyNotShown))] {
        let mut program = cutter();
        program.handle_message(&table_update(""), Cut([1; 32]));

        let effects = program.handle_message(&table_update(words), Cut([2; 32]));

        assert_eq!((effects.lines.lines().count(), effects.end), (10_000, end));
    }
}

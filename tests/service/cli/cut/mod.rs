//! Tests of `razz-dealer cut`, `evidence --receipts`, and bots that cut the deck (R46).

mod not_counted;
mod room;
mod state_machine;

use std::fs;
use std::io::Write;
use std::os::fd::OwnedFd;
use std::os::unix::net::UnixStream;

use razz_dealer::internal::cli::watch::draw::{Scene, draw};
use razz_dealer::internal::client::{Client, follow, view_of};
use razz_dealer::pb;
use room::Room;
use support::command::Process;
use support::relay::Relay;
use support::requests::{TABLE, UNKNOWN_ID, close_after_hand, update};
use support::test_server::TestServer;
use support::wait::{TIMEOUT, WithTimeout, eventually};

use crate::api::cuts;

const CUT_TIME: Option<prost_types::Duration> = Some(prost_types::Duration { seconds: 10, nanos: 0 });
const CUT: &str = "cut TABLE --receipts receipts as player-1";
const EVIDENCE: &str = "evidence --receipts receipts --out hands as player-1";
const VERIFY: &str = "verify hands --verifier-key db.tlog-key.pub --receipts receipts";

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn cuts_remain_verifiable_after_dealer_and_cutter_crashes() {
    let mut room = Room::open().await;
    room.create_table(None).await;
    let cut = room.start(CUT);

    // The cutter waits until the table has a `cut_time`, and its player a seat.
    room.wait_for_output("has no cut_time").await;
    let settings = pb::TableSettings { cut_time: CUT_TIME, ..Default::default() };
    room.client.tables.update_table(update(settings, &["cut_time"])).await.expect("updated");
    room.wait_for_output("You have no seat").await;
    room.seat_two().await;
    room.play_hand().await;
    room.wait_for_output("Hand 1: receipt saved").await;
    assert!(!room.read("output").contains("warning"), "{}", room.read("output"));

    // The dealer crashes between hands 1 and 2.
    let mut room = room.restart("db").await;
    room.wait_for_output("Connected again").await;
    room.deal().await;
    room.wait_for_cards().await;
    room.assert_exit(EVIDENCE, 3, &["no evidence for hand 2 of", "again later"]);
    room.finish_hand().await;
    room.assert_exit(EVIDENCE, 0, &["1 written, 1 already there, 0 missing"]);
    room.assert_exit(VERIFY, 0, &["2 of 2 hands count as full"]);

    // The cutter crashes while it writes a line.
    drop(cut);
    fs::write(room.path("receipts"), room.read("receipts") + "{\"table_id").expect("a torn line");
    let cut = room.start(CUT);
    room.wait_for_output("the pledge for hand 3 is from an earlier run").await;
    room.wait_for_output("Ready to cut hand 3").await;
    room.play_hand().await;

    room.client.tables.close_table(close_after_hand()).await.expect("closed");
    assert_eq!(cut.finish(TIMEOUT).code, Some(0));
    room.wait_for_output("razz-dealer evidence --receipts 'receipts' --out hands --connect").await;

    // Add two receipts for which there is no evidence. The one for the other table is processed first.
    let own = r#""player_id":"player-1","seat":1"#;
    let unknown = format!(r#"{{"table_id":"{}","hand_number":7,"hand_id":"{UNKNOWN_ID}",{own}}}"#, uuid::Uuid::nil());
    let not_shown = format!(r#"{{"table_id":"{TABLE}","hand_number":8,{own}}}"#);
    fs::write(room.path("receipts"), [room.read("receipts"), unknown, not_shown].join("\n")).expect("more lines");
    // The torn line counts as a third missing hand.
    room.assert_exit(EVIDENCE, 1, &["1 written, 2 already there, 3 missing", "hand 7 of", "hand 8 of", "torn"]);
    room.assert_exit(VERIFY, 0, &["3 of 6 hands count as full", "3 without evidence"]);
}

#[tokio::test]
async fn cutter_survives_blocked_stdout_and_database_restore() {
    let mut room = Room::open().await;
    room.create_table(CUT_TIME).await;
    room.seat_two().await;
    room.assert_exit("backup --database sqlite:db --out old", 0, &[]);
    for key in ["key", "tlog-key"] {
        fs::copy(room.path(&format!("db.{key}")), room.path(&format!("old.{key}"))).expect(key);
    }
    room.assert_exit("recover --database sqlite:old --moved", 0, &[]);

    // The cutter's output is a full socket that nobody reads.
    let (mut full, _reader) = UnixStream::pair().expect("sockets");
    full.set_nonblocking(true).expect("a socket");
    while full.write(&[0; 64]).is_ok() {}
    full.set_nonblocking(false).expect("a socket");
    let mut command = room.command(CUT);
    command.stdout(OwnedFd::from(full));
    let cut = Process::spawn(command);
    room.play_hand().await;

    // The restore invalidates the resume token. Hand 1 is dealt again, and must not be cut a second time.
    let mut room = room.restart("old").await;
    room.client.dealer.deal(support::requests::deal(1)).await.expect("a deal");
    room.finish_hand().await;
    room.play_hand().await;

    cut.signal("INT");
    assert_eq!(cut.finish(TIMEOUT).code, Some(0));
    let was_cut: Vec<bool> = room.read("receipts").lines().map(|line| line.contains("pledge")).collect();
    assert_eq!(was_cut, [true, false, true]);
}

#[tokio::test(flavor = "multi_thread")]
async fn cutter_saves_a_receipt_before_cutting() {
    let mut room = Room::open().await;
    room.create_table(CUT_TIME).await;
    room.seat_two().await;
    let relay = Relay::start(room.serve.addr().to_string()).await;
    let _cut = room.start(&format!("cut TABLE --receipts receipts --token-file player-1 --connect {}", relay.addr));
    room.wait_for_output("Ready to cut hand 1").await;

    // Match the encoding of a `CutRequest`, in which the player ID is followed by field 3 with 32 bytes.
    relay.stop_at(b"player-1\x1a\x20");
    room.deal().await;
    eventually("the cut", async || relay.has_stopped()).await;
    assert!(room.read("receipts").contains("pledge"));

    // The cut is sent again after a reconnect, and counts.
    relay.cut();
    relay.restore();
    room.finish_hand().await;
    room.assert_exit(EVIDENCE, 0, &[]);
    room.assert_exit(VERIFY, 0, &["1 of 1 hands count as full"]);
}

#[tokio::test(flavor = "multi_thread")]
async fn cutter_exits_without_cutting_if_its_receipts_file_is_deleted() {
    let mut room = Room::open().await;
    room.create_table(CUT_TIME).await;
    room.seat_two().await;
    let cut = room.start(CUT);
    room.play_hand().await;

    fs::remove_file(room.path("receipts")).expect("the file");
    room.deal().await;

    assert_eq!(cut.finish(TIMEOUT).code, Some(2));
    let table = room.wait_for_table("the table", |_| true).await;
    assert!(table.players[0].cut_pledge.is_empty(), "a cut would have brought a pledge");
}

#[tokio::test]
async fn terminal_shows_whose_cut_is_awaited() {
    const COLUMNS: usize = 80;
    const ROWS: usize = 24;
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, true).await;
    server.update_table(cuts::cut_time(10_000), &["cut_time", "time_to_act", "seat_count"]).await;
    server.client.fairness.pledge_cut(cuts::pledge(1, 1)).await.expect("pledged");
    let waiting = server.deal().await;
    let table = server.table().await;

    let lines = draw(&Scene { table: &table, age: std::time::Duration::ZERO, events: &[], trouble: "" }, COLUMNS, ROWS);

    assert_eq!(view_of(&waiting).expect("a hand without cards").legal.seat, None);
    assert_eq!(lines.last().expect("lines").render(COLUMNS, false), "Waiting for player-1 to cut the deck.");
    server.stop().await;
}

#[tokio::test]
async fn cut_commands_reject_invalid_files_and_options() {
    let room = Room::open().await;

    let files: [(&[u8], &str); 3] =
        [(b"\nmy notes", "line 2 is not a receipt"), (b"{}", "table_id"), (b"\xff\xfe{", "UTF-8")];
    for (bytes, why) in files {
        fs::write(room.path("receipts"), bytes).expect("a file");
        room.assert_exit(CUT, 2, &[why]);
        assert_eq!(fs::read(room.path("receipts")).expect("the file"), bytes);
    }

    for (line, why) in [
        ("cut TABLE --receipts . as player-1", "regular file"),
        ("cut TABLE --receipts no/folder as player-1", "receipts no/folder"),
        ("cut TABLE --receipts new as lobby", "--player"),
        ("cut TABLE --receipts new --player bob as player-1", "another player"),
        ("cut TABLE --receipts new as player-1", "TABLE_NOT_FOUND"),
        ("evidence --out hands as player-1", "HAND_ID"),
        ("evidence TABLE --receipts new --out hands as player-1", "cannot be used with"),
        ("evidence --receipts lobby --out hands as player-1", "not a receipt"),
        ("evidence --receipts new --out - as player-1", "folder"),
        ("evidence --receipts new --out new as player-1", "folder new"),
        ("bots --cut-time 11 as lobby", "0.1 to 10"),
        ("bots TABLE --cut-time 1 as lobby", "cannot be used with"),
    ] {
        room.assert_exit(line, 2, &[why]);
    }
}

/// Waits for a hand whose deck is cut by exactly the given seats.
async fn wait_for_cut_by(client: &Client, table_id: &str, seats: &str) {
    let mut updates = follow(client, table_id, "");
    let text = format!("The deck is cut by {seats}");
    let is_expected_cut = |event: &pb::GameEvent| event.text.trim_end_matches('.') == text;
    while !updates.recv().await.expect("a stream").expect("an update").events.iter().any(is_expected_cut) {}
}

#[tokio::test]
async fn bots_cut_the_deck_when_cut_time_is_set() {
    let mut room = Room::open().await;
    let bots = room.start("bots --players 2 --pace 0 --cut-time 10 as lobby");
    room.wait_for_output("bots play").await;

    let listed = room.client.tables.list_tables(pb::ListTablesRequest::default()).await.expect("tables").into_inner();
    for _ in 0..2 {
        wait_for_cut_by(&room.client, &listed.tables[0].table_id, "seats 1, 2").with_timeout("a cut hand").await;
    }

    bots.signal("INT");
    assert_eq!(bots.finish(TIMEOUT).code, Some(0));
}

//! Tests `ExportHands` and `razz-dealer export`. Every hand is exported exactly once, regardless of when it ends, and
//! with only what the viewer may see.

mod damaged;
mod escaping;
mod interrupted;
pub mod long_hands;
#[cfg(unix)]
mod modes;
mod names;
#[cfg(target_os = "linux")]
mod syncs;
mod trackers;
mod voided;

use std::assert_matches;
use std::path::{Path, PathBuf};

use razz_dealer::internal::client::Client;
use razz_dealer::internal::dealer::{DealerError, Decks, Export, TableRequest};
use razz_dealer::internal::engine::{Action, Currencies, Viewer};
use razz_dealer::internal::history::csv;
use razz_dealer::internal::keyfile::load_or_create;
use razz_dealer::internal::lab::embedded::Embedded;
use razz_dealer::internal::lab::players::Bots;
use razz_dealer::internal::store::{HandEnd, HandQuery};
use razz_dealer::internal::world::World;
use razz_dealer::pb::{self, ExportFormat};
use support::command::run;
use support::on_both_stores;
use support::six_max::{NO_DELAY, SixMaxTable, decode_view};
use support::test_dealer::{TestDb, TestDealer, act, player, settings, viewer};
use support::wait::WithTimeout;

/// Returns the path of the key file that a service on this database uses.
fn key_file(db: &TestDb) -> PathBuf {
    match db {
        TestDb::Sqlite(_) => format!("{}.key", db.url()).into(),
        TestDb::Postgres(fleet) => fleet.key_file().into(),
    }
}

/// Starts a test dealer that uses the database's key file, so that `razz-dealer` can decrypt its decks.
pub async fn dealer_with_key_file(db: &TestDb) -> TestDealer {
    TestDealer::open(db, load_or_create(&key_file(db), &World::system()).expect("a key")).await
}

/// Runs `razz-dealer export` on a database, and returns its output.
fn export_text(db: &TestDb, format: &str, more: &[&str]) -> String {
    let ended = run(&[&["export", "--database", &db.url(), "--format", format, "--out", "-"], more].concat());
    assert_eq!(ended.code, Some(0), "{}", ended.err);
    ended.out
}

/// Runs an export, and returns all of its parts and the error that ended it, if any.
async fn export_parts(
    client: &mut Client,
    request: pb::ExportHandsRequest,
) -> (Vec<pb::ExportHandsResponse>, Option<tonic::Status>) {
    let mut stream = client.histories.export_hands(request).await.expect("an export").into_inner();
    let mut parts = Vec::new();
    loop {
        match stream.message().with_timeout("a message").await {
            Ok(Some(part)) => parts.push(part),
            ended => return (parts, ended.err()),
        }
    }
}

/// Returns the sorted file names in a folder, including hidden ones.
fn file_names(folder: &Path) -> Vec<String> {
    let entries = std::fs::read_dir(folder).expect("the folder");
    let mut names: Vec<String> =
        entries.map(|entry| entry.expect("listed").file_name().display().to_string()).collect();
    names.sort();
    names
}

/// Reads an export to its end, and returns the numbers of its hands.
async fn exported_numbers(dealer: &TestDealer, export: &mut Export) -> Vec<u64> {
    let mut numbers = Vec::new();
    while let Some(hands) = dealer.dealer.export_batch(export).await.expect("a page") {
        numbers.extend(hands.into_iter().map(|(_, hand)| hand.expect("a hand").history.played.number()));
    }
    numbers
}

async fn each_hand_is_exported_exactly_once(db: &TestDb) {
    const FINISHED: u64 = 25;
    const OPEN_HAND: u64 = FINISHED + 1;
    let mut dealer = TestDealer::with_table(db, settings(), 3).await;
    for _ in 0..FINISHED {
        dealer.play_hand().await;
    }
    let open = dealer.deal().await;

    let all: Vec<u64> = (1..=FINISHED).collect();
    let mut export = dealer.dealer.begin_export(HandQuery::default(), Viewer::Public, HandEnd::default());
    assert_eq!(exported_numbers(&dealer, &mut export).await, all);

    // A resumed export contains the open hand once it has ended, and does not repeat the others.
    let mut next = dealer.dealer.begin_export(HandQuery::default(), Viewer::Public, export.place());
    assert_eq!(exported_numbers(&dealer, &mut next).await, [0_u64; 0]);

    dealer.play_out(open).await;
    dealer.play(TableRequest::Settle { hand: OPEN_HAND }).await.expect("a settlement");
    let mut next = dealer.dealer.begin_export(HandQuery::default(), Viewer::Public, next.place());
    assert_eq!(exported_numbers(&dealer, &mut next).await, [OPEN_HAND]);

    // Player 1 was in every hand, and player 4 in none.
    for (player, hands) in [(player(1), all.len() + 1), (player(4), 0)] {
        let query = HandQuery { player: Some(player), ..HandQuery::default() };
        let mut whole = dealer.dealer.begin_export(query, Viewer::Public, HandEnd::default());
        assert_eq!(exported_numbers(&dealer, &mut whole).await.len(), hands);
    }

    dealer.close().await;
}

/// A resume token identifies the last exported hand. After a failover, a different hand may have the same number.
async fn export_from_unknown_position_is_rejected(db: &TestDb) {
    let mut dealer = TestDealer::with_table(db, settings(), 2).await;
    dealer.play_hand().await;
    let mut export = dealer.dealer.begin_export(HandQuery::default(), Viewer::Public, HandEnd::default());
    assert_eq!(exported_numbers(&dealer, &mut export).await, [1]);

    let place = export.place();
    let mut other_hand = place;
    other_hand.hand.0[15] ^= 1;
    let beyond_the_end = HandEnd { number: place.number + 1, ..place };
    for wrong in [other_hand, beyond_the_end] {
        let mut export = dealer.dealer.begin_export(HandQuery::default(), Viewer::Public, wrong);
        let refused = dealer.dealer.export_batch(&mut export).await.map(drop).expect_err("no such end");
        assert_matches!(refused, DealerError::PlaceUnknown, "{refused}");
    }

    dealer.close().await;
}

on_both_stores!(each_hand_is_exported_exactly_once, export_from_unknown_position_is_rejected);

/// Some hands are never finished. They must not block the export of later hands.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn abandoned_hands_do_not_block_export() {
    // Each read of the clock advances it by a second, so that these hands age quickly.
    let world = World::scripted(1_750_000_000_000_000, 1_000_000, 1);
    let service = Embedded::start(world, Decks::OsEntropy).await.expect("a service");
    let mut client = Client::connect(service.addr()).await.expect("a client");
    let mut bots = Bots::new(5);
    let mut resume_token = String::new();

    // Each table deals one hand, but only the first and the last table finish theirs.
    let last_table = 70;
    for number in 1..=last_table {
        let mut table = SixMaxTable::new(number, 100, NO_DELAY);
        for request in table.setup_requests() {
            request.send(&mut client).await.expect("seated");
        }

        let mut hand = table.deal(1).send(&mut client).await.expect("dealt").hand.expect("a hand");
        if number != 1 && number != last_table {
            continue;
        }
        while let Some((_, action)) = bots.choose(&decode_view(&hand)) {
            hand = table.act(&hand, action, "").send(&mut client).await.expect("a legal action").hand.expect("a hand");
        }

        // The export continues with exactly the hand that has just ended.
        let format = pb::ExportFormat::Csv.into();
        let export = pb::ExportHandsRequest { format, resume_token, ..pb::ExportHandsRequest::default() };
        let mut parts = client.histories.export_hands(export).await.expect("an export").into_inner();
        let part = parts.message().with_timeout("a message").await.expect("a part").expect("the hand that is over");
        assert!(part.hand_count == 1 && part.text.contains(&hand.hand_id), "{}", part.text);
        assert_eq!(parts.message().with_timeout("a message").await.expect("the end"), None);
        resume_token = part.resume_token;
    }

    service.shut_down().await.expect("stopped");
}

#[tokio::test(flavor = "multi_thread")]
async fn empty_csv_export_sends_header_once() {
    let db = TestDb::sqlite();
    let serve = db.serve();

    let ended = run(&["export", "--connect", &serve.addr().to_string(), "--format", "csv", "--out", "-"]);
    assert_eq!((ended.code, ended.out.as_str()), (Some(0), csv::HEADER), "{}", ended.err);

    let mut client = serve.client().await;
    let request = pb::ExportHandsRequest { format: ExportFormat::Csv.into(), ..pb::ExportHandsRequest::default() };
    let (sent, _) = export_parts(&mut client, request.clone()).await;
    assert_matches!(&sent[..], [part] if part.text == csv::HEADER && part.hand_count == 0, "{sent:?}");

    let resumed = pb::ExportHandsRequest { resume_token: sent[0].resume_token.clone(), ..request };
    let (again, status) = export_parts(&mut client, resumed).await;
    assert!(again.is_empty() && status.is_none(), "the header comes once: {again:?} {status:?}");
}

/// Exports all hands through the library.
async fn export_from_library(dealer: &TestDealer, format: ExportFormat, viewer: &Viewer) -> String {
    let mut export = dealer.dealer.begin_export(HandQuery::default(), viewer.clone(), HandEnd::default());
    let mut text = String::new();
    while let Some(hands) = dealer.dealer.export_batch(&mut export).await.expect("a page") {
        let hands = hands.into_iter().map(|(_, hand)| hand.expect("a hand"));
        text.extend(hands.filter_map(|hand| format.format_hand(viewer, &Currencies::default(), hand)));
    }
    text
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn export_command_writes_each_format() {
    const HANDS: usize = 6;
    const MIN_BYTES_PER_HAND: usize = 50;
    let db = TestDb::sqlite();
    let keys = key_file(&db);
    let mut dealer = dealer_with_key_file(&db).await;
    dealer.set_up_table(settings(), 3).await;
    for _ in 0..HANDS - 1 {
        dealer.play_hand().await;
    }

    // The decks are random. A hand without a showdown ensures that a player sees more than the public does.
    let mut hand = dealer.deal().await;
    for action in [Action::BringIn, Action::Fold, Action::Fold] {
        hand = dealer.play(act(&hand, hand.view.legal.seat.expect("a turn"), action)).await.expect("a legal action");
    }
    dealer.play(TableRequest::Settle { hand: hand.view.number }).await.expect("a settlement");

    // The library supplies the expected text of each format, for the public and for player 2.
    let formats = [ExportFormat::Phh, ExportFormat::Pokerstars, ExportFormat::JsonLines, ExportFormat::Csv];
    let mut expected = Vec::new();
    for (name, format) in ["phh", "pokerstars", "json", "csv"].into_iter().zip(formats) {
        let public = export_from_library(&dealer, format, &Viewer::Public).await;
        let own = export_from_library(&dealer, format, &viewer(2)).await;
        expected.push((name, public, own));
    }
    dealer.close().await;

    let url = db.url();
    let keys = keys.display().to_string();
    let export = |format: &str, out: &str, rest: &[&str]| {
        let args = ["export", "--database", &url, "--key-file", &keys, "--format", format, "--out", out];
        run(&[&args[..], rest].concat())
    };

    for (format, public, own) in expected {
        let ended = export(format, "-", &[]);
        // Histories from the library have no actors, so remove those before comparing.
        let actor = |kind: &str| format!(r#","actor":{{"type":"ACTOR_TYPE_{kind}"}}"#);
        let plain = ended.out.replace(&actor("CALLER"), "").replace(&actor("DEALER"), "");
        assert_eq!(plain != ended.out, format == "json", "{format}");
        assert_eq!((ended.code, plain.ends_with(&public)), (Some(0), true), "{}{}", ended.out, ended.err);

        // The player sees more in every format but CSV, which has no cards.
        let seen = export(format, "-", &["--as-player", "p2"]);
        assert!(seen.out.ends_with(&own), "{}{}", seen.out, seen.err);
        assert_eq!(own != public, format != "csv", "{format}");
        assert!(public.len() > HANDS * MIN_BYTES_PER_HAND, "{public}");
    }

    // A folder gets one file for each hand.
    let folder = tempfile::tempdir().expect("a folder");
    let out = folder.path().display().to_string();
    let ended = export("phh", &out, &["--player", "p1"]);
    assert_eq!((ended.code, ended.out), (Some(0), format!("{HANDS} hands in {out}\n")), "{}", ended.err);
    assert_eq!(std::fs::read_dir(folder.path()).expect("the folder").count(), HANDS);
    assert_eq!(export("phh", &out, &[]).code, Some(2), "no file is overwritten");

    // The room has no other currency to warn of.
    for options in [&[][..], &["--currency", "eur"], &["--all-currencies"]] {
        assert!(!export("csv", "-", options).err.contains("only the default currency"), "{options:?}");
    }

    // A period may be empty, but must be valid.
    let ended = export("csv", &folder.path().join("none.csv").display().to_string(), &["--until", "2020-01-01T00:00Z"]);
    assert!(ended.out.starts_with("0 hands in "), "{}{}", ended.out, ended.err);
    assert_eq!(export("phh", "-", &["--from", "soon"]).code, Some(2));
}

#[test]
fn failed_export_leaves_no_output_file() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("hands.txt");
    let out = path.to_str().expect("text");

    let failed = run(&["export", "--connect", "127.0.0.1:1", "--format", "pokerstars", "--out", out]);

    assert_eq!(failed.code, Some(3), "{}", failed.err);
    assert!(!path.exists());
}

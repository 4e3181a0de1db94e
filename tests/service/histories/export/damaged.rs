//! Checks that an unreadable hand is reported, and does not prevent the export of other hands.

use razz_dealer::internal::dealer::TableRequest;
use razz_dealer::internal::engine::{Action, Settings};
use razz_dealer::pb::{self, ExportFormat};
use support::command::run;
use support::errors::error_info_value;
use support::errors::reason;
use support::on_both_stores;
use support::requests::player;
use support::test_dealer::{TABLE, TestDb, TestDealer, act, settings};
use support::test_server::TestServer;

use super::{dealer_with_key_file, export_parts, file_names};

/// Plays seven hands, and returns their IDs. Then damages a record of hand 1, deletes all but the first record of hand
/// 3, and deletes all records of hand 5.
async fn play_and_damage_hands(db: &TestDb) -> Vec<String> {
    let mut dealer = dealer_with_key_file(db).await;
    dealer.set_up_table(settings(), 2).await;
    let mut ids = Vec::new();
    for _ in 0..7 {
        ids.push(dealer.play_hand().await.id.to_string());
    }
    dealer.close().await;

    let hand_filter = |number: u8| format!("hand = (SELECT hand FROM hands WHERE number = {number})");
    // SQLite can store a row that cannot even be decoded.
    let change = if matches!(db, TestDb::Sqlite(_)) { "hash = x'00'" } else { "bytes = hash" };
    let sql = format!(
        "UPDATE hand_records SET {change} WHERE seq = 2 AND {}; DELETE FROM hand_records WHERE seq > 1 AND {}; \
         DELETE FROM hand_records WHERE {}",
        hand_filter(1),
        hand_filter(3),
        hand_filter(5)
    );
    db.tamper(&sql).await;
    ids
}

async fn export_skips_and_reports_bad_hands(db: &TestDb) {
    let ids = play_and_damage_hands(db).await;
    let (damaged, truncated, deleted) = (&ids[0], &ids[2], &ids[4]);
    let bad = [damaged, truncated, deleted];
    let folder = tempfile::tempdir().expect("a folder");

    // Every export must write the four intact hands, name exactly the bad ones, and fail.
    let export = |source: [&str; 2], format: &str, name: &str| {
        let out = folder.path().join(name).display().to_string();
        let ended = run(&[&["export", "--format", format, "--out", &out], &source[..]].concat());
        assert_eq!((ended.code, ended.out), (Some(2), format!("4 hands in {out}\n")), "{}", ended.err);
        assert!(ids.iter().all(|id| ended.err.contains(id) == bad.contains(&id)), "{}", ended.err);
        std::fs::read_to_string(out).unwrap_or_default()
    };

    // Export from the database: first a file for each hand into the folder itself, then one file in each format.
    let url = db.url();
    export(["--database", &url], "phh", "");
    assert_eq!(file_names(folder.path()).len(), 4);
    let formats = ["phh", "pokerstars", "json", "csv"];
    let read = formats.map(|format| export(["--database", &url], format, format));
    let [.., csv] = &read;
    assert!(ids.iter().all(|id| csv.contains(id) != bad.contains(&id)), "{csv}");

    // The service exports the same text.
    let serve = db.serve();
    let address = serve.addr().to_string();
    assert_eq!(formats.map(|format| export(["--connect", &address], format, &format!("{format}-asked"))), read);
    std::fs::create_dir(folder.path().join("asked")).expect("a folder");
    export(["--connect", &address], "phh", "asked");
    for name in ids.iter().map(|id| format!("{id}.phh")) {
        let [direct, asked] = ["", "asked"].map(|inner| std::fs::read(folder.path().join(inner).join(&name)).ok());
        assert_eq!(direct, asked);
    }

    // A hand that has lost only its last records is still listed, as far as it is stored.
    let listed = run(&["hands", "--connect", &address]);
    assert_eq!(listed.code, Some(2), "{}", listed.err);
    for id in &ids {
        let is_unreadable = id == damaged || id == deleted;
        assert_eq!(listed.out.contains(id), !is_unreadable, "{id}: {}", listed.out);
        assert_eq!(listed.err.contains(id), is_unreadable, "{id}: {}", listed.err);
    }

    // In the API, the stream ends with an error that lists the bad hands.
    let mut client = serve.client().await;
    let request = |resume_token: &str| pb::ExportHandsRequest {
        format: ExportFormat::Csv.into(),
        resume_token: resume_token.to_owned(),
        ..pb::ExportHandsRequest::default()
    };
    let (sent, status) = export_parts(&mut client, request("")).await;
    let status = status.expect("an error, so that no client takes the export for complete");
    assert_eq!((status.code(), reason(&status)), (tonic::Code::DataLoss, "RECORD_DAMAGED".to_owned()));
    assert_eq!(error_info_value(&status, "hand_ids"), Some(bad.map(String::as_str).join(",")));

    // A client that disconnected before the error gets it on resuming. Resuming from the last part does not repeat the
    // error.
    let (_, status) = export_parts(&mut client, request(&sent[0].resume_token)).await;
    assert_eq!(error_info_value(&status.expect("the error"), "count").as_deref(), Some("3"));
    let (rest, status) = export_parts(&mut client, request(&sent.last().expect("a part").resume_token)).await;
    assert!(rest.is_empty() && status.is_none(), "{status:?}");
}

async fn list_commands_fail_and_identify_the_damaged_table(db: &TestDb) {
    TestDealer::with_table(db, settings(), 2).await.close().await;
    let table = TABLE.to_string();

    // The table's third record is first damaged, and then missing.
    for change in ["UPDATE table_records SET bytes = hash", "DELETE FROM table_records"] {
        db.tamper(&format!("{change} WHERE seq = 3")).await;
        let serve = db.serve();
        for command in [&["tables"][..], &["openings"], &["openings", "--table", &table]] {
            let ended = run(&[command, &["--connect", &serve.addr().to_string()]].concat());
            assert!(ended.code == Some(2) && ended.err.contains(&table), "{change}, {command:?}: {}", ended.err);
        }
        serve.terminate();
    }
}

async fn transfer_list_can_be_resumed_after_a_damaged_record(db: &TestDb) {
    let mut server = TestServer::with_store(db.store().await).await;
    for _ in 0..5 {
        server.deposit(1, 10).await;
    }
    server.stop().await;

    db.tamper("UPDATE wallet_records SET bytes = substr(bytes, 1, 5) WHERE seq = 3").await;
    let server = TestServer::with_store(db.store().await).await;

    for all_currencies in [false, true] {
        let page = async |page_token| {
            let request =
                pb::ListTransfersRequest { player_id: player(1), all_currencies, page_token, ..Default::default() };
            server.client.wallets.clone().list_transfers(request).await.map(tonic::Response::into_inner)
        };

        let before = page(String::new()).await.expect("a page");
        let error = page(before.next_page_token).await.expect_err("damage");
        assert!(reason(&error) == "RECORD_DAMAGED" && error.message().contains("transfer 3 of"), "{error:?}");
        let after = page(error_info_value(&error, "nextPageToken").expect("a token")).await.expect("a page");

        // The two pages hold all the other transfers, newest first.
        let listed: Vec<_> = before.transfers.iter().chain(&after.transfers).map(|transfer| transfer.seq).collect();
        assert_eq!(listed, [5, 4, 2, 1]);
    }

    server.stop().await;
}

on_both_stores!(
    transfer_list_can_be_resumed_after_a_damaged_record,
    export_skips_and_reports_bad_hands: slow,
    list_commands_fail_and_identify_the_damaged_table,
);

#[tokio::test(flavor = "multi_thread")]
async fn export_fails_if_an_old_hand_has_no_records() {
    let db = TestDb::sqlite();
    // The test server's clock is set to 2025.
    let mut server = TestServer::with_store(db.store().await).await;
    server.seat_three(pb::RulesPreset::Club, true).await;
    let hand = server.deal().await;
    let id = server.play_out(hand).await.hand_id;
    server.stop().await;
    db.tamper("DELETE FROM hand_records").await;

    let ended = run(&["export", "--database", &db.url(), "--format", "csv", "--out", "-"]);

    assert!(ended.code == Some(2) && ended.err.contains(&id), "{}", ended.err);
}

#[tokio::test(flavor = "multi_thread")]
async fn export_with_missing_key_leaves_no_file() {
    let db = TestDb::sqlite();
    // This dealer's key is in no file, so the command cannot find it.
    let dealer = TestDealer::with_table(&db, Settings { settle_after_ms: 0, ..settings() }, 2).await;

    // End the hand with a fold, because cards shown at a showdown can be exported without a key.
    let mut hand = dealer.deal().await;
    for action in [Action::BringIn, Action::Fold] {
        hand = dealer.play(act(&hand, hand.view.legal.seat.expect("a turn"), action)).await.expect("a legal action");
    }
    let id = hand.id.to_string();
    dealer.close().await;

    let folder = tempfile::tempdir().expect("a folder");
    let out = folder.path().join("x.csv").display().to_string();
    let ended = run(&["export", "--database", &db.url(), "--format", "csv", "--as-player", "p1", "--out", &out]);

    assert!(ended.code == Some(2) && ended.err.contains(&id), "{}", ended.err);
    assert_eq!(file_names(folder.path()), [""; 0]);
}

#[tokio::test(flavor = "multi_thread")]
async fn export_counts_the_hands_that_it_cannot_name() {
    let db = TestDb::sqlite();
    let dealer = TestDealer::with_table(&db, settings(), 2).await;
    for hand in 1..=81 {
        dealer.deal().await;
        dealer.play(TableRequest::Void { hand, reason: "a test".into() }).await.expect("voided");
    }
    dealer.close().await;

    // There is no key file, so the player's cards cannot be read.
    let ended = run(&["export", "--database", &db.url(), "--as-player", "p1", "--format", "json", "--out", "-"]);

    assert_eq!(ended.code, Some(2), "{}", ended.err);
    assert!(
        ended.err.contains("81 hands in all are left out") && ended.err.contains("add --key-file"),
        "{}",
        ended.err
    );
}

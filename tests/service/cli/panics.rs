//! A panic while handling a call or a table fails only that operation. Any other panic terminates `serve`.
//!
//! The program cannot be made to panic on request. These tests therefore start their own binary as a subprocess, which
//! runs `serve` through the library and triggers the panics alongside it.

use std::sync::Arc;
use std::sync::atomic::{AtomicU32, Ordering};

use clap::Parser;
use razz_dealer::internal::cli::{self, Cli};
use razz_dealer::internal::dealer::{Dealer, Decks};
use razz_dealer::internal::fairness::SealingKey;
use razz_dealer::internal::grpc::Incoming;
use razz_dealer::internal::lab::players::deck;
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use support::command::{Process, command_for};
use support::errors::assert_error;
use support::requests::{TABLE, fresh_id};
use support::test_dealer::TestDb;
use support::test_server::TestServer;
use support::wait::{TIMEOUT, eventually};

/// The environment variable that tells the subprocess where to panic.
const PANIC_SITE_VAR: &str = "RAZZ_TEST_PANIC";

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn only_background_panics_terminate_the_process() {
    let program = std::env::current_exe().expect("this test").display().to_string();
    // Each case has the place of the panic, the exit code and a part of the log.
    let places = [
        ("task", 3, "the dealer is exiting"),
        ("thread", 3, "the dealer is exiting"),
        ("blocking", 3, "the dealer is exiting"),
        ("call", 0, "the dealer keeps running"),
        ("clock", 0, "the dealer keeps running"),
    ];

    for (place, code, line) in places {
        let folder = tempfile::tempdir().expect("a folder");
        let mut command = command_for(&program, &["--exact", "cli::panics::serve_and_panic", "--ignored"]);
        command.env(PANIC_SITE_VAR, place).current_dir(folder.path());

        let ended = Process::spawn(command).finish(TIMEOUT);

        assert_eq!(ended.code, Some(code), "{place}: {}{}", ended.out, ended.err);
        let logged = ended.err.lines().find(|logged| logged.contains(line));
        let logged = logged.unwrap_or_else(|| panic!("{place}: {}", ended.err));
        assert!(["ERROR", "a planted panic", "panics.rs"].iter().all(|part| logged.contains(part)), "{logged}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "helper of only_background_panics_terminate_the_process"]
async fn serve_and_panic() {
    let place = std::env::var(PANIC_SITE_VAR).expect("a place");
    let serve = cli::run(Cli::parse_from(["razz-dealer", "serve", "--listen", "127.0.0.1:0"]));

    let plant = async {
        eventually("the key file", async || std::path::Path::new("razz-dealer.db.key").exists()).await;
        let panic = || panic!("a planted panic");
        match place.as_str() {
            "task" => drop(tokio::spawn(async move { panic() }).await),
            "thread" => drop(std::thread::spawn(panic).join()),
            "blocking" => drop(tokio::task::spawn_blocking(panic).await),
            _ => deal_after_a_panic(place == "clock").await,
        }
    };

    tokio::select! {
        ended = Box::pin(serve) => panic!("serve has ended: {ended:?}"),
        () = Box::pin(plant) => {}
    }
}

/// Deals twice. The first deal panics while it holds the table's lock, and the second must succeed.
async fn deal_after_a_panic(by_clock: bool) {
    let deals = AtomicU32::new(0);
    let decks = Decks::Scripted(Arc::new(move |_, hand| {
        assert!(deals.fetch_add(1, Ordering::Relaxed) > 0, "a planted panic");
        Some(deck(1, hand))
    }));
    let store = TestDb::sqlite().store().await;
    let dealer = Arc::new(Dealer::new(Arc::clone(&store), World::system(), SealingKey::new([1; 32]), decks));
    let mut server = TestServer::serve(store, Arc::clone(&dealer), Incoming::from).await;
    server.seat_three(pb::RulesPreset::Pokerstars, true).await;

    if by_clock {
        tokio::spawn(dealer.run_clock());
        let deal_after = Some(prost_types::Duration { seconds: 1, nanos: 0 });
        server.update_table(pb::TableSettings { deal_after, ..pb::TableSettings::default() }, &["deal_after"]).await;
        eventually("a deal", async || server.table().await.next_hand_number != 1).await;
    } else {
        let first =
            pb::DealRequest { table_id: TABLE.to_owned(), hand_number: 1, request_id: fresh_id(), during_pause: false };
        assert_error(&server.client.dealer.deal(first.clone()).await.expect_err("the call fails"), "Internal INTERNAL");
        server.client.dealer.deal(first).await.expect("its retry works");
    }

    assert_eq!(server.table().await.next_hand_number, 2);
}

//! Tests of `demo --web`, from start-up to `kill -9`.

use std::fs::{self, File};
use std::io::{Read, Write};
use std::net::{SocketAddr, TcpStream};
use std::time::Duration;

use razz_dealer::internal::client::Client;
use razz_dealer::pb;
use support::command::{Process, command, run};
use support::wait::{TIMEOUT, WithTimeout, eventually_within};
use tokio::time::{sleep, timeout};

/// A long timeout, because the demo generates the club's hand history before it starts.
const DEMO_TIMEOUT: Duration = Duration::from_mins(5);

/// Makes a call that must succeed. Request fields that are not listed get their default values.
macro_rules! call {
    ($service:expr, $method:ident, $request:ident { $($field:ident: $value:expr),* }) => {{
        let mut request = pb::$request::default();
        $(request.$field = $value.to_owned();)*
        $service.$method(request).await.expect(stringify!($method)).into_inner()
    }};
}

#[test]
fn demo_rejects_invalid_use_of_the_listen_option() {
    for (args, hint) in [
        (&["demo", "--web", "--listen", "0.0.0.0:0"][..], "loopback"),
        (&["demo", "--web", "--listen", "8080"], "127.0.0.1:8080"),
        (&["demo", "--listen", "127.0.0.1:0"], "--web"),
    ] {
        let ended = run(args);
        assert!(ended.code == Some(2) && ended.err.contains(hint), "{args:?}: {}", ended.err);
    }
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn web_demo_runs_end_to_end() {
    let [temporary, output_dir] = [(); 2].map(|()| tempfile::tempdir().expect("a folder"));
    let mut demo = command(&["demo", "--web"]);
    let output = output_dir.path().join("output");
    demo.current_dir(temporary.path()).env("TMPDIR", temporary.path()).stdout(File::create(&output).expect("a file"));
    let mut demo = Process::spawn(demo);

    let checks = async {
        let printed = || fs::read_to_string(&output).expect("the output");
        eventually_within(DEMO_TIMEOUT, "the start of the demo", async || {
            assert!(demo.is_running(), "{}", printed());
            printed().contains("Ctrl-C")
        })
        .await;
        let mut client = Client::connect(address_after(&printed(), "(gRPC): ")).await.expect("the dealer");
        assert_cheaters_are_reported(&mut client).await;
        assert!(fetch_front_page(address_after(&printed(), "http://")).contains("First Steps"));
        assert_bots_survive_staff_actions(&mut client).await;
        assert_bots_cut_the_deck(&mut client, &printed()).await;
        assert_reconciles(&mut client).await;
    };
    timeout(DEMO_TIMEOUT, Box::pin(checks)).await.expect("the demo goes on");

    demo.signal("KILL");
    assert_eq!(demo.finish(TIMEOUT).code, None);
    assert_eq!(fs::read_dir(temporary.path()).expect("the folder").count(), 0);
}

fn address_after(text: &str, label: &str) -> SocketAddr {
    let (_, address) = text.lines().find_map(|line| line.split_once(label)).expect(label);
    address.trim_end_matches('/').parse().expect("an address")
}

fn fetch_front_page(console: SocketAddr) -> String {
    let mut stream = TcpStream::connect(console).expect("the console");
    let mut page = String::new();
    write!(stream, "GET / HTTP/1.1\r\nHost: {console}\r\nConnection: close\r\n\r\n").expect("sent");
    stream.set_read_timeout(Some(TIMEOUT)).expect("a socket");
    stream.read_to_string(&mut page).expect("a page");
    page
}

async fn assert_cheaters_are_reported(client: &mut Client) {
    let found = client.reports.list_suspicious_pairs(pb::ListSuspiciousPairsRequest::default()).await;
    let found = found.expect("a list").into_inner();
    let [pair] = &found.pairs[..] else { panic!("{found:?}") };
    assert_eq!((&pair.player_id[..], &pair.other_player_id[..]), ("max", "rita"));
    // Live hands make more pairs testable, which multiplies this probability. Leave a margin, so that it stays below
    // 0.05 even then.
    assert!(pair.suspicions[0].chance < 0.001, "{pair:?}");
}

/// Waits until it is the visitor's turn, and returns the hand.
async fn wait_for_visitors_turn(client: &mut Client, table: &str) -> pb::Hand {
    eventually_within(DEMO_TIMEOUT, "the turn of the visitor", async || {
        let hand = call!(client.tables, get_table, GetTableRequest { table_id: table }).table.and_then(|it| it.hand);
        hand.filter(|hand| hand.turn.as_ref().is_some_and(|turn| turn.player_id == "you"))
    })
    .await
}

async fn assert_bots_survive_staff_actions(client: &mut Client) {
    let tables = call!(client.tables, list_tables, ListTablesRequest { has_free_seat: true }).tables;
    let table = &tables[0].table_id[..];
    let other = &tables[1].table_id[..];

    call!(client.tables, close_table, CloseTableRequest { table_id: other, after_hand: true, request_id: "close" });
    call!(
        client.tables,
        take_seat,
        TakeSeatRequest { table_id: table, player_id: "you", buy_in: 400, request_id: "sit" }
    );

    let hand = wait_for_visitors_turn(client, table).await;
    sleep(Duration::from_secs(1)).await;
    assert_eq!(wait_for_visitors_turn(client, table).await.seq, hand.seq, "nobody acts for the visitor");

    for bot in ["ada", "bela", "chen"] {
        call!(
            client.tables,
            leave_seat,
            LeaveSeatRequest { table_id: table, player_id: bot, after_hand: true, request_id: bot }
        );
    }
    call!(
        client.dealer,
        void_hand,
        VoidHandRequest { hand_id: hand.hand_id[..], reason: "a test", request_id: "void" }
    );

    let next = wait_for_visitors_turn(client, table).await;
    assert_eq!((hand.players.len(), next.players.len()), (4, 2), "one bot comes back");
}

async fn assert_bots_cut_the_deck(client: &mut Client, printed: &str) {
    let id = printed.split_once("razz-dealer cut ").and_then(|(_, rest)| rest.split(' ').next()).expect("a command");
    eventually_within(DEMO_TIMEOUT, "a hand that the bots have cut", async || {
        let hand = call!(client.tables, get_table, GetTableRequest { table_id: id }).table?.hand?;
        let history = call!(client.histories, get_hand_history, GetHandHistoryRequest { hand_id: hand.hand_id[..] });
        history.events.iter().any(|event| event.text.starts_with("The deck is cut by")).then_some(())
    })
    .await;
}

async fn assert_reconciles(client: &mut Client) {
    let mut parts = call!(client.audits, reconcile, ReconcileRequest { check_decks: true });
    let mut summary = None;
    while let Some(part) = parts.message().with_timeout("a message").await.expect("a part") {
        assert_eq!(part.findings, []);
        summary = part.summary;
    }
    assert!(summary.expect("a summary").hand_count > 100);
}

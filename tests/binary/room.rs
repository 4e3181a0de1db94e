//! Tests of a room that `init` has set up.

use std::fs;

use razz_dealer::internal::client::{Address, Client};
use razz_dealer::internal::engine::Action;
use razz_dealer::pb;
use support::command::{Process, ServeProcess, lines_with_timeout};
use support::requests::{self, TABLE};
use support::test_server::view;
use support::wait::{TIMEOUT, eventually};

use crate::folder::Folder;

/// The buy-ins at the table.
const SHORT_STACK: i64 = 11;
const FULL_STACK: i64 = 21;

const CONFIG: &str = "--config HERE/room/razz.toml";
const KEY: &str = "--verifier-key HERE/room/tlog.key.pub";

fn init() -> Folder {
    let folder = Folder::new();
    folder.expect("init HERE/room --listen 127.0.0.1:0 --log-json", 0, "is ready");
    folder
}

/// A running dealer, which is killed on drop.
struct Dealer {
    process: ServeProcess,
    client: Client,
}

impl Dealer {
    async fn start(folder: &Folder) -> Dealer {
        let process = ServeProcess::spawn(folder.command(&format!("serve {CONFIG}")));
        let address = Address::from(process.addr()).with_token(Some(folder.path("room/platform.token")));
        Dealer { process, client: Client::connect(address).await.expect("a client") }
    }

    /// Returns the options with which a command reaches this dealer.
    fn access(&self) -> String {
        format!("--connect {} --token-file HERE/room/platform.token", self.process.addr())
    }

    /// Seats three players, one of whom has a short stack.
    async fn set_up_table(&mut self, settings: pb::TableSettings) {
        self.client.tables.create_table(requests::create(TABLE, settings)).await.expect("a table");
        for (seat, chips) in [(1, SHORT_STACK), (2, FULL_STACK), (3, FULL_STACK)] {
            self.client.wallets.deposit(requests::deposit(seat, chips)).await.expect("a deposit");
            self.client.tables.take_seat(requests::take_seat(seat, chips)).await.expect("a seat");
        }
    }

    async fn table(&mut self) -> pb::Table {
        let response = self.client.tables.get_table(requests::get_table(TABLE)).await;
        response.expect("a response").into_inner().table.expect("a table")
    }

    /// Bets as much as possible, until nobody has a turn.
    async fn play_all_in(&mut self, mut hand: pb::Hand) -> pb::Hand {
        while let Some(turn) = &hand.turn {
            let boldest = [Action::Raise, Action::Bet, Action::Complete, Action::Call, Action::Show];
            let action = boldest.into_iter().find(|action| view(&hand).legal.offer(*action).is_some());
            let response = self.client.dealer.act(requests::act(&hand, turn.seat, action.expect("an offer"))).await;
            hand = response.expect("a legal action").into_inner().hand.expect("a hand");
        }
        hand
    }
}

fn settings() -> pb::TableSettings {
    requests::settings(pb::RulesPreset::Pokerstars)
}

/// Each `drop(dealer)` kills the process: after the deal, after the play and after the settlement.
#[tokio::test]
async fn three_way_all_in_survives_kills() {
    let folder = init();
    let mut dealer = Dealer::start(&folder).await;
    dealer.set_up_table(pb::TableSettings { settle_after: requests::ONE_HOUR, ..settings() }).await;
    let dealt = dealer.client.dealer.deal(requests::deal(1)).await.expect("a deal").into_inner().hand;
    drop(dealer);

    let mut dealer = Dealer::start(&folder).await;
    assert_eq!(dealer.table().await.hand, dealt);
    let id = dealer.play_all_in(dealt.expect("a hand")).await.hand_id;
    drop(dealer);

    let mut dealer = Dealer::start(&folder).await;
    let hand = dealer.client.dealer.settle(requests::settle(&id)).await.expect("settled").into_inner().hand;
    let pots: Vec<i64> = hand.expect("a hand").pots.iter().map(|pot| pot.amount).collect();
    assert_eq!(pots, [3 * SHORT_STACK, 2 * (FULL_STACK - SHORT_STACK)]);
    let chips_at_table: i64 = dealer.table().await.players.iter().map(|player| player.chips).sum();
    assert_eq!(chips_at_table, SHORT_STACK + 2 * FULL_STACK);

    // The evidence verifies. The command that `evidence` suggests quotes the path for this system's shell.
    let quoted = if cfg!(windows) { "hand.json\" --verifier-key" } else { "hand.json' --verifier-key" };
    folder.expect(&format!("evidence {id} --as-player player-1 --out HERE/hand.json {}", dealer.access()), 0, quoted);
    folder.expect(&format!("verify HERE/hand.json {KEY}"), 0, &id);
    drop(dealer);

    // Readers find the commits in the write-ahead log. Without its index, they read a temporary copy.
    folder.expect(&format!("show {id} --database HERE/room/razz.db"), 0, "Side pot");
    fs::remove_file(folder.path("room/razz.db-shm")).expect("the index");
    folder.expect(&format!("show {id} --database HERE/room/razz.db"), 0, "Side pot");

    // Audits and backups work too, and no reader leaves its copy behind.
    folder.expect(&format!("reconcile --check-decks --state HERE/state --full {CONFIG}"), 0, "");
    folder.expect(&format!("reconcile --state HERE/state {CONFIG}"), 0, "");
    folder.expect(&format!("backup --out HERE/copy.db {CONFIG}"), 0, "");
    assert_eq!(folder.temporary_files(), 0);
}

#[tokio::test]
async fn cut_is_saved_and_verified() {
    let folder = init();
    let mut dealer = Dealer::start(&folder).await;
    let [cut_time, time_to_act] = [10, 300].map(|seconds| Some(prost_types::Duration { seconds, nanos: 0 }));
    dealer.set_up_table(pb::TableSettings { cut_time, time_to_act, seat_count: 6, ..settings() }).await;
    let receipts = format!("--receipts HERE/receipts.jsonl {}", dealer.access());

    // The cutter pledges, cuts one hand, and exits when the table closes.
    let cutter = Process::spawn(folder.command(&format!("cut {TABLE} --player player-1 {receipts}")));
    eventually("a pledge", async || !dealer.table().await.players[0].cut_pledge.is_empty()).await;

    dealer.client.dealer.deal(requests::deal(1)).await.expect("a deal");
    let hand = eventually("the cards", async || dealer.table().await.hand.filter(|hand| hand.turn.is_some())).await;

    dealer.play_all_in(hand).await;
    dealer.client.tables.close_table(requests::close_after_hand()).await.expect("closed");
    assert_eq!(cutter.finish(TIMEOUT).code, Some(0));

    folder.expect(&format!("evidence --out HERE/hands {receipts}"), 0, "1 written");

    // A copy from a Mac has such a file beside each real one.
    fs::write(folder.path("hands/._hand.json"), b"\x00\x05\x16\x07\x00\x02\x00\x00Mac OS X").expect("written");
    folder.expect(&format!("verify HERE/hands --receipts HERE/receipts.jsonl {KEY}"), 0, "1 of 1 hand");
}

#[tokio::test]
async fn locks_exclude_other_processes() {
    let folder = init();
    folder.expect("init HERE/room", 0, "Nothing was changed");
    let dealer = Dealer::start(&folder).await;

    // A running dealer excludes a second dealer, but not a reader.
    folder.expect(&format!("serve {CONFIG}"), 3, "another process is using the database");
    folder.expect(&format!("reconcile {CONFIG}"), 0, "");

    // Under another name, a reader would miss the write-ahead log, and a writer would start a second one.
    fs::hard_link(folder.path("room/razz.db"), folder.path("alias.db")).expect("a link");
    folder.expect("reconcile --database alias.db", 3, "another process is using the database");
    folder.expect("serve --listen 127.0.0.1:0 --database alias.db", 3, "another process is using the database");

    // A watcher locks its output.
    let watch = format!("tlog watch --out HERE/checkpoints {KEY} {}", dealer.access());
    let mut child = folder.command(&watch).spawn().expect("a watcher");
    let mut lines = lines_with_timeout(child.stdout.take().expect("piped"));
    let _watcher = Process::from(child);
    assert!(lines.next().is_some());
    folder.expect(&watch, 3, "another watcher");
}

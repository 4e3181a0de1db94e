//! Tests `razz-dealer sandbox` as a separate process.

mod access;
mod invalid_scripts;
mod process;
mod scripts;
mod webhooks;

use std::net::SocketAddr;
use std::process::{ChildStdin, Command, Stdio};

use razz_dealer::internal::client::Client;
use razz_dealer::internal::engine::Action;
use razz_dealer::pb::sandbox_service_client::SandboxServiceClient;
use razz_dealer::pb::{self, Coded};
use serde_json::Value;
use support::command::{Process, command, lines_with_timeout};
use support::errors::reason;
use support::requests::{TABLE, act, create, deal, deposit, get_hand, get_table, settings, take_seat};
use support::wait::{TIMEOUT, eventually};
use tonic::transport::Channel;
use tonic::{Code, Status};

const TWO_SEATS: &[(i32, &str)] = &[(1, "As 2s 3s"), (2, "Ah 2h Kh")];
const THREE_SEATS: &[(i32, &str)] = &[(1, "As 2s 3s"), (2, "Ah 2h 3h"), (3, "Ad 2d Kd")];

struct Sandbox {
    process: Process,
    stdin: Option<ChildStdin>,
    stdout: Box<dyn Iterator<Item = String>>,
    /// The JSON line that the sandbox printed at startup.
    ready: Value,
    address: SocketAddr,
    client: Client,
    scripts: SandboxServiceClient<Channel>,
}

impl Sandbox {
    fn spawn(command: &mut Command) -> Sandbox {
        let mut child = command.spawn().expect("the sandbox starts");
        let stdin = child.stdin.take();
        let mut stdout = Box::new(lines_with_timeout(child.stdout.take().expect("piped")));
        let process = Process::from(child);

        let Some(line) = stdout.next() else { panic!("the sandbox ended: {}", process.finish(TIMEOUT).err) };
        let ready: Value = serde_json::from_str(&line).expect("JSON");
        let address: SocketAddr = ready["address"].as_str().and_then(|text| text.parse().ok()).expect("an address");

        let client = Client::lazy(address);
        let scripts = SandboxServiceClient::new(channel(address));
        Sandbox { process, stdin, stdout, ready, address, client, scripts }
    }

    /// Starts a sandbox with one empty table.
    async fn with_table(settings: pb::TableSettings) -> Sandbox {
        let mut sandbox = Sandbox::spawn(command(&["sandbox", "--until-stdin-closes"]).stdin(Stdio::piped()));
        sandbox.client.tables.create_table(create(TABLE, settings)).await.expect("a table");
        sandbox
    }

    async fn seat_players(&mut self, seats: impl IntoIterator<Item = i32>, chips: i64) {
        for seat in seats {
            self.client.wallets.deposit(deposit(seat, chips)).await.expect("a deposit");
            self.client.tables.take_seat(take_seat(seat, chips)).await.expect("a seat");
        }
    }

    async fn script_hand(&mut self, number: i32, seats: &[(i32, &str)]) {
        self.scripts.script_hand(script(number, seats)).await.expect("a script");
    }

    async fn deal(&mut self, number: i32) -> pb::Hand {
        self.client.dealer.deal(deal(number)).await.expect("a deal").into_inner().hand.expect("a hand")
    }

    async fn table(&mut self) -> pb::Table {
        self.client.tables.get_table(get_table(TABLE)).await.expect("a table").into_inner().table.expect("a table")
    }

    async fn wait_for_deal(&mut self, number: i32) -> pb::Hand {
        eventually("a deal", async || self.table().await.hand.filter(|hand| hand.hand_number == number)).await
    }

    /// Plays the hand to its end. A seat with fewer than six scripted cards folds once it has received them all. The
    /// other seats bet and call.
    async fn play(&mut self, mut hand: pb::Hand, seats: &[(i32, &str)]) -> pb::Hand {
        while let Some(turn) = &hand.turn {
            let held = support::test_server::seat(&hand, turn.seat).cards.len();
            let folds =
                held < 6 && seats.iter().any(|(seat, cards)| *seat == turn.seat && cards.split(' ').count() == held);
            let stays = [Action::BringIn, Action::Bet, Action::Call, Action::Check, Action::Show];
            let preferred: &[Action] = if folds { &[Action::Fold, Action::Check, Action::BringIn] } else { &stays };
            let is_legal = |choice: &&Action| turn.legal_actions.iter().any(|legal| legal.action == choice.code());
            let request = act(&hand, turn.seat, *preferred.iter().find(is_legal).expect("a legal action"));
            hand = self.client.dealer.act(request).await.expect("an action").into_inner().hand.expect("a hand");
        }
        hand
    }

    /// Checks that exactly these seats are in the hand, and that each sees its scripted cards.
    async fn assert_cards(&mut self, hand: &pb::Hand, seats: &[(i32, &str)]) {
        assert_eq!(hand.players.len(), seats.len());
        for &(seat, cards) in seats {
            let request = get_hand(&hand.hand_id, &support::requests::player(seat));
            let own = self.client.dealer.get_hand(request).await.expect("a hand").into_inner().hand.expect("a hand");
            let held = &support::test_server::seat(&own, seat).cards;
            let fits = cards.split(' ').zip(held).all(|(card, held)| card == "??" || card == held);
            assert!(fits && held.len() == cards.split(' ').count(), "seat {seat} has {held:?}, not {cards}");
        }
    }

    /// Stops the sandbox with `signal`, or by closing its standard input, and checks that it printed nothing more.
    fn stop(mut self, signal: Option<&str>) {
        match signal {
            Some(signal) => self.process.signal(signal),
            None => drop(self.stdin.take()),
        }
        let ended = self.process.finish(TIMEOUT);
        let code = (signal != Some("KILL")).then_some(0);
        assert_eq!((ended.code, &*ended.err, self.stdout.next()), (code, "", None), "{signal:?}");
    }
}

fn channel(address: SocketAddr) -> Channel {
    Channel::from_shared(format!("http://{address}")).expect("an address").connect_lazy()
}

fn club_settings() -> pb::TableSettings {
    settings(pb::RulesPreset::Club)
}

const fn seconds(seconds: i64) -> prost_types::Duration {
    prost_types::Duration { seconds, nanos: 0 }
}

fn script(hand_number: i32, seats: &[(i32, &str)]) -> pb::ScriptHandRequest {
    let seat =
        |&(seat, cards): &(i32, &str)| pb::ScriptedSeat { seat, cards: cards.split(' ').map(str::to_owned).collect() };
    let seats = seats.iter().map(seat).collect();
    pb::ScriptHandRequest { table_id: TABLE.to_owned(), hand_number, seats, common_card: String::new() }
}

#[track_caller]
fn assert_refused<T>(result: Result<T, Status>, code: Code, why: &str, text: &str) {
    let Err(status) = result else { panic!("expected {why}: {text}") };
    assert_eq!((status.code(), &*reason(&status)), (code, why), "{status}");
    assert!(status.message().contains(text), "{text:?} is not in {status}");
}

//! A fixture that runs a dealer process with token authentication, and has a folder for player 1's files.

use std::fs::{self, File};
use std::path::{Path, PathBuf};
use std::process::Command;

use razz_dealer::internal::client::{Address, Client};
use razz_dealer::pb;
use support::command::{Process, RunOutput, ServeProcess, command, free_address};
use support::requests::{self, TABLE};
use support::wait::{TIMEOUT, eventually};

pub struct Room {
    pub serve: ServeProcess,
    /// A client with the platform's token.
    pub client: Client,
    folder: tempfile::TempDir,
}

fn command_in(folder: &Path, line: &str) -> Command {
    let mut command = command(&line.split(' ').collect::<Vec<_>>());
    command.current_dir(folder);
    command
}

fn serve(folder: &Path, listen: &str, database: &str) -> ServeProcess {
    let line = format!("serve --listen {listen} --database sqlite:{database} --token-keys keys.json --log-json");
    ServeProcess::spawn(command_in(folder, &line))
}

async fn platform_client(folder: &Path, serve: &ServeProcess) -> Client {
    Client::connect(Address::from(serve.addr()).with_token(Some(folder.join("lobby")))).await.expect("a client")
}

impl Room {
    pub async fn open() -> Room {
        let folder = tempfile::tempdir().expect("a folder");
        let run = |line: &str| Process::spawn(command_in(folder.path(), line)).finish(TIMEOUT).out;
        run("tokens new-key key.pem --jwks keys.json");
        for (name, role) in [("lobby", "platform --role cashier --role operator"), ("player-1", "player")] {
            let token = run(&format!("tokens issue --key key.pem --role {role} --name {name} --days 1"));
            fs::write(folder.path().join(name), token).expect("a token");
        }

        let serve = serve(folder.path(), &free_address().to_string(), "db");
        Room { client: platform_client(folder.path(), &serve).await, serve, folder }
    }

    /// Kills the dealer, and starts a new one on `database` at the same address.
    pub async fn restart(self, database: &str) -> Room {
        let listen = self.serve.addr().to_string();
        self.serve.kill();
        let serve = serve(self.folder.path(), &listen, database);
        Room { client: platform_client(self.folder.path(), &serve).await, serve, folder: self.folder }
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.folder.path().join(name)
    }

    pub fn read(&self, name: &str) -> String {
        fs::read_to_string(self.path(name)).expect(name)
    }

    /// Builds a command from `line`, in which `as NAME` expands to the dealer's address and the token file `NAME`.
    pub fn command(&self, line: &str) -> Command {
        let access = format!(" --connect {} --token-file ", self.serve.addr());
        command_in(self.folder.path(), &line.replace("TABLE", TABLE).replace(" as ", &access))
    }

    #[track_caller]
    pub fn assert_exit(&self, line: &str, code: i32, parts: &[&str]) {
        let RunOutput { code: found, out, err } = Process::spawn(self.command(line)).finish(TIMEOUT);
        let all = out + &err;
        assert!(found == Some(code) && parts.iter().all(|part| all.contains(*part)), "{line}: {found:?}\n{all}");
    }

    /// Starts a command in the background, and redirects its output to the file that [`Room::wait_for_output`] reads.
    pub fn start(&self, line: &str) -> Process {
        let mut command = self.command(line);
        let output = File::create(self.path("output")).expect("a file");
        command.stderr(output.try_clone().expect("a file")).stdout(output);
        Process::spawn(command)
    }

    pub async fn wait_for_output(&self, text: &str) {
        eventually(text, async || self.read("output").find(text).ok_or_else(|| self.read("output"))).await;
    }

    pub async fn create_table(&mut self, cut_time: Option<prost_types::Duration>) {
        let time_to_act = Some(prost_types::Duration { seconds: 300, nanos: 0 });
        let usual = requests::settings(pb::RulesPreset::FullTilt);
        let settings = pb::TableSettings { cut_time, time_to_act, seat_count: 6, ..usual };
        self.client.tables.create_table(requests::create(TABLE, settings)).await.expect("a table");
    }

    pub async fn seat_two(&mut self) {
        for seat in [1, 2] {
            self.client.wallets.deposit(requests::deposit(seat, 500)).await.expect("chips");
            self.client.tables.take_seat(requests::take_seat(seat, 500)).await.expect("a seat");
        }
    }

    pub async fn wait_for_table(&self, what: &str, check: fn(&pb::Table) -> bool) -> pb::Table {
        eventually(what, async || {
            let response = self.client.tables.clone().get_table(requests::get_table(TABLE)).await;
            response.expect("a table").into_inner().table.filter(check)
        })
        .await
    }

    /// Waits until player 1 has pledged a cut, and then deals.
    pub async fn deal(&mut self) -> pb::Hand {
        let table = self.wait_for_table("a pledge", |table| !table.players[0].cut_pledge.is_empty()).await;
        let response = self.client.dealer.deal(requests::deal(table.next_hand_number)).await;
        response.expect("a deal").into_inner().hand.expect("a hand")
    }

    pub async fn wait_for_cards(&self) -> pb::Hand {
        let table =
            self.wait_for_table("cards", |table| table.hand.as_ref().is_some_and(|hand| hand.cut.is_none())).await;
        table.hand.expect("a hand")
    }

    pub async fn finish_hand(&mut self) {
        let mut hand = self.wait_for_cards().await;
        while let Some(turn) = hand.turn.take() {
            let fold = requests::act(&hand, turn.seat, razz_dealer::internal::engine::Action::Fold);
            let response =
                self.client.dealer.act(pb::ActRequest { action: turn.legal_actions[0].action, ..fold }).await;
            hand = response.expect("an action").into_inner().hand.expect("a hand");
        }
    }

    pub async fn play_hand(&mut self) {
        self.deal().await;
        self.finish_hand().await;
    }
}

//! Stages incidents, and checks that the default log names their cause and their caller.

mod authentication;
mod calls;
mod locks;
mod requests;

use std::fs;

use razz_dealer::internal::client::{Address, Client};
use razz_dealer::internal::engine::Action;
use razz_dealer::internal::identity::Role;
use razz_dealer::pb;
use serde_json::{Value, json};
use support::command::{ServeProcess, command, run};
use support::requests::{TABLE, act, create, deal, deposit, fresh_id, settings, take_seat};
use support::six_max::{decode_view, duration_ms};
use support::test_dealer::TestDb;
use support::wait::eventually;
use tempfile::TempDir;

use crate::identity::auth_server::{issue_token, signing_key};

/// A dealer with JSON logs at the default level, which accepts tokens of key 1.
struct Room {
    serve: ServeProcess,
    folder: TempDir,
    db: TestDb,
}

impl Room {
    fn start(db: TestDb, options: &[&str]) -> Room {
        let folder = tempfile::tempdir().expect("a folder");
        let deck_key = folder.path().join("deck.key").display().to_string();
        assert_eq!(run(&["keys", "new", &deck_key]).code, Some(0));
        write_token_key(&folder, 1);

        let mut serve = command(&["serve", "--listen", "127.0.0.1:0", "--log-json", "--database", &db.dealer_url()]);
        serve.args(["--key-file", &deck_key]).arg("--token-keys").arg(folder.path().join("keys.json")).args(options);
        support::timeouts::report_slow_calls(&mut serve);
        Room { serve: ServeProcess::spawn(serve), folder, db }
    }

    async fn client_with_token(&self, token: &str) -> Client {
        let path = self.folder.path().join(fresh_id());
        fs::write(&path, token).expect("written");
        Client::connect(Address::from(self.serve.addr()).with_token(Some(path))).await.expect("a client")
    }

    async fn client(&self, roles: &[Role], name: &str) -> Client {
        self.client_with_token(&issue_token(&signing_key(1), roles, name, 3600)).await
    }

    /// Deals a hand to two players as the caller `lobby`. The table settles with the last action.
    async fn deal(&self, time_to_act_ms: Option<u32>) -> (Client, pb::Hand) {
        let mut lobby = self.client(&[Role::Platform, Role::Cashier], "lobby").await;
        let time_to_act = time_to_act_ms.and_then(duration_ms);
        let settings = pb::TableSettings { time_to_act, settle_after: None, ..settings(pb::RulesPreset::FullTilt) };
        lobby.tables.create_table(create(TABLE, settings)).await.expect("a table");
        for number in [1, 2] {
            lobby.wallets.deposit(deposit(number, 1_000)).await.expect("chips");
            lobby.tables.take_seat(take_seat(number, 500)).await.expect("a seat");
        }

        let hand = lobby.dealer.deal(deal(1)).await.expect("dealt").into_inner().hand.expect("a hand");
        (lobby, hand)
    }

    /// Returns the fields and the level of each line that has the `wanted` fields. `null` matches a missing field.
    fn lines(&self, wanted: &Value) -> Vec<Value> {
        let flatten = |text: &str| {
            let mut line: Value = serde_json::from_str(text).expect("a JSON line");
            line["fields"]["level"] = line["level"].take();
            line["fields"].take()
        };
        let matches = |line: &Value| wanted.as_object().expect("fields").iter().all(|(name, it)| line[name] == *it);
        let log = self.serve.log();
        log.lines().map(flatten).filter(matches).collect()
    }

    async fn wait_for_line(&self, wanted: Value) -> Value {
        eventually(&wanted.to_string(), async || self.lines(&wanted).pop().ok_or_else(|| self.serve.log())).await
    }
}

fn write_token_key(folder: &TempDir, key: u8) {
    let keys = json!({ "keys": [signing_key(key).public()] });
    fs::write(folder.path().join("keys.json"), keys.to_string()).expect("written");
}

/// Builds an action of the player whose turn it is.
fn act_in_turn(hand: &pb::Hand, action: Action) -> pb::ActRequest {
    act(hand, decode_view(hand).legal.seat.expect("a turn").number().into(), action)
}

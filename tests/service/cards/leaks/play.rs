//! One run in a separate process. A service with fixed time and ids plays its hands, and every answer to viewers who
//! may not see all hidden cards is written down.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Arc;

use prost::Message;
use razz_dealer::client::{Client, view_of};
use razz_dealer::dealer::Decks;
use razz_dealer::engine::{Card, Deck};
use razz_dealer::lab::embedded::Embedded;
use razz_dealer::lab::players::Bots;
use razz_dealer::pb;
use razz_dealer::store::Store;
use razz_dealer::store::postgres::{PostgresSettings, PostgresStore};
use razz_dealer::store::sqlite::SqliteStore;
use razz_dealer::telemetry::{self, Telemetry};
use razz_dealer::world::World;
use serde_json::{Value, json};
use support::collector::Received;
use support::requests::{self, TABLE, player};
use support::search::hex;
use tonic::{Response, Status};
use tonic_types::pb::ErrorInfo;

use super::streams::Streams;
use super::told;

/// The environment variable that holds the folder of the run's plan.
pub const CHILD: &str = "RAZZ_LEAK_RUN";
const PLAYERS: i32 = 5;
/// The player whose cards leave the service only sealed to a key.
pub const KEYED: i32 = 5;
const CHIPS: i64 = 300;
const FORMATS: [pb::ExportFormat; 4] =
    [pb::ExportFormat::Phh, pb::ExportFormat::Pokerstars, pb::ExportFormat::JsonLines, pb::ExportFormat::Csv];

/// The plan of a run.
pub struct Plan {
    pub url: String,
    pub seed: u64,
    pub hands: u64,
    pub decks: Vec<Deck>,
    /// The log filter.
    pub log: String,
}

impl Plan {
    pub fn text(&self) -> String {
        let decks: Vec<Vec<u8>> =
            self.decks.iter().map(|deck| deck.order().iter().map(|card| card.index()).collect()).collect();
        json!({ "url": self.url, "seed": self.seed, "hands": self.hands, "decks": decks, "log": self.log }).to_string()
    }

    fn read(folder: &Path) -> Plan {
        let text = std::fs::read_to_string(folder.join("plan.json")).expect("a plan");
        let plan: Value = serde_json::from_str(&text).expect("JSON");
        let deck = |deck: &Value| {
            let card =
                |index: &Value| Card::from_index(u8::try_from(index.as_u64().expect("a number")).expect("small"));
            let cards = deck.as_array().expect("a list").iter().map(|index| card(index).expect("a card"));
            Deck::new(cards.collect::<Vec<_>>().try_into().expect("52 cards")).expect("a deck")
        };
        Plan {
            url: plan["url"].as_str().expect("a text").to_owned(),
            seed: plan["seed"].as_u64().expect("a number"),
            hands: plan["hands"].as_u64().expect("a number"),
            log: plan["log"].as_str().expect("a text").to_owned(),
            decks: plan["decks"].as_array().expect("a list").iter().map(deck).collect(),
        }
    }
}

/// The world of both runs: every clock and every draw is the same.
pub fn world(seed: u64) -> World {
    World::scripted(1_750_000_000_000_000, 1_000, seed)
}

pub struct Playing {
    pub client: Client,
    bots: Bots,
    /// Whether somebody follows each hand by streams. Over Postgres, the dealer looks for news of other dealers while a
    /// stream is open. How often it does so, and logs it, depends on the speed of the machine.
    with_streams: bool,
    /// Each answer with its name and its bytes.
    answers: Vec<Value>,
}

/// Everything that an error contains. The facts are a map, so their order on the wire has no meaning.
fn told(status: &Status) -> String {
    let all = tonic_types::pb::Status::decode(status.details()).expect("details");
    let detail = |detail: &prost_types::Any| match ErrorInfo::decode(&detail.value[..]) {
        Ok(info) if detail.type_url.ends_with("ErrorInfo") => {
            let facts: BTreeMap<&String, &String> = info.metadata.iter().collect();
            format!("{} {} {facts:?}", info.domain, info.reason)
        }
        _ => format!("{} {}", detail.type_url, hex(&detail.value)),
    };
    let details: Vec<String> = all.details.iter().map(detail).collect();
    format!("{:?} {} {} {} {details:?}", status.code(), status.message(), all.code, all.message)
}

/// All viewers, each with the player that the answer is for. The name says whose down cards the viewer may see.
pub fn viewers() -> Vec<(String, String)> {
    let mut viewers = vec![("public".to_owned(), String::new()), ("stranger".to_owned(), "stranger".to_owned())];
    viewers.extend((1..=PLAYERS).map(|seat| (format!("player {seat}"), player(seat))));
    viewers
}

/// Whether the settlement of this hand opens its deck. Such hands wait to be settled.
pub const fn opens(number: i32) -> bool {
    number % 4 == 1
}

impl Playing {
    /// Writes an answer down.
    pub fn keep<T: Message>(&mut self, name: &str, what: &str, answer: Result<Response<T>, Status>) {
        let (code, bytes) = match answer {
            Ok(answer) => ("ok", answer.into_inner().encode_to_vec()),
            Err(status) => ("error", told(&status).into_bytes()),
        };
        self.answers.push(json!({ "viewer": name, "what": what, "code": code, "bytes": hex(&bytes) }));
    }

    async fn set_up(&mut self) {
        let create = requests::create(TABLE, requests::settings(pb::RulesPreset::Pokerstars));
        self.client.tables.create_table(create).await.expect("a table");
        for seat in 1..=PLAYERS {
            self.client.wallets.deposit(requests::deposit(seat, 1_000_000)).await.expect("a deposit");
            self.client.tables.take_seat(requests::take_seat(seat, CHIPS)).await.expect("a seat");
        }
        self.client.fairness.set_card_key(requests::set_card_key(KEYED, &[9; 32])).await.expect("a key");
    }

    /// Asks for the hand in one of the ways that there are, as one viewer after the other.
    async fn look(&mut self, hand_id: &str, turn: usize) {
        let (name, as_player) = &viewers()[turn % viewers().len()];
        if turn.is_multiple_of(3) {
            let get = pb::GetTableRequest { as_player: as_player.clone(), ..requests::get_table(TABLE) };
            let seen = self.client.tables.get_table(get).await;
            return self.keep(name, "table", seen);
        }
        let seen = self.client.dealer.get_hand(requests::get_hand(hand_id, as_player)).await;
        self.keep(name, "hand", seen);
        if turn % 3 == 2 {
            self.tell(name, hand_id, as_player).await;
        }
        if turn % 3 == 1 {
            let proofs = self.client.fairness.get_card_proofs(requests::card_proofs(hand_id, as_player)).await;
            self.keep(name, "proofs", proofs);
        }
    }

    /// Asks for the history of the hand.
    async fn tell(&mut self, name: &str, hand_id: &str, as_player: &str) {
        let (hand_id, as_player) = (hand_id.to_owned(), as_player.to_owned());
        let told = self.client.histories.get_hand_history(pb::GetHandHistoryRequest { hand_id, as_player }).await;
        self.keep(name, "history", told);
    }

    /// Every viewer asks for the hand, its history and its proofs.
    async fn prove(&mut self, hand_id: &str) {
        for (name, as_player) in viewers() {
            let seen = self.client.dealer.get_hand(requests::get_hand(hand_id, &as_player)).await;
            self.keep(&name, "hand", seen);
            self.tell(&name, hand_id, &as_player).await;
            let proofs = self.client.fairness.get_card_proofs(requests::card_proofs(hand_id, &as_player)).await;
            self.keep(&name, "proofs", proofs);
        }
        let latest = pb::ListHandsRequest { page_size: 2, ..pb::ListHandsRequest::default() };
        let listed = self.client.histories.list_hands(latest).await;
        self.keep("public", "hands", listed);
    }

    /// Exports the hand for viewers who may see no down card but those that were shown.
    async fn export(&mut self, hand: &pb::Hand) {
        let start_time = hand.start_time.expect("a time");
        // The id is made a little before the first record, and has its time in milliseconds.
        let later = |millis: i32| {
            let nanos = start_time.nanos + millis * 1_000_000;
            Some(prost_types::Timestamp { nanos, ..start_time }.normalized())
        };
        let (start_time, end_time) = (later(-10), later(1));
        let filter = Some(pb::HandFilter { start_time, end_time, ..pb::HandFilter::default() });
        let keyed = (format!("player {KEYED}"), player(KEYED));
        for (name, as_player) in viewers().into_iter().take(2).chain([keyed]) {
            for format in FORMATS {
                let (format, filter, as_player) = (format.into(), filter.clone(), as_player.clone());
                let export = pb::ExportHandsRequest { format, filter, as_player, resume_token: String::new() };
                let mut parts = self.client.histories.export_hands(export).await.expect("an export").into_inner();
                let part = parts.message().await.expect("a part").expect("the hand");
                assert_eq!(part.hand_count, 1, "{}", part.text);
                self.keep(&name, "export", Ok(Response::new(part)));
                // Otherwise the log says that the call was cancelled, or not, as it happens.
                while parts.message().await.expect("the rest").is_some() {}
            }
        }
    }

    /// The hand as everybody sees it.
    async fn latest(&mut self) -> pb::Hand {
        let seen = self.client.tables.get_table(requests::get_table(TABLE)).await.expect("the table");
        let hand = seen.get_ref().table.as_ref().and_then(|table| table.hand.clone()).expect("a hand");
        self.keep("public", "table", Ok(seen));
        hand
    }

    /// Acts that are refused: out of turn, too late, and not possible. Their errors are answers too.
    async fn refused(&mut self, hand: &pb::Hand, right: &pb::ActRequest) {
        let legal = &hand.turn.as_ref().expect("a turn").legal_actions;
        let action = (1..=9).find(|code| legal.iter().all(|legal| legal.action != *code)).expect("not all are legal");
        let other = (1..=PLAYERS).map(player).find(|other| *other != right.player_id).expect("another player");
        let wrong = [
            pb::ActRequest { player_id: other, ..right.clone() },
            pb::ActRequest { expected_seq: right.expected_seq - 1, ..right.clone() },
            pb::ActRequest { action, ..right.clone() },
            pb::ActRequest { action: 99, ..right.clone() },
        ];
        for act in wrong {
            let refused = self.client.dealer.act(pb::ActRequest { request_id: requests::fresh(), ..act }).await;
            self.keep("public", "refusal", refused);
        }
    }

    /// Deals the hand with this number.
    pub async fn deal(&mut self, number: i32) -> String {
        let dealt = self.client.dealer.deal(requests::deal(number)).await.expect("a deal");
        let hand_id = dealt.get_ref().hand.as_ref().expect("a hand").hand_id.clone();
        self.keep("public", "hand", Ok(dealt));
        hand_id
    }

    async fn play(&mut self, number: i32) {
        if opens(number) != opens(number - 1) {
            let settle_after = if opens(number) { requests::AN_HOUR } else { None };
            let settings =
                pb::TableSettings { open_decks: opens(number), settle_after, ..pb::TableSettings::default() };
            let update = requests::update(settings, &["open_decks", "settle_after"]);
            self.client.tables.update_table(update).await.expect("updated");
        }
        let mut streams = None;
        if self.with_streams {
            streams = Some(Streams::deal(self, number).await);
        } else {
            self.deal(number).await;
        }
        let mut hand = self.latest().await;
        let mut turn = usize::try_from(number).expect("small");
        while let Some((seat, action)) = self.bots.choose(&view_of(&hand).expect("a view")) {
            turn += 1;
            self.look(&hand.hand_id, turn).await;
            let act = requests::act(&hand, i32::from(seat.number()), action);
            if turn.is_multiple_of(5) {
                self.refused(&hand, &act).await;
            }
            let (name, as_player) = viewers()[turn / 2 % viewers().len()].clone();
            let acted = self.client.dealer.act(pb::ActRequest { as_player, ..act }).await;
            assert!(acted.is_ok(), "{acted:?}");
            self.keep(&name, "hand", acted);
            if let Some(streams) = &mut streams {
                streams.hear(self).await;
            }
            hand = self.latest().await;
        }
        if opens(number) {
            self.prove(&hand.hand_id).await;
            let settled = self.client.dealer.settle(requests::settle(&hand.hand_id)).await;
            self.keep("public", "hand", settled);
            if let Some(streams) = &mut streams {
                streams.hear(self).await;
            }
        }
        if let Some(streams) = streams {
            streams.end(self).await;
        }
        if number % 5 == 0 {
            // What an auditor sees must not show anywhere else.
            self.client.audits.open_deck(requests::open_deck(&hand.hand_id)).await.expect("the deck");
        }
        self.prove(&hand.hand_id).await;
        if !opens(number) {
            self.export(&hand).await;
        }
        for seat in hand.players.iter().filter(|seat| seat.stack < CHIPS / 2) {
            let added = self.client.tables.add_chips(requests::add_chips(seat.seat, CHIPS)).await;
            self.keep("public", "table", added);
        }
    }
}

/// One run of a pair. The twin tests start it with its plan.
#[test]
#[ignore = "a part of the twin tests, which run it in a process of its own"]
fn one_run() {
    let folder = PathBuf::from(std::env::var(CHILD).expect("the twin tests start this one"));
    let plan = Plan::read(&folder);
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
    runtime.block_on(async {
        let (received, collector) = Received::start().await;
        let otlp_endpoint = Some(format!("http://{collector}"));
        let settings = telemetry::Settings { log: plan.log.clone(), otlp_endpoint, ..telemetry::Settings::default() };
        let telemetry = Telemetry::start(&settings, &World::system()).await.expect("telemetry");
        let with_streams = !plan.url.starts_with("postgres");
        let store: Arc<dyn Store> = if plan.url.starts_with("postgres") {
            Arc::new(PostgresStore::open(PostgresSettings::new(&plan.url)).await.expect("a store"))
        } else {
            Arc::new(SqliteStore::open(Path::new(&plan.url)).await.expect("a store"))
        };
        let decks = plan.decks;
        let scripted = move |_, hand: u64| decks.get(usize::try_from(hand).ok()? - 1).cloned();
        let service = Embedded::start_with_store(store, world(plan.seed), Decks::Scripted(Arc::new(scripted))).await;
        let service = service.expect("a service");
        let client = Client::connect(service.addr()).await.expect("a client");
        let mut playing = Playing { client, bots: Bots::new(plan.seed), with_streams, answers: Vec::new() };
        playing.set_up().await;
        for number in 1..=plan.hands {
            playing.play(i32::try_from(number).expect("small")).await;
        }
        let lines: Vec<String> = playing.answers.iter().map(Value::to_string).collect();
        std::fs::write(folder.join("answers"), lines.join("\n")).expect("written");
        std::fs::write(folder.join("done"), "").expect("written");
        telemetry.end().await;
        told::write(&received, &folder.join("told"));
        // Exit without a shutdown, so that the write-ahead log stays as it is.
        std::process::exit(0);
    });
}

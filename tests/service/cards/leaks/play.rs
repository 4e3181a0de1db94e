//! Plays the hands of one run, and records every response to a viewer who may not see all hidden cards.

use std::collections::BTreeMap;
use std::path::Path;

use prost::Message;
use razz_dealer::client::{Client, view_of};
use razz_dealer::lab::players::Bots;
use razz_dealer::pb;
use support::requests::{self, TABLE, player};
use support::search::hex;
use support::wait::InTime;
use tonic::{Response, Status};
use tonic_types::pb::ErrorInfo;

use super::answers::without_time;
use super::body::{Answer, Body};
use super::service::{Plan, Service};
use super::streams::Streams;

const PLAYERS: i32 = 5;
/// The seat of the player with a card key, whose cards leave the service only sealed.
pub const KEYED: i32 = 5;
const CHIPS: i64 = 300;
const FORMATS: [pb::ExportFormat; 4] =
    [pb::ExportFormat::Phh, pb::ExportFormat::Pokerstars, pb::ExportFormat::JsonLines, pb::ExportFormat::Csv];

pub struct Playing {
    pub client: Client,
    service: Service,
    bots: Bots,
    /// Whether each hand is also watched through streams. This is off on Postgres, where the dealer polls for other
    /// dealers' changes while a stream is open. The number of polls, and so of log lines, depends on the machine's
    /// speed.
    with_streams: bool,
    answers: Vec<Answer>,
    /// The number of request IDs used so far.
    asked: u32,
}

/// Gives a request the run's next request ID. Request IDs are stored, so both runs must use the same ones.
macro_rules! numbered {
    ($playing:ident, $request:expr) => {{
        let mut request = $request;
        $playing.asked += 1;
        request.request_id = format!("r{}", $playing.asked);
        request
    }};
}

/// Formats all contents of an error. The metadata is sorted, because the order of a map on the wire is arbitrary.
fn told(status: &Status) -> String {
    let all = tonic_types::pb::Status::decode(status.details()).expect("details");
    let detail = |detail: &prost_types::Any| match ErrorInfo::decode(&detail.value[..]) {
        Ok(info) if detail.type_url.ends_with("ErrorInfo") => {
            let mut facts: BTreeMap<String, String> = info.metadata.into_iter().collect();
            facts.entry("handId".to_owned()).and_modify(|id| *id = without_time(id));
            format!("{} {} {facts:?}", info.domain, info.reason)
        }
        _ => format!("{} {}", detail.type_url, hex(&detail.value)),
    };
    let details: Vec<String> = all.details.iter().map(detail).collect();
    format!("{:?} {} {} {} {details:?}", status.code(), status.message(), all.code, all.message)
}

/// Returns each viewer's name and `as_player` value. The name determines whose down cards the viewer may see.
pub fn viewers() -> Vec<(String, String)> {
    let mut viewers = vec![("public".to_owned(), String::new()), ("stranger".to_owned(), "stranger".to_owned())];
    viewers.extend((1..=PLAYERS).map(|seat| (format!("player {seat}"), player(seat))));
    viewers
}

/// Returns whether the deck of hand `number` is opened at settlement. Such hands are settled by a separate call.
pub const fn opens(number: i32) -> bool {
    number % 4 == 1
}

impl Playing {
    /// Records a response for the comparison.
    pub fn keep(&mut self, name: &str, what: &'static str, answer: Result<Response<impl Into<Body>>, Status>) {
        let body = answer.map_or_else(|status| Body::Error(told(&status)), |answer| answer.into_inner().into());
        self.answers.push(Answer { viewer: name.to_owned(), what, body });
    }

    async fn set_up(&mut self) {
        let create = requests::create(TABLE, requests::settings(pb::RulesPreset::Pokerstars));
        self.client.tables.create_table(numbered!(self, create)).await.expect("a table");
        for seat in 1..=PLAYERS {
            self.client.wallets.deposit(numbered!(self, requests::deposit(seat, 1_000_000))).await.expect("a deposit");
            self.client.tables.take_seat(numbered!(self, requests::take_seat(seat, CHIPS))).await.expect("a seat");
        }
        self.client
            .fairness
            .set_card_key(numbered!(self, requests::set_card_key(KEYED, &[9; 32])))
            .await
            .expect("a key");
    }

    /// Fetches the hand during play. Successive values of `turn` cycle through the viewers and the calls that return a
    /// hand.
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

    /// Fetches the hand's history and records the response.
    async fn tell(&mut self, name: &str, hand_id: &str, as_player: &str) {
        let (hand_id, as_player) = (hand_id.to_owned(), as_player.to_owned());
        let told = self.client.histories.get_hand_history(pb::GetHandHistoryRequest { hand_id, as_player }).await;
        self.keep(name, "history", told);
    }

    /// Fetches the hand, its history, its proofs and its evidence as every viewer.
    async fn prove(&mut self, hand_id: &str) {
        for (name, as_player) in viewers() {
            let seen = self.client.dealer.get_hand(requests::get_hand(hand_id, &as_player)).await;
            self.keep(&name, "hand", seen);
            self.tell(&name, hand_id, &as_player).await;
            let proofs = self.client.fairness.get_card_proofs(requests::card_proofs(hand_id, &as_player)).await;
            self.keep(&name, "proofs", proofs);
            let evidence = self.client.log.get_evidence(requests::evidence(hand_id, &as_player)).await;
            self.keep(&name, "evidence", evidence);
        }
        let get = pb::GetHandRecordsRequest { hand_id: hand_id.to_owned(), page_size: 1000, ..Default::default() };
        let records = self.client.audits.get_hand_records(get).await;
        self.keep("auditor", "records", records);
        let latest = pb::ListHandsRequest { page_size: 2, ..pb::ListHandsRequest::default() };
        let listed = self.client.histories.list_hands(latest).await;
        self.keep("public", "hands", listed);
    }

    /// Exports the hand as each viewer who may see only the down cards that were shown.
    async fn export(&mut self, hand: &pb::Hand) {
        let start_time = hand.start_time.expect("a time");
        // The hand ID is generated shortly before the first record, and its timestamp has millisecond precision.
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
                let part = parts.message().in_time("a message").await.expect("a part").expect("the hand");
                assert_eq!(part.hand_count, 1, "{}", part.text);
                self.keep(&name, "export", Ok(Response::new(part)));
                // Drain the stream. Otherwise, whether the call is logged as cancelled would depend on timing.
                while parts.message().in_time("a message").await.expect("the rest").is_some() {}
            }
        }
    }

    /// Fetches the public view of the latest hand.
    async fn latest(&mut self) -> pb::Hand {
        let seen = self.client.tables.get_table(requests::get_table(TABLE)).await.expect("the table");
        let hand = seen.get_ref().table.as_ref().and_then(|table| table.hand.clone()).expect("a hand");
        self.keep("public", "table", Ok(seen));
        hand
    }

    /// Sends actions that are out of turn, stale or illegal, and records the errors, which are compared like other
    /// responses.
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
            let refused = self.client.dealer.act(numbered!(self, act)).await;
            self.keep("public", "refusal", refused);
        }
    }

    /// Opens the deck as an auditor, to check that this does not leak it into any other output.
    async fn open_deck(&mut self, hand_id: &str, quiet: bool) {
        let open = pb::OpenDeckRequest { quiet, ..requests::open_deck(hand_id) };
        self.client.audits.open_deck(numbered!(self, open)).await.expect("the deck");
        self.service.catch_up();
        let (opened_by, reason) = ("board".to_owned(), "a second look".to_owned());
        let open = numbered!(self, pb::OpenDeckOptions { opened_by, reason, quiet: !quiet, request_id: String::new() });
        let get = pb::GetEvidenceRequest { open_deck: Some(open), ..requests::evidence(hand_id, "") };
        self.client.log.get_evidence(get).await.expect("evidence with the deck");
    }

    /// Reads the whole feed and the list of deck openings. Access control is off, so the responses are those for an
    /// auditor.
    async fn read_log(&mut self) {
        self.service.catch_up();
        let checkpoint = self.client.log.get_checkpoint(pb::GetCheckpointRequest { old_size: 3 }).await;
        let mut left = checkpoint.as_ref().expect("a checkpoint").get_ref().size;
        self.keep("public", "checkpoint", checkpoint);
        let mut feed = self.client.log.watch_log(pb::WatchLogRequest::default()).await.expect("a stream").into_inner();
        let wait = async {
            while left > 0 {
                for entry in feed.message().await.expect("a message").expect("entries").entries {
                    self.keep("auditor", "feed", Ok(Response::new(entry)));
                    left -= 1;
                }
            }
        };
        wait.in_time("all entries").await;
        drop(feed);
        let openings = self.client.audits.list_deck_openings(pb::ListDeckOpeningsRequest::default()).await;
        assert!(openings.as_ref().is_ok_and(|list| !list.get_ref().openings.is_empty()), "{openings:?}");
        self.keep("auditor", "openings", openings);
    }

    /// Deals hand `number` and returns its ID.
    pub async fn deal(&mut self, number: i32) -> String {
        let dealt = self.client.dealer.deal(numbered!(self, requests::deal(number))).await.expect("a deal");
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
            self.client.tables.update_table(numbered!(self, update)).await.expect("updated");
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
            let acted = self.client.dealer.act(numbered!(self, pb::ActRequest { as_player, ..act })).await;
            assert!(acted.is_ok(), "{acted:?}");
            self.keep(&name, "hand", acted);
            if let Some(streams) = &mut streams {
                streams.hear(self).await;
            }
            hand = self.latest().await;
        }
        if opens(number) {
            self.prove(&hand.hand_id).await;
            let settled = self.client.dealer.settle(numbered!(self, requests::settle(&hand.hand_id))).await;
            self.keep("public", "hand", settled);
            if let Some(streams) = &mut streams {
                streams.hear(self).await;
            }
        }
        if let Some(streams) = streams {
            streams.end(self).await;
        }
        if number % 5 == 0 {
            self.open_deck(&hand.hand_id, number % 10 == 0).await;
        }
        self.service.catch_up();
        self.prove(&hand.hand_id).await;
        if !opens(number) {
            self.export(&hand).await;
        }
        for seat in hand.players.iter().filter(|seat| seat.stack < CHIPS / 2) {
            let added = self.client.tables.add_chips(numbered!(self, requests::add_chips(seat.seat, CHIPS))).await;
            self.keep("public", "table", added);
        }
    }
}

/// Plays one run and returns the responses. The service writes its log and telemetry to `folder`.
pub async fn run(folder: &Path, plan: &Plan) -> Vec<Answer> {
    let (service, address) = Service::start(folder, plan);
    let client = Client::connect(address).await.expect("a client");
    let (bots, with_streams) = (Bots::new(plan.seed), !plan.is_postgres());
    let mut playing = Playing { client, service, bots, with_streams, answers: Vec::new(), asked: 0 };
    playing.set_up().await;
    for number in (1..).take(plan.decks.len()) {
        playing.play(number).await;
    }
    playing.read_log().await;
    playing.service.end();
    playing.answers
}

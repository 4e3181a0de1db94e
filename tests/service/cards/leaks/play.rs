//! Plays the hands of one run, and records every response to a viewer who may not see all hidden cards.

use std::collections::BTreeMap;
use std::path::Path;

use prost::Message;
use razz_dealer::internal::client::{Client, view_of};
use razz_dealer::internal::lab::players::Bots;
use razz_dealer::pb;
use support::requests::{self, TABLE, player};
use support::secret_search::hex;
use support::wait::WithTimeout;
use tonic::{Response, Status};
use tonic_types::pb::ErrorInfo;

use super::body::{Body, RecordedResponse};
use super::responses::without_time;
use super::service::{Plan, Service};
use super::streams::Streams;
use crate::json::HttpClient;

const PLAYERS: i32 = 5;
/// The seat of the player with a card key, whose cards leave the service only sealed.
pub const KEYED_SEAT: i32 = 5;
const CHIPS: i64 = 300;
const FORMATS: [pb::ExportFormat; 4] =
    [pb::ExportFormat::Phh, pb::ExportFormat::Pokerstars, pb::ExportFormat::JsonLines, pb::ExportFormat::Csv];

pub struct RunDriver {
    pub client: Client,
    pub http: HttpClient,
    service: Service,
    bots: Bots,
    /// Whether each hand is also watched through streams. This is off on Postgres, where the dealer polls for other
    /// dealers' changes while a stream is open. The number of polls, and so of log lines, depends on the machine's
    /// speed.
    with_streams: bool,
    responses: Vec<RecordedResponse>,
    /// The number of request IDs used so far.
    request_count: u32,
}

/// Gives a request the run's next request ID. Request IDs are stored, so both runs must use the same ones.
macro_rules! numbered {
    ($playing:ident, $request:expr) => {{
        let mut request = $request;
        $playing.request_count += 1;
        request.request_id = format!("r{}", $playing.request_count);
        request
    }};
}

/// Formats all contents of an error. The metadata is sorted, because the order of a map on the wire is arbitrary.
fn describe_error(status: &Status) -> String {
    let all = tonic_types::pb::Status::decode(status.details()).expect("details");
    let detail = |detail: &prost_types::Any| match ErrorInfo::decode(&detail.value[..]) {
        Ok(info) if detail.type_url.ends_with("ErrorInfo") => {
            let mut metadata: BTreeMap<String, String> = info.metadata.into_iter().collect();
            metadata.entry("handId".to_owned()).and_modify(|id| *id = without_time(id));
            format!("{} {} {metadata:?}", info.domain, info.reason)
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
pub const fn has_open_deck(number: i32) -> bool {
    number % 4 == 1
}

impl RunDriver {
    /// Records a response for the comparison.
    pub fn record(&mut self, name: &str, kind: &'static str, response: Result<Response<impl Into<Body>>, Status>) {
        let body = response
            .map_or_else(|status| Body::Error(describe_error(&status)), |response| response.into_inner().into());
        self.responses.push(RecordedResponse { viewer: name.to_owned(), kind, body });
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
            .set_card_key(numbered!(self, requests::set_card_key(KEYED_SEAT, &[9; 32])))
            .await
            .expect("a key");
    }

    /// Fetches the hand during play. Successive values of `turn` cycle through the viewers and the calls that return a
    /// hand.
    async fn fetch_hand(&mut self, hand_id: &str, turn: usize) {
        let (name, as_player) = &viewers()[turn % viewers().len()];
        if turn.is_multiple_of(3) {
            let get = pb::GetTableRequest { as_player: as_player.clone(), ..requests::get_table(TABLE) };
            let seen = self.client.tables.get_table(get).await;
            return self.record(name, "table", seen);
        }

        let seen = self.client.dealer.get_hand(requests::get_hand(hand_id, as_player)).await;
        self.record(name, "hand", seen);
        if turn % 3 == 2 {
            self.fetch_history(name, hand_id, as_player).await;
        }
        if turn % 3 == 1 {
            let proofs = self.client.fairness.get_card_proofs(requests::card_proofs(hand_id, as_player)).await;
            self.record(name, "proofs", proofs);
        }
    }

    /// Fetches the hand's history and records the response.
    async fn fetch_history(&mut self, name: &str, hand_id: &str, as_player: &str) {
        let hand_id = hand_id.to_owned();
        let as_player = as_player.to_owned();
        let response = self.client.histories.get_hand_history(pb::GetHandHistoryRequest { hand_id, as_player }).await;
        self.record(name, "history", response);
    }

    /// Fetches the hand, its history, its proofs and its evidence as every viewer.
    async fn fetch_as_all_viewers(&mut self, hand_id: &str) {
        for (name, as_player) in viewers() {
            let seen = self.client.dealer.get_hand(requests::get_hand(hand_id, &as_player)).await;
            self.record(&name, "hand", seen);
            self.fetch_history(&name, hand_id, &as_player).await;
            let proofs = self.client.fairness.get_card_proofs(requests::card_proofs(hand_id, &as_player)).await;
            self.record(&name, "proofs", proofs);
            let evidence = self.client.log.get_evidence(requests::evidence(hand_id, &as_player)).await;
            self.record(&name, "evidence", evidence);
        }

        let get = pb::GetHandRecordsRequest { hand_id: hand_id.to_owned(), page_size: 1000, ..Default::default() };
        let records = self.client.audits.get_hand_records(get).await;
        self.record("auditor", "records", records);
        let latest = pb::ListHandsRequest { page_size: 2, ..pb::ListHandsRequest::default() };
        let listed = self.client.histories.list_hands(latest).await;
        self.record("public", "hands", listed);
    }

    /// Exports the hand as each viewer who may see only the down cards that were shown.
    async fn export(&mut self, hand: &pb::Hand) {
        let start_time = hand.start_time.expect("a time");
        // The hand ID is generated shortly before the first record, and its timestamp has millisecond precision.
        let later = |millis: i32| {
            let nanos = start_time.nanos + millis * 1_000_000;
            Some(prost_types::Timestamp { nanos, ..start_time }.normalized())
        };
        let start_time = later(-10);
        let end_time = later(1);
        let filter = Some(pb::HandFilter { start_time, end_time, ..pb::HandFilter::default() });

        let keyed = (format!("player {KEYED_SEAT}"), player(KEYED_SEAT));
        for (name, as_player) in viewers().into_iter().take(2).chain([keyed]) {
            for format in FORMATS {
                let format = format.into();
                let filter = filter.clone();
                let as_player = as_player.clone();
                let export = pb::ExportHandsRequest { format, filter, as_player, resume_token: String::new() };
                let mut parts = self.client.histories.export_hands(export).await.expect("an export").into_inner();
                let part = parts.message().with_timeout("a message").await.expect("a part").expect("the hand");
                assert_eq!(part.hand_count, 1, "{}", part.text);
                self.record(&name, "export", Ok(Response::new(part)));
                // Drain the stream. Otherwise, whether the call is logged as cancelled would depend on timing.
                while parts.message().with_timeout("a message").await.expect("the rest").is_some() {}
            }
        }
    }

    /// Fetches the public view of the latest hand.
    async fn latest_hand(&mut self) -> pb::Hand {
        let seen = self.client.tables.get_table(requests::get_table(TABLE)).await.expect("the table");
        let hand = seen.get_ref().table.as_ref().and_then(|table| table.hand.clone()).expect("a hand");
        self.record("public", "table", Ok(seen));
        hand
    }

    /// Sends actions that are out of turn, stale or illegal, and records the errors, which are compared like other
    /// responses.
    async fn send_invalid_actions(&mut self, hand: &pb::Hand, valid: &pb::ActRequest) {
        let legal = &hand.turn.as_ref().expect("a turn").legal_actions;
        let action = (1..=9).find(|code| legal.iter().all(|legal| legal.action != *code)).expect("not all are legal");
        let other = (1..=PLAYERS).map(player).find(|other| *other != valid.player_id).expect("another player");
        let wrong = [
            pb::ActRequest { player_id: other, ..valid.clone() },
            pb::ActRequest { expected_seq: valid.expected_seq - 1, ..valid.clone() },
            pb::ActRequest { action, ..valid.clone() },
            pb::ActRequest { action: 99, ..valid.clone() },
        ];

        for act in wrong {
            let refused = self.client.dealer.act(numbered!(self, act)).await;
            self.record("public", "refusal", refused);
        }
    }

    /// Opens the deck as an auditor, to check that this does not leak it into any other output.
    async fn open_deck(&mut self, hand_id: &str, quiet: bool) {
        let open = pb::OpenDeckRequest { quiet, ..requests::open_deck(hand_id) };
        self.client.audits.open_deck(numbered!(self, open)).await.expect("the deck");
        self.service.catch_up();

        let opened_by = "board".to_owned();
        let reason = "a second look".to_owned();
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
        self.record("public", "checkpoint", checkpoint);

        let mut feed = self.client.log.watch_log(pb::WatchLogRequest::default()).await.expect("a stream").into_inner();
        let wait = async {
            while left > 0 {
                for entry in feed.message().await.expect("a message").expect("entries").entries {
                    self.record("auditor", "feed", Ok(Response::new(entry)));
                    left -= 1;
                }
            }
        };
        wait.with_timeout("all entries").await;
        drop(feed);

        let openings = self.client.audits.list_deck_openings(pb::ListDeckOpeningsRequest::default()).await;
        assert!(openings.as_ref().is_ok_and(|list| !list.get_ref().openings.is_empty()), "{openings:?}");
        self.record("auditor", "openings", openings);
    }

    /// Deals hand `number` and returns its ID.
    pub async fn deal(&mut self, number: i32) -> String {
        let dealt = self.client.dealer.deal(numbered!(self, requests::deal(number))).await.expect("a deal");
        let hand_id = dealt.get_ref().hand.as_ref().expect("a hand").hand_id.clone();
        self.record("public", "hand", Ok(dealt));
        hand_id
    }

    async fn play_hand(&mut self, number: i32) {
        if has_open_deck(number) != has_open_deck(number - 1) {
            let settle_after = if has_open_deck(number) { requests::ONE_HOUR } else { None };
            let settings =
                pb::TableSettings { open_decks: has_open_deck(number), settle_after, ..pb::TableSettings::default() };
            let update = requests::update(settings, &["open_decks", "settle_after"]);
            self.client.tables.update_table(numbered!(self, update)).await.expect("updated");
        }

        let mut streams = None;
        if self.with_streams {
            streams = Some(Streams::watch_and_deal(self, number).await);
        } else {
            self.deal(number).await;
        }

        let mut hand = self.latest_hand().await;
        let mut turn = usize::try_from(number).expect("small");
        while let Some((seat, action)) = self.bots.choose(&view_of(&hand).expect("a view")) {
            turn += 1;
            self.fetch_hand(&hand.hand_id, turn).await;
            let act = requests::act(&hand, i32::from(seat.number()), action);
            if turn.is_multiple_of(5) {
                self.send_invalid_actions(&hand, &act).await;
            }

            let (name, as_player) = viewers()[turn / 2 % viewers().len()].clone();
            let acted = self.client.dealer.act(numbered!(self, pb::ActRequest { as_player, ..act })).await;
            assert!(acted.is_ok(), "{acted:?}");
            self.record(&name, "hand", acted);
            if let Some(streams) = &mut streams {
                streams.record_updates(self).await;
            }
            hand = self.latest_hand().await;
        }

        if has_open_deck(number) {
            self.fetch_as_all_viewers(&hand.hand_id).await;
            let settled = self.client.dealer.settle(numbered!(self, requests::settle(&hand.hand_id))).await;
            self.record("public", "hand", settled);
            if let Some(streams) = &mut streams {
                streams.record_updates(self).await;
            }
        }
        if let Some(streams) = streams {
            streams.record_resumed_stream(self).await;
        }

        if number % 5 == 0 {
            self.open_deck(&hand.hand_id, number % 10 == 0).await;
        }
        self.service.catch_up();
        self.fetch_as_all_viewers(&hand.hand_id).await;
        if !has_open_deck(number) {
            self.export(&hand).await;
        }

        for seat in hand.players.iter().filter(|seat| seat.stack < CHIPS / 2) {
            let added = self.client.tables.add_chips(numbered!(self, requests::add_chips(seat.seat, CHIPS))).await;
            self.record("public", "table", added);
        }
    }
}

/// Plays one run and returns the responses. The service writes its log and telemetry to `folder`.
pub async fn run(folder: &Path, plan: &Plan) -> Vec<RecordedResponse> {
    let (service, address) = Service::start(folder, plan);
    let client = Client::connect(address).await.expect("a client");
    let bots = Bots::new(plan.seed);
    let with_streams = !plan.is_postgres();
    let mut driver = RunDriver {
        client,
        http: HttpClient::new(address, true),
        service,
        bots,
        with_streams,
        responses: Vec::new(),
        request_count: 0,
    };

    driver.set_up().await;
    for number in (1..).take(plan.decks.len()) {
        driver.play_hand(number).await;
    }
    driver.read_log().await;

    driver.service.stop();
    driver.responses
}

//! Tests promise 3 for table managers and readers: searches the response to every API call for hidden cards, during and
//! after a hand.

use std::collections::BTreeSet;

use prost::Message;
use prost_reflect::{DescriptorPool, DynamicMessage, MethodDescriptor, Value};
use razz_dealer::internal::grpc::ROLES;
use razz_dealer::internal::identity::Role;
use razz_dealer::pb::{self, ActionType};
use support::codec::RawCodec;
use support::requests::{self, TABLE, fresh_id};
use support::test_server::down_cards;
use support::wait::WithTimeout;
use tonic::{Request, Status};

use crate::identity::auth_server::{AuthServer, issue_token, signing_key};

const NEW_TABLE: &str = "0198c0de-0000-7000-8000-0000000000b2";

/// Builds a request for `method` that succeeds if the caller's role and the table's state allow it.
fn build_request(method: &MethodDescriptor, hand: &pb::Hand, as_player: &str, format: i32) -> Vec<u8> {
    let settings = requests::settings(pb::RulesPreset::FullTilt);
    match method.name() {
        "CreateTable" => return requests::create(NEW_TABLE, settings).encode_to_vec(),
        "UpdateTable" => return requests::update(settings, &["stakes"]).encode_to_vec(),
        "ListBalances" => {
            let time = "2100-01-01T00:00:00Z".parse().ok();
            return pb::ListBalancesRequest { time, ..Default::default() }.encode_to_vec();
        }
        _ => {}
    }

    let mut message = DynamicMessage::new(method.input());
    let text = |text: &str| Value::String(text.to_owned());
    for field in method.input().fields() {
        let value = match (field.name(), method.name()) {
            ("table_id", _) => text(TABLE),
            ("hand_id", _) => text(&hand.hand_id),
            ("player_id", "TakeSeat" | "AddChips" | "LeaveSeat") => text("player-3"),
            ("player_id", _) => text("ann"),
            ("other_player_id", _) => text("bob"),
            ("as_player", _) => text(as_player),
            ("request_id", "ListTransfers") => continue,
            ("request_id", "Deal") => text("deal"),
            ("request_id" | "reason" | "opened_by", _) => text(&fresh_id()),
            ("after_hand", "CloseTable") => Value::Bool(hand.turn.is_none()),
            ("hand_number", _) => Value::I32(1),
            ("amount" | "buy_in", _) => Value::I64(10),
            ("format", _) => Value::EnumNumber(format),
            _ => continue,
        };
        message.set_field(&field, value);
    }
    message.encode_to_vec()
}

/// Calls `method` and returns the response messages. Only the first message of a `Watch` stream is read.
async fn call_as(
    server: &AuthServer,
    role: Role,
    method: &MethodDescriptor,
    request: Vec<u8>,
) -> Result<Vec<Value>, Status> {
    let mut raw = tonic::client::Grpc::new(server.channel().await);
    raw.ready().await.expect("ready");
    let mut request = Request::new(request);
    // The token has a player's name, which must not give staff access to that player's cards.
    let bearer = format!("Bearer {}", issue_token(&signing_key(1), &[role], "ann", 3600));
    request.metadata_mut().insert("authorization", bearer.parse().expect("a header"));

    let path = format!("/{}/{}", method.parent_service().full_name(), method.name()).parse().expect("a path");
    let mut stream = raw.server_streaming(request, path, RawCodec).await?.into_inner();

    let mut messages = Vec::new();
    while let Some(bytes) = stream.message().with_timeout("a message").await? {
        messages.push(Value::Message(DynamicMessage::decode(method.output(), &bytes[..]).expect("a message")));
        if method.name().starts_with("Watch") {
            break;
        }
    }
    Ok(messages)
}

/// Returns whether any string in `value` contains one of `cards`, alone or in a run of cards as in PHH. Other words are
/// ignored, because hashes and IDs can contain a card code by chance.
fn has_card(value: &Value, cards: &[String]) -> bool {
    let is_card =
        |code: &[u8]| matches!(code, [rank, suit] if b"23456789TJQKA".contains(rank) && b"shdc".contains(suit));
    match value {
        Value::Message(message) => message.fields().any(|(_, value)| has_card(value, cards)),
        Value::List(values) => values.iter().any(|value| has_card(value, cards)),
        Value::String(text) => text
            .split(|letter: char| !letter.is_ascii_alphanumeric() && !"+/=-_".contains(letter))
            .any(|word| word.as_bytes().chunks(2).all(is_card) && cards.iter().any(|card| word.contains(card))),
        _ => false,
    }
}

#[derive(Default)]
struct LeakSearch {
    /// The calls that succeeded for the table manager or the reader.
    succeeded: BTreeSet<String>,
    /// The calls whose response to a platform contained hidden cards, which shows that the search works.
    with_cards: BTreeSet<String>,
}

impl LeakSearch {
    async fn check_all_calls(&mut self, server: &AuthServer, hand: &pb::Hand) {
        server.dealer.log().catch_up().await.expect("the log");
        let mut platform = server.client(&[Role::Platform], "lobby").await;
        let mut hidden = Vec::new();
        for (place, player) in hand.players.iter().enumerate() {
            let own = platform.dealer.get_hand(requests::get_hand(&hand.hand_id, &player.player_id)).await;
            hidden.extend(down_cards(&own.expect("a hand").into_inner().hand.expect("a hand").players[place]));
        }

        let pool = DescriptorPool::decode(pb::FILE_DESCRIPTOR_SET).expect("descriptors");
        let methods: Vec<_> = pool.services().flat_map(|service| service.methods().collect::<Vec<_>>()).collect();
        for method in &methods {
            let has = |field| method.input().get_field_by_name(field).is_some();
            // There are four export formats.
            let last_format = if has("format") { 4 } else { 1 };
            for format in 1..=last_format {
                for as_player in ["", "ann"] {
                    for role in [Role::Reader, Role::TableManager] {
                        let response =
                            call_as(server, role, method, build_request(method, hand, as_player, format)).await;
                        self.succeeded.extend(response.is_ok().then(|| method.name().to_owned()));
                        let seen =
                            response.map_or_else(|status| Value::String(status.message().to_owned()), Value::List);
                        assert!(!has_card(&seen, &hidden), "{} has one of {hidden:?} for {role:?}", method.name());
                    }
                }
                if has("as_player")
                    && let Ok(seen) =
                        call_as(server, Role::Platform, method, build_request(method, hand, "ann", format)).await
                    && has_card(&Value::List(seen), &hidden)
                {
                    self.with_cards.insert(method.name().to_owned());
                }
            }
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn table_manager_and_reader_never_receive_hidden_cards() {
    let server = AuthServer::start().await;
    let mut hand = server.deal().await;
    let mut search = LeakSearch::default();
    let mut platform = server.client(&[Role::Platform, Role::Cashier], "lobby").await;
    platform.wallets.deposit(requests::deposit(3, 500)).await.expect("chips");

    while let Some(turn) = hand.turn.clone() {
        let mut preferred = vec![ActionType::BringIn, ActionType::Check, ActionType::Call];
        if hand.street() == pb::Street::Seventh {
            search.check_all_calls(&server, &hand).await;
            preferred = vec![ActionType::Bet, ActionType::Fold];
        }
        let action =
            preferred.into_iter().find(|choice| turn.legal_actions.iter().any(|legal| legal.action() == *choice));
        let act = pb::ActRequest {
            hand_id: hand.hand_id,
            player_id: turn.player_id,
            action: action.expect("an action").into(),
            expected_seq: hand.seq,
            request_id: fresh_id(),
            as_player: String::new(),
        };
        hand = platform.dealer.act(act).await.expect("an action").into_inner().hand.expect("a hand");
    }
    search.check_all_calls(&server, &hand).await;

    // The tournament calls are excluded, because a cash table cannot be paused.
    let allowed =
        ROLES.iter().filter(|(name, roles)| roles.contains(&Role::TableManager) && !name.ends_with("Tournament"));
    let allowed: BTreeSet<_> = allowed.filter_map(|(name, _)| Some(name.split_once('/')?.1.to_owned())).collect();
    assert_eq!(search.succeeded, allowed);
    let with_cards = "ExportHands GetCardProofs GetEvidence GetHand GetHandHistory GetTable WatchHand WatchTable";
    assert_eq!(Vec::from_iter(search.with_cards).join(" "), with_cards);
    server.stop().await;
}

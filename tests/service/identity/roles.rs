//! Tests the role table by calling every method with every role, both for the calling player and for another player.

use std::collections::BTreeMap;

use prost::Message;
use prost_reflect::{DescriptorPool, DynamicMessage, Kind, MessageDescriptor, Value};
use razz_dealer::client::reason;
use razz_dealer::grpc::ROLES;
use razz_dealer::identity::Role;
use razz_dealer::pb;
use support::codec::Raw;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::Channel;
use tonic::{Request, Status};

use super::guarded::{Guarded, TABLE, key, token};
use crate::json::{Http, descriptor};

const PACKAGE: &str = "razz.dealer.v1";
/// An ID that belongs to no table or hand.
const NOTHING: &str = "0198c0de-0000-7000-8000-0000000000ff";

/// The request fields that identify a player. A platform may set them to any player.
const PLAYERS: [&str; 2] = ["player_id", "as_player"];
/// The methods that return a hand to a player only if the player was dealt into it.
const OWN_HANDS: [&str; 2] = ["HistoryService/GetHandHistory", "LogService/GetEvidence"];

/// Returns every API method with the descriptor of its request.
pub fn methods() -> BTreeMap<String, MessageDescriptor> {
    let pool = DescriptorPool::decode(pb::FILE_DESCRIPTOR_SET).expect("descriptors");
    let services = pool.services().filter(|service| service.package_name() == PACKAGE).collect::<Vec<_>>();
    let methods = services.iter().flat_map(|service| {
        service.methods().map(|method| (format!("{}/{}", service.name(), method.name()), method.input()))
    });
    methods.collect()
}

/// Returns the roles that may call a method according to the `Callers:` line in its proto comment.
fn promised(name: &str) -> Vec<Role> {
    let (service, method) = name.split_once('/').expect("a service");
    let file = service.trim_end_matches("Service").to_lowercase();
    let path = format!("{}/proto/razz/dealer/v1/{file}_service.proto", support::root().display());
    let text = std::fs::read_to_string(&path).expect(&path);
    let (before, _) = text.split_once(&format!("rpc {method}(")).expect("the method");
    let (_, callers) = before.rsplit_once("// Callers: ").expect("a comment");
    let callers = callers.split("// Reasons").next().unwrap_or_default();
    let words: Vec<&str> = callers.split(|letter: char| !letter.is_ascii_alphabetic() && letter != '-').collect();
    Role::every().filter(|(_, name)| words.contains(name)).map(|(role, _)| role).collect()
}

#[test]
fn the_table_is_that_of_the_contract() {
    let table: BTreeMap<&str, &[Role]> = ROLES.iter().copied().collect();
    assert_eq!(table.len(), ROLES.len(), "a method is there twice");
    let methods = methods();
    for name in methods.keys() {
        let roles = table.get(&name[..]).unwrap_or_else(|| panic!("{name} is missing in the table of roles"));
        let (found, promised) = (|role| roles.contains(&role), promised(name));
        for (role, word) in Role::every() {
            assert_eq!(found(role), promised.contains(&role), "{name}: may a caller with the role {word} call it?");
        }
    }
    assert_eq!(table.keys().find(|name| !methods.contains_key(**name)), None, "there is no such method");
}

/// Builds a request in which only the table, hand and player IDs are set. Also returns whether the request has a field
/// that identifies a player.
fn request(kind: &MessageDescriptor, hand: &str, player: &str) -> (DynamicMessage, bool) {
    let (mut message, mut is_about_player) = (DynamicMessage::new(kind.clone()), false);
    for field in kind.fields() {
        let id = match field.name() {
            name if PLAYERS.contains(&name) => {
                is_about_player = true;
                player
            }
            "hand_id" => hand,
            "table_id" if hand == NOTHING => NOTHING,
            "table_id" => TABLE,
            "filter" => {
                let Kind::Message(filter) = field.kind() else { panic!("{field:?}") };
                let (filter, inner) = request(&filter, hand, player);
                is_about_player |= inner;
                message.set_field(&field, Value::Message(filter));
                continue;
            }
            _ => continue,
        };
        message.set_field(&field, Value::String(id.to_owned()));
    }
    (message, is_about_player)
}

/// Calls a method, and returns the error reason if access is denied or the method does not exist. Any other error means
/// that the caller was authorised. Also checks that the JSON call has the same outcome.
async fn refusal(
    (channel, http): &(Channel, Http),
    name: &str,
    message: &DynamicMessage,
    token: &str,
) -> Option<String> {
    let mut raw = tonic::client::Grpc::new(channel.clone());
    raw.ready().await.expect("ready");
    let path: PathAndQuery = format!("/{PACKAGE}.{name}").parse().expect("a path");
    let mut request = Request::new(message.encode_to_vec());
    if !token.is_empty() {
        request.metadata_mut().insert("authorization", format!("Bearer {token}").parse().expect("a header"));
    }
    let answer = raw.server_streaming(request, path, Raw).await;
    let error = answer.err();
    compare_json(http, name, message, token, error.as_ref()).await;
    let reason = error.map(|status| reason(&status));
    reason.filter(|reason| ["NOT_ALLOWED", "NOT_AUTHENTICATED", "METHOD_NOT_FOUND"].contains(&&reason[..]))
}

async fn compare_json(http: &Http, name: &str, message: &DynamicMessage, token: &str, error: Option<&Status>) {
    let (json, bearer) = (serde_json::to_string(message).expect("JSON"), format!("Bearer {token}"));
    let headers = [("content-type", "application/json"), ("authorization", &bearer)];
    let reply = http.post(name, &headers[..if token.is_empty() { 1 } else { 2 }], json).await;
    let method = descriptor(name);
    match error {
        _ if method.is_server_streaming() => reply.is_error(415, "gRPC or gRPC-Web, or receive webhooks"),
        Some(error) => reply.is_same_as(error),
        None => _ = reply.message(method.output()),
    }
}

/// Returns whether the API contract allows a caller with only `role` to make this call.
fn is_allowed(name: &str, role: Role, names_player: bool, is_own: bool, is_platform_only: bool) -> bool {
    let may_call = ROLES.iter().any(|(method, roles)| *method == name && roles.contains(&role));
    let may_name = match role {
        Role::Platform => true,
        Role::Player => is_own || !names_player,
        Role::Auditor | Role::Operator | Role::Cashier | Role::TableManager => !is_platform_only,
    };
    // An operator may withdraw only from the house wallet, which these requests never specify.
    may_call && may_name && (name, role) != ("WalletService/Withdraw", Role::Operator)
}

/// No request may reveal or do more than its caller is allowed (promise 3 in `docs/guarantees.md`). Unknown IDs get the
/// same response, so that callers cannot discover which IDs exist.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn every_method_with_every_role_about_oneself_and_others() {
    let scene = Guarded::start().await;
    let hand = scene.deal().await.hand_id;
    let channel = (scene.channel().await, Http::new(scene.address(), false));
    let tokens = Role::every().map(|(role, word)| {
        let name = if role == Role::Player { "ann" } else { word };
        (role, word, token(&key(1), &[role], name, 3600))
    });
    let tokens: Vec<_> = tokens.collect();
    for (name, kind) in methods() {
        for (hand, player) in [(&hand[..], "ann"), (&hand, "bob"), (NOTHING, "ann"), (NOTHING, "bob"), (&hand, "")] {
            let (message, names_player) = request(&kind, hand, player);
            let told = refusal(&channel, &name, &message, "").await;
            assert_eq!(told.as_deref(), Some("NOT_AUTHENTICATED"), "{name} without a token");
            let sets_viewer = !player.is_empty() && kind.get_field_by_name("as_player").is_some();
            for (role, word, token) in &tokens {
                let is_own = player != "bob";
                let mut allowed = is_allowed(&name, *role, names_player, is_own, sets_viewer);
                // Players may request only their own hands, and a hand that does not exist is not one of them.
                allowed &= !(OWN_HANDS.contains(&&name[..]) && (*role, hand) == (Role::Player, NOTHING));
                let expected = (!allowed).then_some("NOT_ALLOWED");
                let told = refusal(&channel, &name, &message, token).await;
                assert_eq!(told.as_deref(), expected, "{name} by a {word}, about {player:?} in hand {hand}");
            }
        }
    }
    drop(channel);
    scene.stop().await;
}

/// Only an operator can withdraw the rake, and an operator cannot withdraw from any other wallet.
#[tokio::test]
async fn the_wallet_of_the_house_belongs_to_the_operator() {
    let scene = Guarded::start().await;
    scene.deal().await;
    for (role, player, expected) in [
        (Role::Cashier, "ann", ""),
        (Role::Cashier, "house", "NOT_ALLOWED"),
        (Role::Operator, "ann", "NOT_ALLOWED"),
        (Role::Operator, "house", "BALANCE_TOO_LOW"),
    ] {
        let mut client = scene.client(&[role], "somebody").await;
        let (player_id, request_id) = (player.to_owned(), format!("{role:?}"));
        let withdraw = pb::WithdrawRequest { player_id, amount: 10, request_id, ..Default::default() };
        let refused = client.wallets.withdraw(withdraw).await.err().map(|status| reason(&status)).unwrap_or_default();
        assert_eq!(refused, expected, "{role:?} takes chips from {player}");
    }
    scene.stop().await;
}

//! Tests the role table by calling every method with every role, both for the calling player and for another player.

use std::collections::BTreeMap;

use prost::Message;
use prost_reflect::{DescriptorPool, DynamicMessage, Kind, MessageDescriptor, Value};
use razz_dealer::internal::grpc::ROLES;
use razz_dealer::internal::identity::Role;
use razz_dealer::pb;
use support::codec::RawCodec;
use support::errors::reason;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::Channel;
use tonic::{Request, Status};

use super::auth_server::{AuthServer, TABLE, issue_token, signing_key};
use crate::json::stream_client::{FORMATS, error_reason};
use crate::json::{HttpClient, method_descriptor};

const PACKAGE: &str = "razz.dealer.v1";
/// An ID that belongs to no table or hand.
const UNKNOWN_ID: &str = "0198c0de-0000-7000-8000-0000000000ff";

/// The reasons which mean that a call was not authorised.
const DENIALS: [&str; 3] = ["NOT_ALLOWED", "NOT_AUTHENTICATED", "METHOD_NOT_FOUND"];

/// The request fields that identify a player. A platform may set them to any player.
const PLAYER_FIELDS: [&str; 2] = ["player_id", "as_player"];
/// The methods that return a hand to a player only if the player was dealt into it.
const OWN_HAND_METHODS: [&str; 2] = ["HistoryService/GetHandHistory", "LogService/GetEvidence"];

/// Returns every API method with the descriptor of its request.
pub fn api_methods() -> BTreeMap<String, MessageDescriptor> {
    let pool = DescriptorPool::decode(pb::FILE_DESCRIPTOR_SET).expect("descriptors");
    let services = pool.services().filter(|service| service.package_name() == PACKAGE).collect::<Vec<_>>();
    let methods = services.iter().flat_map(|service| {
        service.methods().map(|method| (format!("{}/{}", service.name(), method.name()), method.input()))
    });
    methods.collect()
}

/// Returns the roles that may call a method according to the `Callers:` line in its proto comment.
fn documented_roles(name: &str) -> Vec<Role> {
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
fn allowed_roles_of_each_method_match_its_proto_comment() {
    let table: BTreeMap<&str, &[Role]> = ROLES.iter().copied().collect();
    assert_eq!(table.len(), ROLES.len(), "a method is there twice");
    let methods = api_methods();

    for name in methods.keys() {
        let roles = table.get(&name[..]).unwrap_or_else(|| panic!("{name} is missing in the table of roles"));
        let found = |role| roles.contains(&role);
        let documented = documented_roles(name);
        for (role, role_name) in Role::every() {
            assert_eq!(
                found(role),
                documented.contains(&role),
                "{name}: may a caller with the role {role_name} call it?"
            );
        }
    }

    assert_eq!(table.keys().find(|name| !methods.contains_key(**name)), None, "there is no such method");
}

#[test]
fn reader_may_call_only_methods_that_read_and_no_staff_or_audit_method() {
    for (name, _) in ROLES.iter().filter(|(_, roles)| roles.contains(&Role::Reader)) {
        let (service, method) = name.split_once('/').expect("a service");
        assert!(["Get", "List", "Watch", "Export"].iter().any(|verb| method.starts_with(verb)), "{name}");
        assert!(!["StaffService", "AuditService"].contains(&service), "{name}");
    }
}

/// Builds a request in which only the table, hand and player IDs are set. Also returns whether the request has a field
/// that identifies a player.
fn build_request(kind: &MessageDescriptor, hand: &str, player: &str) -> (DynamicMessage, bool) {
    let mut message = DynamicMessage::new(kind.clone());
    let mut is_about_player = false;
    for field in kind.fields() {
        let id = match field.name() {
            name if PLAYER_FIELDS.contains(&name) => {
                is_about_player = true;
                player
            }
            "hand_id" => hand,
            "table_id" if hand == UNKNOWN_ID => UNKNOWN_ID,
            "table_id" => TABLE,
            "filter" => {
                let Kind::Message(filter) = field.kind() else { panic!("{field:?}") };
                let (filter, inner) = build_request(&filter, hand, player);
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
/// that the caller was authorised. Also checks that the other protocols have the same outcome.
async fn denial_reason(
    (channel, http): &(Channel, HttpClient),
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

    let response = raw.server_streaming(request, path, RawCodec).await;
    let error = response.err();
    compare_json(http, name, message, token, error.as_ref()).await;
    let reason = error.map(|status| reason(&status));
    reason.filter(|reason| DENIALS.contains(&&reason[..]))
}

async fn compare_json(http: &HttpClient, name: &str, message: &DynamicMessage, token: &str, error: Option<&Status>) {
    let bearer = format!("Bearer {token}");
    let headers = [("content-type", "application/json"), ("authorization", &bearer)];
    let headers = if token.is_empty() { &headers[..1] } else { &headers[..] };
    let method = method_descriptor(name);

    if !method.is_server_streaming() {
        let reply = http.post(name, headers, serde_json::to_string(message).expect("JSON")).await;
        match error {
            Some(error) => reply.assert_matches_grpc(error),
            None => _ = reply.message(method.output()),
        }
        return;
    }

    let denial = |reason: String| DENIALS.contains(&&*reason).then_some(reason);
    for format in FORMATS {
        let first = http.open_stream(format, name, &headers[1..], message).await.next::<()>().await;
        let found = first.err().map(|error| error_reason(&error).to_owned());
        // Other errors can differ. For example, only one reconciliation runs at a time.
        assert_eq!(found.and_then(denial), error.map(reason).and_then(denial), "{name} as {format:?}");
    }
}

/// Returns whether the API contract allows a caller with only `role` to make this call.
fn is_allowed(name: &str, role: Role, names_player: bool, is_own: bool, is_platform_only: bool) -> bool {
    let may_call = ROLES.iter().any(|(method, roles)| *method == name && roles.contains(&role));
    let may_name = match role {
        Role::Platform => true,
        Role::Player => is_own || !names_player,
        Role::Auditor | Role::Operator | Role::Cashier | Role::TableManager | Role::Reader => !is_platform_only,
    };
    let needs_two_roles = name == "StaffService/SeizeChips";
    // An operator may withdraw only from the house wallet, which these requests never specify.
    may_call && may_name && !needs_two_roles && (name, role) != ("WalletService/Withdraw", Role::Operator)
}

/// No request may reveal or do more than its caller is allowed (promise 3 in `docs/guarantees.md`). Unknown IDs get the
/// same response, so that callers cannot discover which IDs exist.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs an optimised build: tests/run"]
async fn every_method_enforces_roles_and_player_identity() {
    let server = AuthServer::start().await;
    let hand = server.deal().await.hand_id;
    let channel = (server.channel().await, HttpClient::new(server.address(), false));
    let tokens = Role::every().map(|(role, role_name)| {
        let name = if role == Role::Player { "ann" } else { role_name };
        (role, role_name, issue_token(&signing_key(1), &[role], name, 3600))
    });
    let tokens: Vec<_> = tokens.collect();

    for (name, kind) in api_methods() {
        for (hand, player) in
            [(&hand[..], "ann"), (&hand, "bob"), (UNKNOWN_ID, "ann"), (UNKNOWN_ID, "bob"), (&hand, "")]
        {
            let (message, names_player) = build_request(&kind, hand, player);
            let denial = denial_reason(&channel, &name, &message, "").await;
            assert_eq!(denial.as_deref(), Some("NOT_AUTHENTICATED"), "{name} without a token");

            let sets_viewer = !player.is_empty() && kind.get_field_by_name("as_player").is_some();
            for (role, role_name, token) in &tokens {
                let is_own = player != "bob";
                let mut allowed = is_allowed(&name, *role, names_player, is_own, sets_viewer);
                // Players may request only their own hands, and a hand that does not exist is not one of them.
                allowed &= !(OWN_HAND_METHODS.contains(&&name[..]) && (*role, hand) == (Role::Player, UNKNOWN_ID));
                let expected = (!allowed).then_some("NOT_ALLOWED");
                let denial = denial_reason(&channel, &name, &message, token).await;
                assert_eq!(denial.as_deref(), expected, "{name} by a {role_name}, about {player:?} in hand {hand}");
            }
        }
    }

    drop(channel);
    server.stop().await;
}

/// Only an operator can withdraw the rake, and an operator cannot withdraw from any other wallet.
#[tokio::test]
async fn only_operator_can_withdraw_from_house_wallet() {
    let server = AuthServer::start().await;
    server.deal().await;

    for (role, player, expected) in [
        (Role::Cashier, "ann", ""),
        (Role::Cashier, "house", "NOT_ALLOWED"),
        (Role::Operator, "ann", "NOT_ALLOWED"),
        (Role::Operator, "house", "BALANCE_TOO_LOW"),
    ] {
        let mut client = server.client(&[role], "somebody").await;
        let player_id = player.to_owned();
        let request_id = format!("{role:?}");
        let withdraw = pb::WithdrawRequest { player_id, amount: 10, request_id, ..Default::default() };

        let refused = client.wallets.withdraw(withdraw).await.err().map_or_default(|status| reason(&status));
        assert_eq!(refused, expected, "{role:?} takes chips from {player}");
    }
    server.stop().await;
}

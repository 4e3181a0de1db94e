//! Makes every API call as an outsider to a private table, and checks that none reveals the table.

use prost::Message;
use prost_reflect::{DynamicMessage, Kind, MessageDescriptor, Value};
use razz_dealer::internal::identity::Role;
use razz_dealer::pb;
use support::codec::RawCodec;
use support::on_both_stores;
use support::requests::{LATEST_HAND, TABLE, UNKNOWN_ID, create, deal, fresh_id, player, settings, take_seat};
use support::test_dealer::TestDb;
use tonic::transport::Channel;
use tonic::{Request, Status};

use super::{AuthServer, Host, TABLE_NAME, player_client, private_settings};
use crate::identity::auth_server::{issue_token, signing_key};
use crate::identity::roles::api_methods;

const GUEST: i32 = 3;
const OUTSIDER: i32 = 4;
const PUBLIC_TABLE: &str = "0198c0de-0000-7000-8000-0000000000dd";

on_both_stores!(private_table_looks_nonexistent_to_outsider: slow, lists_and_exports_hide_private_table_from_outsider);

/// Builds a valid request, using only fields that a player may send.
fn build_request(kind: &MessageDescriptor, [table, hand]: [&str; 2], player: &str) -> DynamicMessage {
    let mut message = DynamicMessage::new(kind.clone());
    for field in kind.fields() {
        let value = match (field.name(), field.kind()) {
            ("player_id" | "as_player", _) => Value::String(player.to_owned()),
            ("table_id", _) => Value::String(table.to_owned()),
            ("hand_id", _) => Value::String(hand.to_owned()),
            ("request_id", _) if kind.name() != "ListTransfersRequest" => Value::String(fresh_id()),
            // The amount exceeds every balance, so that the call changes nothing.
            ("buy_in" | "amount", _) => Value::I64(9_999),
            ("expected_seq", _) => Value::I32(99),
            ("action" | "format", _) => Value::EnumNumber(1),
            ("cut" | "pledge", _) => Value::Bytes(vec![7; 32].into()),
            ("filter", Kind::Message(filter)) => Value::Message(build_request(&filter, [table, hand], "")),
            _ => continue,
        };
        message.set_field(&field, value);
    }
    message
}

/// Calls a method, and returns the first response message or the full error as text.
async fn call_method(channel: &Channel, name: &str, message: &DynamicMessage, token: &str) -> String {
    let mut raw = tonic::client::Grpc::new(channel.clone());
    raw.ready().await.expect("ready");
    let mut request = Request::new(message.encode_to_vec());
    request.metadata_mut().insert("authorization", format!("Bearer {token}").parse().expect("a header"));
    let path = format!("/razz.dealer.v1.{name}").parse().expect("a path");
    let first = async { raw.server_streaming(request, path, RawCodec).await?.into_inner().message().await };
    first
        .await
        .map_or_else(|error| describe_error(&error), |bytes| bytes.unwrap_or_default().escape_ascii().to_string())
}

/// Formats an error for comparison. The `ErrorInfo` is decoded because its metadata is a map, whose encoding has no
/// fixed order.
fn describe_error(error: &Status) -> String {
    let status = tonic_types::pb::Status::decode(error.details()).expect("details");
    let (first, others) = status.details.split_first().expect("a reason");
    let info = tonic_types::pb::ErrorInfo::decode(&first.value[..]).expect("an ErrorInfo");
    let metadata: std::collections::BTreeMap<_, _> = info.metadata.into_iter().collect();
    let others: Vec<_> = others.iter().map(|any| any.encode_to_vec().escape_ascii().to_string()).collect();
    format!("{:?}", (error.code(), error.message(), &status.message, info.reason, info.domain, metadata, others))
}

/// Returns the names of the calls that reveal the private table to player `number`. With the platform role, only calls
/// that have `as_player` are made.
async fn revealing_calls(server: &AuthServer, role: Role, number: i32, hand: &str) -> String {
    let channel = server.channel().await;
    let player = player(number);
    let mut revealing = Vec::new();
    let token = issue_token(&signing_key(1), &[role], &player, 3600);

    for (name, kind) in api_methods() {
        if role == Role::Platform && kind.get_field_by_name("as_player").is_none() {
            continue;
        }

        let [real, unknown] = [[TABLE, hand], [UNKNOWN_ID, LATEST_HAND]].map(|ids| build_request(&kind, ids, &player));
        let real = call_method(&channel, &name, &real, &token).await;
        let unknown = call_method(&channel, &name, &unknown, &token).await;
        assert!(!real.starts_with("InvalidArgument"), "{name}: {real}");

        let has_id = ["table_id", "hand_id", "filter"].iter().any(|field| kind.get_field_by_name(field).is_some());
        let differs = has_id && real.replace(TABLE, UNKNOWN_ID).replace(hand, LATEST_HAND) != unknown;
        if differs || [TABLE, hand, TABLE_NAME].iter().any(|secret| unknown.contains(secret)) {
            revealing.extend(name.rsplit('/').next().map(str::to_owned));
        }
    }
    revealing.join(" ")
}

async fn private_table_looks_nonexistent_to_outsider(db: &TestDb) {
    let server = AuthServer::with_store(db.store().await).await;
    let mut host = Host::open_table(&server, private_settings(&[GUEST])).await;
    let past = host.deal_hand(1).await;
    host.void_hand(&past).await;
    let open = host.deal_hand(2).await;

    for hand in [&past, &open] {
        for role in [Role::Player, Role::Platform] {
            assert_eq!(
                revealing_calls(&server, role, OUTSIDER, &hand.hand_id).await,
                "",
                "{role:?}, hand {}",
                hand.hand_number
            );
        }
    }

    // As a control, the same requests do reveal the table to a guest.
    let as_guest = "Act GetHand Cut GetCardProofs PledgeCut SetCardKey AddChips GetTable LeaveSeat SitIn SitOut \
               TakeSeat WatchHand WatchTable";
    assert_eq!(revealing_calls(&server, Role::Player, GUEST, &open.hand_id).await, as_guest);
    let for_guest = "Act GetHand GetCardProofs ExportHands GetHandHistory GetEvidence GetTable WatchHand WatchTable";
    assert_eq!(revealing_calls(&server, Role::Platform, GUEST, &past.hand_id).await, for_guest);

    drop(host);
    server.stop().await;
}

async fn lists_and_exports_hide_private_table_from_outsider(db: &TestDb) {
    let server = AuthServer::with_store(db.store().await).await;
    // The outsider's ID (player 4) is a prefix of a guest's ID (player 44).
    let mut host = Host::open_table(&server, private_settings(&[44, GUEST])).await;
    let hidden = host.deal_hand(1).await;
    host.void_hand(&hidden).await;

    // Each case has the caller, the seated player to filter by, and the number of listed tables.
    for (number, seated, expected) in
        [(1, None, 1), (GUEST, None, 1), (GUEST, Some(1), 1), (OUTSIDER, None, 0), (OUTSIDER, Some(1), 0)]
    {
        let player_id = seated.map_or_default(player);
        let list = pb::ListTablesRequest { page_size: 1, player_id, include_closed: true, ..Default::default() };
        let own =
            player_client(&server, number).await.tables.list_tables(list.clone()).await.expect("a page").into_inner();
        let shown = host.0.tables.list_tables(pb::ListTablesRequest { as_player: player(number), ..list }).await;

        assert_eq!((own.tables.len(), own.next_page_token.is_empty()), (expected, expected == 0), "player {number}");
        assert_eq!(shown.expect("a page").into_inner(), own);
    }

    // An export skips the hidden hand and continues with the next one.
    host.0.tables.create_table(create(PUBLIC_TABLE, settings(pb::RulesPreset::FullTilt))).await.expect("a table");
    for number in [1, 2] {
        let sit = pb::TakeSeatRequest { table_id: PUBLIC_TABLE.to_owned(), ..take_seat(number, 100) };
        host.0.tables.take_seat(sit).await.expect("a seat");
    }
    let public =
        host.0.dealer.deal(pb::DealRequest { table_id: PUBLIC_TABLE.to_owned(), ..deal(1) }).await.expect("a deal");
    let public = public.into_inner().hand.expect("a hand");
    host.void_hand(&public).await;

    let format = pb::ExportFormat::JsonLines.into();
    let export = pb::ExportHandsRequest { format, as_player: player(OUTSIDER), ..Default::default() };
    let mut stream = host.0.histories.export_hands(export).await.expect("begun").into_inner();
    let mut text = Vec::new();
    while let Some(part) = stream.message().await.expect("a part") {
        text.extend(part.encode_to_vec());
    }
    let text = String::from_utf8_lossy(&text);

    assert!(text.contains(&public.hand_id) && !text.contains(&hidden.hand_id), "{text}");

    // If a table's record is damaged, the dealer cannot read its guest list, so the store must hide the table.
    db.tamper("UPDATE table_records SET bytes = hash").await;
    let page = player_client(&server, OUTSIDER).await.tables.list_tables(pb::ListTablesRequest::default()).await;
    assert_eq!(page.expect("a page").into_inner().damaged_table_ids, [PUBLIC_TABLE]);

    drop((host, stream));
    server.stop().await;
}

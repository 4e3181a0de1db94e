//! Tests that a JSON call behaves like the same call over gRPC.

use prost::Message;
use prost_reflect::DynamicMessage;
use razz_dealer::internal::identity::Role;
use razz_dealer::pb;
use serde_json::json;
use support::command::free_address;
use support::wait::WithTimeout;
use tokio::io::{AsyncReadExt, AsyncWriteExt};

use super::{DEPOSIT, HttpClient, JSON, deposit_request, method_descriptor, start_server};
use crate::identity::auth_server::{AuthServer, issue_token, signing_key};
use crate::telemetry::prometheus::{http_request, metric_value};

#[tokio::test]
async fn deposit_retried_in_different_encodings_is_booked_once() {
    let metrics = free_address();
    let (_folder, serve) = start_server(&["--http-json", "--metrics-listen", &metrics.to_string()]);
    let headers = [("content-type", "Application/JSON; charset=utf-8"), ("connect-timeout-ms", "9999999999")];

    for http in HttpClient::both_versions(serve.addr()) {
        for amount in ["1000", "\"1000\"", "1000.0", "1e3", "0.1E+4", "10000e-1"] {
            let fields = format!(r#""player_id": "ann", "amount": {amount}, "requestId": "pay-17", "currency": null"#);
            let reply = http.post(DEPOSIT, &headers, format!("\u{feff}{{{fields}}}\r\n")).await;
            assert_eq!(reply.json()["wallet"]["balance"], "1000", "{reply:?}");
        }

        let reply =
            http.post(DEPOSIT, &[("content-type", "application/proto")], deposit_request().encode_to_vec()).await;
        let retried = serve.client().await.wallets.deposit(deposit_request()).await.expect("a retry").into_inner();
        assert_eq!(pb::DepositResponse::decode(reply.body), Ok(retried));

        for (player, balance) in [("ann", "1000"), ("bob", "0")] {
            let reply = http.post("WalletService/GetWallet", &[JSON], json!({"playerId": player}).to_string()).await;
            assert_eq!(reply.json()["wallet"]["balance"], balance, "{reply:?}");
        }
        assert_eq!(http.post("grpc.health.v1.Health/Check", &[JSON], "{}").await.json()["status"], "SERVING");
        http.post(DEPOSIT, &[JSON], "{").await.assert_error(400, "JSON");
    }

    // Each of the two HTTP versions has sent six deposits as JSON, one as protobuf, one over gRPC, and one invalid one.
    let (_, metrics) = http_request(metrics, "GET /metrics").await;
    for (status, count) in [("OK", 2 * (6 + 1 + 1)), ("INVALID_ARGUMENT", 2)] {
        let labels = [("rpc_method", "razz.dealer.v1.WalletService/Deposit"), ("rpc_response_status_code", status)];
        assert_eq!(metric_value(&metrics, "rpc_server_call_duration_seconds_count", &labels), Some(count), "{metrics}");
    }
}

#[tokio::test]
async fn json_views_and_errors_match_grpc() {
    let server = AuthServer::start().await;
    let hand = server.deal().await;
    let http = HttpClient::new(server.address(), true);

    for (role, name) in [(Role::Player, "ann"), (Role::Player, "bob"), (Role::Platform, "lobby")] {
        let bearer = format!("Bearer {}", issue_token(&signing_key(1), &[role], name, 3600));
        let headers = [JSON, ("authorization", &bearer)];
        let mut client = server.client(&[role], name).await;
        let post = async |method: &str, request: Vec<u8>| {
            let request = DynamicMessage::decode(method_descriptor(method).input(), &request[..]).expect("a request");
            http.post(method, &headers, serde_json::to_string(&request).expect("JSON")).await
        };

        let get = pb::GetHandRequest { hand_id: hand.hand_id.clone(), ..Default::default() };
        let view = post("DealerService/GetHand", get.encode_to_vec()).await;
        let view = view.message(method_descriptor("DealerService/GetHand").output()).transcode_to();
        assert_eq!(view, Ok(client.dealer.get_hand(get).await.expect("a view").into_inner()));

        // Every caller gets an error for this action, whose `expected_seq` is wrong.
        let act = pb::ActRequest {
            hand_id: hand.hand_id.clone(),
            player_id: "ann".into(),
            action: pb::ActionType::Check.into(),
            expected_seq: 9,
            request_id: "act".into(),
            ..Default::default()
        };
        let reply = post("DealerService/Act", act.encode_to_vec()).await;
        reply.assert_matches_grpc(&client.dealer.act(act).await.expect_err("refused"));
    }
}

/// Many clients send the body after the headers, so it may arrive after the dealer has rejected the request.
#[tokio::test]
async fn rejected_request_never_silently_closes_the_connection() {
    let server = AuthServer::start().await;
    let mut socket = tokio::net::TcpStream::connect(server.address()).await.expect("connected");
    let head = format!("POST /razz.dealer.v1.{DEPOSIT} HTTP/1.1\r\ncontent-type: {}\r\ncontent-length: 2\r\n", JSON.1);

    // Send a whole request, and then one whose body never comes. Both lack a token.
    socket.write_all(format!("{head}\r\n{{}}{head}\r\n").as_bytes()).await.expect("sent");
    let mut text = String::new();
    socket.read_to_string(&mut text).with_timeout("the end").await.expect("text");

    for (part, count) in [("HTTP/1.1 401", 2), ("www-authenticate: Bearer", 2), ("connection: close", 1)] {
        assert_eq!(text.matches(part).count(), count, "{part}: {text}");
    }
}

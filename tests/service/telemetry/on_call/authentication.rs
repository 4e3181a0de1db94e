//! Rejected tokens at the dealer and the console, and a rotation of token keys.

use razz_dealer::internal::engine::Micros;
use razz_dealer::internal::identity::{Caller, Role, TokenRules};
use razz_dealer::pb;
use serde_json::json;
use support::requests::{TABLE, get_table};
use support::test_dealer::TestDb;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;

use super::{Room, write_token_key};
use crate::identity::auth_server::{issue_token, now_micros, signing_key};

fn token_for_other_audience(name: &str) -> String {
    let caller = Caller::new(name, vec![Role::Platform], Some(Micros(i64::MAX / 2))).expect("a caller");
    let rules = TokenRules { audience: "other".to_owned(), issuer: None };
    signing_key(1).issue(&caller, &rules, Micros(now_micros())).expect("a token")
}

fn key_id(key: u8) -> String {
    json!(signing_key(key).public())["kid"].as_str().expect("an ID").to_owned()
}

#[tokio::test(flavor = "multi_thread")]
async fn rejected_token_is_logged_with_a_name_only_if_its_signature_is_valid() {
    let room = Room::start(TestDb::sqlite(), &[]);
    let signed = token_for_other_audience("shop");
    let signature = signed.rsplit('.').next().expect("a signature");
    let forged = format!("{}.{signature}", token_for_other_audience("boss").rsplit_once('.').expect("parts").0);
    let start_of_id = |key| Some(key_id(key).chars().take(16).collect::<String>());

    for (token, cause, caller, key_id) in [
        (signed.clone(), "WRONG_AUDIENCE", Some("shop"), start_of_id(1)),
        (issue_token(&signing_key(1), &[Role::Player], "ann", -5), "TOKEN_EXPIRED", Some("ann"), start_of_id(1)),
        (issue_token(&signing_key(2), &[Role::Player], "bob", 60), "UNKNOWN_KEY", None, start_of_id(2)),
        (forged, "WRONG_SIGNATURE", None, start_of_id(1)),
        ("SECRET.SECRET.SECRET".to_owned(), "TOKEN_UNREADABLE", None, None),
    ] {
        room.client_with_token(&token).await.tables.get_table(get_table(TABLE)).await.expect_err(cause);

        let line = room.wait_for_line(json!({ "cause": cause, "caller": caller, "key_id": key_id })).await;
        assert_eq!([&line["message"], &line["peer"]], ["authentication failed", "127.0.0.1"]);
        assert!(token.split('.').all(|part| !room.serve.log().contains(part)), "{cause}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn rotation_is_logged_with_its_keys_and_the_stream_that_it_ends() {
    let room = Room::start(TestDb::sqlite(), &[]);
    let (mut lobby, _) = room.deal(None).await;
    let request = pb::WatchTableRequest { table_id: TABLE.to_owned(), ..Default::default() };
    let _stream = lobby.watch.watch_table(request).await.expect("a stream");

    write_token_key(&room.folder, 2);

    room.wait_for_line(json!({ "added": key_id(2), "removed": key_id(1) })).await;
    let line = room.wait_for_line(json!({ "message": "stream ended by the dealer" })).await;
    assert_eq!([&line["cause"], &line["caller"], &line["table"]], ["UNKNOWN_KEY", "lobby", TABLE]);
}

#[tokio::test(flavor = "multi_thread")]
async fn failed_sign_in_is_logged_with_the_visitors_address() {
    let room = Room::start(TestDb::sqlite(), &["--console", "127.0.0.1:0"]);
    let serving = room.wait_for_line(json!({ "message": "serving" })).await;
    let host = serving["console"].as_str().expect("a URL").trim_start_matches("http://").trim_end_matches('/');
    let form = format!("token={}", token_for_other_audience("shop"));
    let headers = format!("Host: {host}\r\nOrigin: http://{host}\r\nContent-Length: {}", form.len());

    let mut socket = TcpStream::connect(host).await.expect("the console");
    socket.write_all(format!("POST /sign-in HTTP/1.1\r\n{headers}\r\n\r\n{form}").as_bytes()).await.expect("sent");

    let line = json!({ "message": "authentication failed at the console", "peer": "127.0.0.1" });
    assert!(room.wait_for_line(line).await["error"].to_string().contains("another audience"));
}

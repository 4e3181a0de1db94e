//! Tests how a gRPC-Web stream ends when its caller loses access.

use razz_dealer::internal::grpc::ConnectionSettings;
use razz_dealer::internal::identity::Role;
use razz_dealer::pb;
use support::http2::grpc_frame;
use support::wait::WithTimeout;
use tokio::net::TcpStream;
use tonic::Code;
use tonic::codegen::http::Request;

use super::auth_server::{AuthServer, TABLE, issue_token, signing_key};
use crate::staff::revoke;

/// gRPC-Web sends the status as data, so the server polls the response again after it.
#[tokio::test(flavor = "multi_thread")]
async fn grpc_web_stream_ends_cleanly_when_its_token_is_revoked() {
    const ORIGIN: &str = "https://poker.example";
    let settings = ConnectionSettings { web_origins: vec![ORIGIN.to_owned()], ..ConnectionSettings::default() };
    let server = AuthServer::with_settings(settings).await;
    server.deal().await;
    let socket = TcpStream::connect(server.address()).await.expect("the server listens");
    let (mut calls, connection) = h2::client::handshake(socket).await.expect("HTTP/2");
    let connection = tokio::spawn(connection);
    let request = Request::post("http://127.0.0.1/razz.dealer.v1.WatchService/WatchTable")
        .header("origin", ORIGIN)
        .header("content-type", "application/grpc-web+proto")
        .header("authorization", format!("Bearer {}", issue_token(&signing_key(1), &[Role::Player], "cat", 3600)));
    let (response, mut upload) = calls.send_request(request.body(()).expect("a request"), false).expect("a call");
    let watch = pb::WatchTableRequest { table_id: TABLE.to_owned(), ..Default::default() };
    upload.send_data(grpc_frame(&watch), true).expect("sent");
    let mut body = response.with_timeout("the response").await.expect("a stream").into_body();

    server.client(&[Role::Operator], "desk").await.staff.revoke_tokens(revoke("cat")).await.expect("revoked");
    let mut bytes = Vec::new();
    let read_to_end = async {
        while let Some(data) = body.data().await {
            bytes.extend(data.expect("the stream is not reset"));
        }
    };
    read_to_end.with_timeout("the end of the stream").await;

    let text = String::from_utf8_lossy(&bytes);
    assert_eq!(text.matches(&format!("grpc-status:{}", i32::from(Code::Unauthenticated))).count(), 1, "{text}");
    assert!(text.contains("revoked"), "{text}");
    assert_eq!(body.trailers().await.expect("a clean end"), None, "there is no second status");
    connection.abort();
    server.stop().await;
}

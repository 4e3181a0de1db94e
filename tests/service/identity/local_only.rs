//! A dealer without access control takes calls only from its own machine, unless it is told to trust its callers.

use std::future::ready;
use std::net::SocketAddr;
use std::sync::Arc;

use razz_dealer::internal::dealer::{Dealer, Decks};
use razz_dealer::internal::grpc::{self, Callers, Incoming};
use razz_dealer::internal::identity::Role;
use razz_dealer::internal::world::World;
use razz_dealer::pb;
use razz_dealer::pb::wallet_service_client::WalletServiceClient;
use support::errors::assert_error;
use support::requests::deposit;
use support::test_dealer::{TestDb, sealing_key};
use support::wait::WithTimeout;
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::{TcpListener, TcpStream};
use tonic::transport::{Channel, Endpoint};
use tonic::{Request, Status};
use tonic_health::pb::HealthCheckRequest;
use tonic_health::pb::health_client::HealthClient;

use super::auth_server::{AuthServer, issue_token, signing_key};
use crate::json::{HttpClient, JSON, start_server};

const WRONG_HOST: &str = "PermissionDenied NOT_ALLOWED cause=WRONG_HOST";
const FORWARDING_HEADERS: [&str; 6] =
    ["forwarded", "via", "x-forwarded-for", "x-forwarded-host", "x-forwarded-proto", "x-real-ip"];

/// Connects to `address`, but names `host` in each request.
async fn connect_as(address: SocketAddr, host: &str) -> Channel {
    let endpoint = Endpoint::from_shared(format!("http://{address}")).expect("an address");
    endpoint.origin(format!("http://{host}").parse().expect("a host")).connect().await.expect("a connection")
}

async fn send_deposit(address: SocketAddr, host: &str, headers: &[(&'static str, &str)]) -> Result<(), Status> {
    let mut request = Request::new(deposit(1, 5));
    for (name, value) in headers {
        request.metadata_mut().insert(*name, value.parse().expect("a header"));
    }
    WalletServiceClient::new(connect_as(address, host).await).deposit(request).await.map(drop)
}

#[tokio::test]
async fn grpc_call_through_a_proxy_or_under_a_public_name_books_nothing() {
    let (_folder, serve) = start_server(&[]);

    for host in ["poker.example", "localhost.poker.example:443", "127.0.0.1.poker.example", "192.0.2.1:50051"] {
        assert_error(&send_deposit(serve.addr(), host, &[]).await.expect_err(host), WRONG_HOST);
    }
    for name in FORWARDING_HEADERS {
        assert_error(&send_deposit(serve.addr(), "localhost", &[(name, "a")]).await.expect_err(name), WRONG_HOST);
    }

    let wallets = serve.client().await.wallets.list_wallets(pb::ListWalletsRequest::default()).await;
    assert_eq!(wallets.expect("a list").into_inner().wallets, []);
}

#[tokio::test]
async fn json_and_grpc_web_calls_through_a_proxy_are_rejected() {
    let (_folder, serve) = start_server(&["--http-json", "--grpc-web-origin", "https://poker.example"]);
    let http1 = HttpClient::new(serve.addr(), false);
    let web = ("content-type", "application/grpc-web+proto");

    for header in [("host", "poker.example"), ("x-forwarded-for", "192.0.2.1")] {
        let json = http1.post("WalletService/ListWallets", &[JSON, header], "{}").await;
        let grpc_web = http1.post("WalletService/ListWallets", &[web, header], vec![0; 5]).await;

        json.assert_error(403, "--trust-callers");
        assert!(format!("{grpc_web:?}").contains(r#""razz-reason": "NOT_ALLOWED""#), "{grpc_web:?}");
    }
}

#[tokio::test]
async fn each_name_of_loopback_is_served() {
    let (_folder, serve) = start_server(&[]);

    for host in ["localhost", "LocalHost:1", "127.0.0.1", "127.8.9.10:1", "[::1]:1", "[::ffff:127.0.0.1]", "0.0.0.0:1"]
    {
        send_deposit(serve.addr(), host, &[]).await.expect(host);
    }
}

#[tokio::test]
async fn dealer_is_not_ready_for_a_proxy_whose_calls_it_rejects() {
    let (_folder, local) = start_server(&[]);
    let (_other_folder, trusting) = start_server(&["--trust-callers"]);

    for (serve, path, status) in [(&local, "/healthz", 200), (&local, "/readyz", 503), (&trusting, "/readyz", 200)] {
        let mut socket = TcpStream::connect(serve.addr()).await.expect("a connection");
        let request = format!("GET {path} HTTP/1.0\r\nHost: poker.example\r\nVia: 1.1 proxy\r\n\r\n");
        socket.write_all(request.as_bytes()).await.expect("sent");

        let mut response = String::new();
        socket.read_to_string(&mut response).with_timeout("a response").await.expect("a response");
        assert!(response.starts_with(&format!("HTTP/1.0 {status}")), "{path}: {response}");
    }
    let mut health = HealthClient::new(connect_as(local.addr(), "poker.example").await);
    assert_error(&health.check(HealthCheckRequest::default()).await.expect_err("a public name"), WRONG_HOST);
}

#[tokio::test]
async fn dealer_with_tokens_or_trusted_callers_is_served_through_a_proxy() {
    let (_folder, trusting) = start_server(&["--trust-callers"]);
    let with_tokens = AuthServer::start().await;
    let token = format!("Bearer {}", issue_token(&signing_key(1), &[Role::Cashier], "desk", 3600));

    for address in [trusting.addr(), with_tokens.address()] {
        let headers = [("x-forwarded-for", "192.0.2.1"), ("authorization", &token)];
        send_deposit(address, "poker.example", &headers).await.expect("booked");
    }
    with_tokens.stop().await;
}

#[tokio::test]
async fn embedded_dealer_beyond_loopback_needs_explicit_callers() {
    let db = TestDb::sqlite();
    let dealer = Arc::new(Dealer::new(db.store().await, World::system(), sealing_key(1), Decks::OsEntropy));
    let listen = async || Incoming::from(TcpListener::bind("0.0.0.0:0").await.expect("a port"));

    let by_default = grpc::serve(listen().await, Arc::clone(&dealer), ready(())).await;
    let explicit = grpc::serve(listen().await.with_callers(Callers::anybody()), dealer, ready(())).await;

    assert!(by_default.expect_err("no callers").to_string().contains("with_callers"));
    explicit.expect("served");
}

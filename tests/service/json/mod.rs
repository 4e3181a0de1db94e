//! Tests JSON and Connect calls. `identity::roles` compares them with gRPC for every method and role.

mod calls;
pub mod compression;
mod connections;
mod rejected_requests;
pub mod stream_client;
mod streams;

use std::net::SocketAddr;
use std::sync::LazyLock;

use base64::Engine;
use base64::engine::general_purpose::STANDARD_NO_PAD;
use http_body_util::{BodyExt, Full};
use hyper::body::{Bytes, Incoming};
use hyper::{HeaderMap, Request, Response};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use prost::Message;
use prost_reflect::{DescriptorPool, DynamicMessage, MessageDescriptor, MethodDescriptor};
use razz_dealer::pb;
use serde_json::Value;
use support::command::{ServeProcess, command};
use support::errors::reason;
use support::http2::Route;
use support::wait::WithTimeout;
use tonic::body::Body;
use tonic::{Code, Status};

pub const JSON: (&str, &str) = ("content-type", "application/json");
const DEPOSIT: &str = "WalletService/Deposit";
pub const WATCH_TABLE: &str = "WatchService/WatchTable";

pub fn method_descriptor(name: &str) -> MethodDescriptor {
    static POOL: LazyLock<DescriptorPool> = LazyLock::new(|| {
        let files = [pb::FILE_DESCRIPTOR_SET, tonic_health::pb::FILE_DESCRIPTOR_SET].concat();
        DescriptorPool::decode(&files[..]).expect("descriptors")
    });
    let (service, name) = name.split_once('/').expect("a service");
    let service = POOL.services().find(|it| it.full_name().ends_with(service)).expect(service);
    service.methods().find(|method| method.name() == name).expect(name)
}

pub fn start_server(options: &[&str]) -> (tempfile::TempDir, ServeProcess) {
    let folder = tempfile::tempdir().expect("a folder");
    let database = folder.path().join("x.db").display().to_string();
    let arguments = [&["serve", "--listen", "127.0.0.1:0", "--database", &database, "--log-json"], options].concat();
    (folder, ServeProcess::spawn(command(&arguments)))
}

fn deposit_request() -> pb::DepositRequest {
    pb::DepositRequest { player_id: "ann".into(), amount: 1000, request_id: "pay-17".into(), ..Default::default() }
}

pub fn watch_request() -> pb::WatchTableRequest {
    pb::WatchTableRequest { table_id: support::requests::TABLE.to_owned(), ..Default::default() }
}

async fn assert_no_wallets(serve: &ServeProcess) {
    let list = serve.client().await.wallets.list_wallets(pb::ListWalletsRequest::default()).await;
    assert_eq!(list.expect("a list").into_inner().wallets, []);
}

pub struct HttpClient(Client<HttpConnector, Body>, SocketAddr);

#[derive(Debug)]
pub struct HttpResponse {
    pub status: u16,
    pub headers: HeaderMap,
    body: Bytes,
}

impl HttpClient {
    pub fn new(address: SocketAddr, is_http2: bool) -> HttpClient {
        HttpClient::with_route(&address.into(), is_http2)
    }

    fn with_route(route: &Route, is_http2: bool) -> HttpClient {
        let mut connector = HttpConnector::new();
        connector.set_local_address(Some(route.from));
        connector.set_nodelay(true);
        HttpClient(Client::builder(TokioExecutor::new()).http2_only(is_http2).build(connector), route.to)
    }

    pub fn both_versions(address: SocketAddr) -> [HttpClient; 2] {
        [false, true].map(|is_http2| HttpClient::new(address, is_http2))
    }

    pub async fn post(&self, name: &str, headers: &[(&str, &str)], body: impl Into<Bytes>) -> HttpResponse {
        self.send("POST", name, headers, Body::new(Full::new(body.into()))).await
    }

    /// Sends a request without a body to any path, and returns the status.
    pub async fn probe(&self, verb: &str, path: &str) -> u16 {
        let request = Request::builder().method(verb).uri(format!("http://{}{path}", self.1)).body(Body::empty());
        let response = self.0.request(request.expect("a request")).with_timeout("a response").await;
        response.expect("a response").status().as_u16()
    }

    async fn start(&self, verb: &str, name: &str, headers: &[(&str, &str)], body: Body) -> Response<Incoming> {
        let package = if name.contains('.') { "" } else { "razz.dealer.v1." };
        let request = Request::builder().method(verb).uri(format!("http://{}/{package}{name}", self.1));
        let request = headers.iter().fold(request, |request, (name, value)| request.header(*name, *value));
        self.0.request(request.body(body).expect("a request")).with_timeout("a response").await.expect("a response")
    }

    async fn send(&self, verb: &str, name: &str, headers: &[(&str, &str)], body: Body) -> HttpResponse {
        let (head, body) = self.start(verb, name, headers, body).await.into_parts();
        let body = body.collect().with_timeout("a body").await.expect("a body").to_bytes();
        HttpResponse { status: head.status.as_u16(), headers: head.headers, body }
    }
}

impl HttpResponse {
    pub fn json(&self) -> Value {
        assert_eq!(self.headers[JSON.0], JSON.1, "{self:?}");
        serde_json::from_slice(&self.body).expect("JSON")
    }

    pub fn message(&self, descriptor: MessageDescriptor) -> DynamicMessage {
        assert_eq!(self.status, 200, "{self:?}");
        DynamicMessage::deserialize(descriptor, self.json()).expect("the message")
    }

    #[track_caller]
    pub fn assert_error(&self, status: u16, expected_text: &str) {
        let has_text = self.json()["message"].as_str().is_some_and(|message| message.contains(expected_text));
        assert!(self.status == status && has_text, "expected {status} and {expected_text:?}: {self:?}");
        assert!(self.headers.contains_key("razz-reason") && self.body.len() < 4096, "{self:?}");
    }

    /// Asserts that this response has the same code, message and details as the gRPC `error`.
    pub fn assert_matches_grpc(&self, error: &Status) {
        let (code, status) = match error.code() {
            Code::InvalidArgument => ("invalid_argument", 400),
            Code::FailedPrecondition => ("failed_precondition", 400),
            Code::Unauthenticated => ("unauthenticated", 401),
            Code::PermissionDenied => ("permission_denied", 403),
            Code::NotFound => ("not_found", 404),
            Code::Aborted => ("aborted", 409),
            Code::Unimplemented => ("unimplemented", 501),
            Code::Unavailable => ("unavailable", 503),
            _ => panic!("{error:?}"),
        };

        self.assert_error(status, error.message());
        let json = self.json();
        assert_eq!(json["code"], code);
        assert_eq!(self.headers["razz-reason"], reason(error));
        assert_eq!(error.metadata().get("razz-reason").expect("the reason as metadata"), &reason(error));
        assert_eq!(json["details"][0]["debug"]["reason"], reason(error));

        let details = tonic_types::pb::Status::decode(error.details()).expect("details").details;
        // Skip the first detail, which holds the reason, because its metadata is encoded in no fixed order.
        for (index, any) in details.iter().enumerate().skip(1) {
            let detail = &json["details"][index];
            assert_eq!(detail["type"].as_str(), any.type_url.rsplit('/').next());
            assert!(detail["value"] == STANDARD_NO_PAD.encode(&any.value) && detail["debug"].is_object(), "{detail}");
        }
    }
}

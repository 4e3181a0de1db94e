//! A fuzz target that sends raw request bytes to a running service.

use std::sync::{LazyLock, Mutex, PoisonError};

use razz_dealer::internal::grpc::ROLES;
use razz_dealer::pb;
use support::codec::RawCodec;
use support::errors::reason;
use support::requests::LATEST_HAND;
use support::test_server::{StateSnapshot, TestServer};
use support::wait::WithTimeout;
use tokio::runtime::Runtime;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::Channel;
use tonic::{Code, Request, Status};

/// A service with a table and a hand in play.
struct FuzzedService {
    server: TestServer,
    channel: Channel,
    state: StateSnapshot,
}

impl FuzzedService {
    async fn start() -> FuzzedService {
        let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
        server.deal().await;
        let channel = server.channel().await;
        let state = server.snapshot().await;
        FuzzedService { server, channel, state }
    }

    /// Sends one request. `data` is the method's name, a line feed, and the message. The placeholder [`LATEST_HAND`] in
    /// the message is replaced by the ID of the latest hand.
    async fn send(&mut self, data: &[u8]) {
        let mut parts = data.splitn(2, |&byte| byte == b'\n');
        let name = parts.next().unwrap_or_default();
        let bytes = parts.next().unwrap_or_default();
        let Some((method, _)) = ROLES.iter().find(|(method, _)| method.as_bytes() == name) else { return };
        let hand = self.state.table.as_ref().and_then(|table| table.hand.as_ref()).map(|hand| hand.hand_id.clone());
        let bytes = replace_bytes(bytes, LATEST_HAND.as_bytes(), hand.unwrap_or_default().as_bytes());

        let response = call_raw(&self.channel, method, bytes).await;
        let state = self.server.snapshot().await;

        if let Err(status) = response {
            let has_reason = !reason(&status).is_empty() && !status.message().is_empty();
            let is_server_error =
                matches!(status.code(), Code::Internal | Code::Unknown | Code::DataLoss | Code::Unavailable);
            assert!(has_reason && !is_server_error, "{method}: {status:?}");
            assert_eq!(state, self.state, "{method} was refused, and has changed something");
        }
        self.state = state;
    }

    /// Whether the table is missing, is closed or has fewer than three players.
    fn needs_restart(&self) -> bool {
        self.state
            .table
            .as_ref()
            .is_none_or(|table| table.status() == pb::TableStatus::Closed || table.players.len() < 3)
    }
}

/// Calls a method, and reads the first message of its response.
async fn call_raw(channel: &Channel, method: &str, bytes: Vec<u8>) -> Result<(), Status> {
    let mut raw = tonic::client::Grpc::new(channel.clone());
    raw.ready().await.expect("ready");
    let path: PathAndQuery = format!("/razz.dealer.v1.{method}").parse().expect("a path");
    raw.server_streaming(Request::new(bytes), path, RawCodec)
        .await?
        .into_inner()
        .message()
        .with_timeout("a message")
        .await
        .map(drop)
}

/// Replaces every occurrence of `part` with `by`, provided that both have the same length.
fn replace_bytes(bytes: &[u8], part: &[u8], by: &[u8]) -> Vec<u8> {
    let mut bytes = bytes.to_vec();
    if part.len() == by.len() {
        while let Some(at) = bytes.windows(part.len()).position(|window| window == part) {
            bytes[at..at + by.len()].copy_from_slice(by);
        }
    }
    bytes
}

static SERVICE: LazyLock<(Runtime, Mutex<Option<FuzzedService>>)> =
    LazyLock::new(|| (Runtime::new().expect("a runtime"), Mutex::default()));

/// Sends one request. The service is reused for the next input as long as it has an open table with at least three
/// players.
pub fn requests(data: &[u8]) {
    let (runtime, running) = &*SERVICE;
    let mut running = running.lock().unwrap_or_else(PoisonError::into_inner);
    runtime.block_on(async {
        // Take the service out of the slot, so that it is not reused after a panic.
        let mut service = match running.take().filter(|running| !running.needs_restart()) {
            Some(service) => service,
            None => FuzzedService::start().await,
        };
        service.send(data).await;
        *running = Some(service);
    });
}

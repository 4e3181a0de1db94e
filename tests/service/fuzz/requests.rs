//! A fuzz target that sends raw request bytes to a running service.

use std::sync::{LazyLock, Mutex, PoisonError};

use razz_dealer::client::reason;
use razz_dealer::grpc::ROLES;
use razz_dealer::pb;
use support::codec::Raw;
use support::requests::HAND;
use support::scene::{Scene, State};
use support::wait::InTime;
use tokio::runtime::Runtime;
use tonic::codegen::http::uri::PathAndQuery;
use tonic::transport::Channel;
use tonic::{Code, Request, Status};

/// A service with a table and a hand in play.
struct Running {
    scene: Scene,
    channel: Channel,
    state: State,
}

impl Running {
    async fn start() -> Running {
        let mut scene = Scene::seated(pb::RulesPreset::Pokerstars, false).await;
        scene.deal().await;
        let (channel, state) = (scene.channel().await, scene.state().await);
        Running { scene, channel, state }
    }

    /// Sends one request. `data` is the method's name, a line feed, and the message. The placeholder [`HAND`] in the
    /// message is replaced by the ID of the latest hand.
    async fn send(&mut self, data: &[u8]) {
        let mut parts = data.splitn(2, |&byte| byte == b'\n');
        let (name, bytes) = (parts.next().unwrap_or_default(), parts.next().unwrap_or_default());
        let Some((method, _)) = ROLES.iter().find(|(method, _)| method.as_bytes() == name) else { return };
        let hand = self.state.table.as_ref().and_then(|table| table.hand.as_ref()).map(|hand| hand.hand_id.clone());
        let bytes = replaced(bytes, HAND.as_bytes(), hand.unwrap_or_default().as_bytes());
        let answer = call(&self.channel, method, bytes).await;
        let state = self.scene.state().await;
        if let Err(status) = answer {
            let is_told = !reason(&status).is_empty() && !status.message().is_empty();
            let is_ours = matches!(status.code(), Code::Internal | Code::Unknown | Code::DataLoss | Code::Unavailable);
            assert!(is_told && !is_ours, "{method}: {status:?}");
            assert_eq!(state, self.state, "{method} was refused, and has changed something");
        }
        self.state = state;
    }

    /// Whether the table is missing, is closed or has fewer than three players.
    fn is_over(&self) -> bool {
        self.state
            .table
            .as_ref()
            .is_none_or(|table| table.status() == pb::TableStatus::Closed || table.players.len() < 3)
    }
}

/// Calls a method, and reads the first message of its response.
async fn call(channel: &Channel, method: &str, bytes: Vec<u8>) -> Result<(), Status> {
    let mut raw = tonic::client::Grpc::new(channel.clone());
    raw.ready().await.expect("ready");
    let path: PathAndQuery = format!("/razz.dealer.v1.{method}").parse().expect("a path");
    raw.server_streaming(Request::new(bytes), path, Raw)
        .await?
        .into_inner()
        .message()
        .in_time("a message")
        .await
        .map(drop)
}

/// Replaces every occurrence of `part` with `by`, provided that both have the same length.
fn replaced(bytes: &[u8], part: &[u8], by: &[u8]) -> Vec<u8> {
    let mut bytes = bytes.to_vec();
    if part.len() == by.len() {
        while let Some(at) = bytes.windows(part.len()).position(|window| window == part) {
            bytes[at..at + by.len()].copy_from_slice(by);
        }
    }
    bytes
}

static RUNNING: LazyLock<(Runtime, Mutex<Option<Running>>)> =
    LazyLock::new(|| (Runtime::new().expect("a runtime"), Mutex::default()));

/// Sends one request. The service is reused for the next input as long as it has an open table with at least three
/// players.
pub fn requests(data: &[u8]) {
    let (runtime, running) = &*RUNNING;
    let mut running = running.lock().unwrap_or_else(PoisonError::into_inner);
    runtime.block_on(async {
        // Take the service out of the slot, so that it is not reused after a panic.
        let mut now = match running.take().filter(|running| !running.is_over()) {
            Some(now) => now,
            None => Running::start().await,
        };
        now.send(data).await;
        *running = Some(now);
    });
}

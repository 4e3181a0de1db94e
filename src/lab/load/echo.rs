//! Measures an echo service, which does no work, as a baseline for the load test. The measurement uses the same number
//! of callers and the same kind of connections as the load test.

use std::net::SocketAddr;
use std::sync::Arc;

use anyhow::anyhow;
use prost::Message;
use tokio::net::TcpListener;
use tokio::sync::oneshot;
use tokio::task::{JoinHandle, JoinSet};

use super::connections::Connections;
use super::report::{EchoResult, Metrics};
use crate::client::Request;
use crate::store::Store;
use crate::world::World;
use crate::{grpc, pb};

/// A running echo service, and its measurements so far.
pub(super) struct EchoService {
    addr: SocketAddr,
    clock: World,
    /// Whether the service commits a record for each call.
    commits: bool,
    request: Request,
    /// The size of a response, in bytes.
    response_bytes: usize,
    metrics: Arc<Metrics>,
    /// The total time measured so far, in microseconds.
    micros: i64,
    stop: oneshot::Sender<()>,
    server: JoinHandle<anyhow::Result<()>>,
}

impl EchoService {
    /// Starts an echo service that always responds with the median-sized hand of `hands`. If `store` is set, the
    /// service commits a record for each call.
    pub async fn start(
        mut hands: Vec<pb::Hand>,
        store: Option<Arc<dyn Store>>,
        clock: World,
    ) -> anyhow::Result<EchoService> {
        hands.sort_by_key(Message::encoded_len);
        let hand = hands.swap_remove(hands.len() / 2);
        let response_bytes = pb::ActResponse { hand: Some(hand.clone()) }.encoded_len();
        let request = Request::Act(pb::ActRequest {
            hand_id: hand.hand_id.clone(),
            player_id: "0123456789abcdef-10-6".to_owned(),
            action: pb::ActionType::Raise.into(),
            expected_seq: hand.seq,
            request_id: "0123456789abcdef-10-1000".to_owned(),
            as_player: String::new(),
        });
        let commits = store.is_some();

        let listener = TcpListener::bind((std::net::Ipv4Addr::LOCALHOST, 0)).await?;
        let addr = listener.local_addr()?;
        let (stop, stopped) = oneshot::channel();
        let stopped = async move {
            // An error means that the sender was dropped, which also stops the service.
            let _ = stopped.await;
        };
        let server = tokio::spawn(grpc::echo::serve(listener, hand, store, clock.clone(), stopped));

        let metrics = Arc::new(Metrics::new()?);
        Ok(EchoService { addr, clock, commits, request, response_bytes, metrics, micros: 0, stop, server })
    }

    /// Calls the service for `micros` microseconds, and adds the results to the earlier measurements.
    pub async fn measure(&mut self, callers: u32, micros: i64) -> anyhow::Result<()> {
        let start = self.clock.now();
        let end = start + micros;

        let mut tasks = JoinSet::new();
        for mut connections in Connections::for_callers(callers, &[self.addr.into()], 0, &self.clock) {
            let metrics = Arc::clone(&self.metrics);
            let request = self.request.clone();
            let clock = self.clock.clone();
            tasks.spawn(async move {
                loop {
                    let sent = clock.now();
                    if sent >= end {
                        return anyhow::Ok(());
                    }
                    connections.send(&request, &metrics).await?.map_err(|refusal| anyhow!(refusal))?;
                    metrics.record_act_latency(clock.now() - sent);
                }
            });
        }

        while let Some(ended) = tasks.join_next().await {
            ended??;
        }
        self.micros += self.clock.now() - start;
        Ok(())
    }

    /// Stops the service and returns the measurements.
    pub async fn stop(self) -> anyhow::Result<EchoResult> {
        // Sending fails only if the server has already stopped. Awaiting the server then returns the reason.
        let _ = self.stop.send(());
        self.server.await??;
        let calls = self.metrics.snapshot().acts;
        Ok(EchoResult { commits: self.commits, calls, micros: self.micros, response_bytes: self.response_bytes })
    }
}

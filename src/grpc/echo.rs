//! A stub service that responds to every `Act` with the same hand. `load --echo` uses it to measure the overhead of a
//! call. If the stub has a store, it also commits one record per call, which is the least that a durable action can
//! cost.

use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

use tokio::net::TcpListener;
use tonic::service::Routes;
use tonic::{Request, Response, Status};
use tower::Layer;

use super::layers::budget::BudgetLayer;
use super::net::http::Transport;
use super::net::memory::MAX_REQUEST_BYTES;
use super::server::Incoming;
use crate::dealer::DealerError;
use crate::ledger::{HOUSE, HandId, WalletKey};
use crate::pb;
use crate::pb::dealer_service_server::{DealerService, DealerServiceServer};
use crate::record::{ChainedRecord, Stream, Tip};
use crate::store::{Act, Commit, Epoch, Store, StoreError};
use crate::world::World;

struct Echo {
    response: pb::ActResponse,
    store: Option<RecordWriter>,
}

/// Writes dummy records to a store, each as the first record of a new hand.
struct RecordWriter {
    store: Arc<dyn Store>,
    epoch: Epoch,
    next: AtomicU64,
}

/// The size of a typical action's record, in bytes.
const RECORD_BYTES: usize = 220;

impl RecordWriter {
    async fn commit_record(&self) -> Result<(), StoreError> {
        let number = self.next.fetch_add(1, Ordering::Relaxed);
        let mut id = [0; 16];
        id[..8].copy_from_slice(&number.to_be_bytes());
        let hand = HandId(id);
        let record = ChainedRecord::next(&Stream::Hand(hand), Tip::default(), vec![7; RECORD_BYTES]);
        self.store.commit(self.epoch, Commit::Act(Act { hand, record })).await
    }
}

#[tonic::async_trait]
impl DealerService for Echo {
    async fn deal(&self, _: Request<pb::DealRequest>) -> Result<Response<pb::DealResponse>, Status> {
        Err(unimplemented_method())
    }

    async fn act(&self, _: Request<pb::ActRequest>) -> Result<Response<pb::ActResponse>, Status> {
        if let Some(records) = &self.store {
            records.commit_record().await.map_err(DealerError::from)?;
        }
        Ok(Response::new(self.response.clone()))
    }

    async fn settle(&self, _: Request<pb::SettleRequest>) -> Result<Response<pb::SettleResponse>, Status> {
        Err(unimplemented_method())
    }

    async fn void_hand(&self, _: Request<pb::VoidHandRequest>) -> Result<Response<pb::VoidHandResponse>, Status> {
        Err(unimplemented_method())
    }

    async fn get_hand(&self, _: Request<pb::GetHandRequest>) -> Result<Response<pb::GetHandResponse>, Status> {
        Err(unimplemented_method())
    }
}

fn unimplemented_method() -> Status {
    Status::unimplemented("the echo service implements only Act")
}

/// Responds to every `Act` on `listener` with `hand`, until `stop` completes. If there is a store, each call first
/// commits a record. The transport has the same settings as in [`super::serve`].
///
/// # Errors
/// If the store fails.
pub async fn serve(
    listener: TcpListener,
    hand: pb::Hand,
    store: Option<Arc<dyn Store>>,
    world: World,
    stop: impl Future<Output = ()> + Send + 'static,
) -> anyhow::Result<()> {
    let records = match store {
        Some(store) => {
            let house = WalletKey::parse(HOUSE).ok_or_else(unimplemented_method)?;
            let (epoch, _) = store.wallet(&house).await?;

            // The counter becomes the start of each hand ID: a timestamp in milliseconds, followed by 16 more bits.
            // Start at the current time. Each generated ID then looks slightly newer than the previous one.
            let now = store.now().map_or_else(|| world.now(), |now| now.0);
            let next = AtomicU64::new(u64::try_from(now / 1000)? << 16);
            Some(RecordWriter { store, epoch, next })
        }
        None => None,
    };

    let echo = DealerServiceServer::new(Echo { response: pb::ActResponse { hand: Some(hand) }, store: records });
    let routes = Routes::new(echo.max_decoding_message_size(MAX_REQUEST_BYTES)).prepare();
    Incoming::from(listener).serve(Transport::new(BudgetLayer::default().layer(routes)), stop).await;
    Ok(())
}

//! Lets data leave the dealer only when a failover can no longer undo it (promise 3).
//!
//! Every response, rejection and stream message passes through this layer, and waits until the reads of its call are
//! confirmed. If they cannot be, the caller gets `UNAVAILABLE` instead. The layer also ends the watch streams when the
//! link to the database is interrupted, so that their clients resume at a dealer that is up to date.

use std::future::pending;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::task::{Context, Poll};
use std::time::Duration;

use futures_util::{StreamExt, stream};
use http_body::Frame;
use http_body_util::{BodyExt, StreamBody};
use tokio::sync::watch;
use tonic::body::Body;
use tonic::codegen::http::{HeaderMap, Request, Response};
use tonic::codegen::{Bytes, Service};
use tonic::{Code, Status};

use super::observe::grpc_status;
use crate::dealer::{Dealer, DealerError};
use crate::grpc::methods::{self, Kind};
use crate::grpc::net::BoxFuture;
use crate::grpc::status;
use crate::store::{CallReads, Link, StoreError};

/// The streams end within this many milliseconds of an interruption, so that their clients do not all return at once.
const SPREAD_MS: u64 = 2_000;

/// The difference between the delays of two consecutive streams. It has no common factor with `SPREAD_MS`, so the
/// delays are spread evenly.
const SPREAD_STEP_MS: u64 = 763;

/// A request extension that says whether an outage has ended the call's stream. Its player has then not disconnected.
#[derive(Clone, Default)]
pub(in crate::grpc) struct EndedByOutage(Arc<AtomicBool>);

impl EndedByOutage {
    pub fn set(&self) {
        self.0.store(true, Ordering::Relaxed);
    }

    pub fn is_set(&self) -> bool {
        self.0.load(Ordering::Relaxed)
    }
}

#[derive(Clone)]
pub(in crate::grpc) struct Confirm<S> {
    pub inner: S,
    pub dealer: Arc<Dealer>,
}

impl<S> Service<Request<Body>> for Confirm<S>
where
    S: Service<Request<Body>, Response = Response<Body>, Error = !, Future: Send + 'static>,
{
    type Response = Response<Body>;
    type Error = !;
    type Future = BoxFuture<Result<Response<Body>, !>>;

    fn poll_ready(&mut self, context: &mut Context<'_>) -> Poll<Result<(), !>> {
        self.inner.poll_ready(context)
    }

    fn call(&mut self, mut request: Request<Body>) -> Self::Future {
        let kind = methods::lookup_method(request.uri().path()).kind;
        let gate = Gate { dealer: Arc::clone(&self.dealer), reads: CallReads::default() };

        let mut watch = None;
        if kind == Kind::Watch {
            let interruptions = self.dealer.store().parts().link().map(Link::subscribe_to_interruptions);
            let ended = request.extensions_mut().get_or_insert_default::<EndedByOutage>().clone();
            watch = Some(WatchEnd { interruption: Box::pin(wait_for_interruption(interruptions)), ended });
        }

        let call = gate.reads.track(self.inner.call(request));
        Box::pin(async move {
            let response = call.await?;

            if let Err(error) = gate.confirm(Some(response.headers())).await {
                let error = DealerError::from(error);
                let has_executed_command = kind == Kind::Unary && grpc_status(response.headers()).is_none();
                return Ok(Status::from(if has_executed_command { error.after_commit() } else { error }).into_http());
            }

            let has_messages = kind.is_stream() && grpc_status(response.headers()).is_none();
            Ok(if has_messages { response.map(|body| GatedStream { body, gate, watch }.into_body()) } else { response })
        })
    }
}

struct Gate {
    dealer: Arc<Dealer>,
    reads: CallReads,
}

impl Gate {
    /// Waits until a message, or the status in these headers or trailers, may be sent.
    async fn confirm(&self, headers: Option<&HeaderMap>) -> Result<(), StoreError> {
        // `UNAVAILABLE` contains no stored data, and must keep its reason.
        if is_unavailable(headers) {
            return Ok(());
        }
        self.reads.confirm(self.dealer.store()).await?;

        // The reads may have reached a server that has gone back.
        match self.dealer.guard() {
            Some(guard) => guard.admit().await,
            None => Ok(()),
        }
    }
}

fn is_unavailable(headers: Option<&HeaderMap>) -> bool {
    headers.and_then(grpc_status) == Some(Code::Unavailable)
}

/// Ends a watch stream. Exports and audits have no such end: they fail only if their own reads do.
struct WatchEnd {
    interruption: BoxFuture<()>,
    ended: EndedByOutage,
}

async fn wait_for_interruption(interruptions: Option<watch::Receiver<()>>) {
    static NEXT_DELAY_MS: AtomicU64 = AtomicU64::new(0);

    let Some(mut interruptions) = interruptions else { return pending().await };
    // This cannot fail: the stream holds the dealer, whose store holds the sender.
    _ = interruptions.changed().await;

    let delay_ms = NEXT_DELAY_MS.fetch_add(SPREAD_STEP_MS, Ordering::Relaxed) % SPREAD_MS;
    tokio::time::sleep(Duration::from_millis(delay_ms)).await;
}

struct GatedStream {
    body: Body,
    gate: Gate,
    watch: Option<WatchEnd>,
}

impl GatedStream {
    fn into_body(self) -> Body {
        let frames = stream::unfold(Some(self), async |stream| {
            let mut stream = stream?;
            let frame = stream.next_frame().await?;
            let continues = frame.is_data();
            Some((Ok::<_, Status>(frame), continues.then_some(stream)))
        });
        Body::new(StreamBody::new(frames.fuse()))
    }

    async fn next_frame(&mut self) -> Option<Frame<Bytes>> {
        let GatedStream { body, gate, watch } = self;
        let confirmed_frame = async {
            let frame = gate.reads.track(body.frame()).await;
            let frame = frame.map(|frame| frame.unwrap_or_else(|status| end_with(&status)));
            gate.confirm(frame.as_ref().and_then(Frame::trailers_ref)).await.map(|()| frame)
        };
        let Some(WatchEnd { interruption, ended }) = watch else {
            return confirmed_frame.await.unwrap_or_else(|error| Some(end_with(&DealerError::from(error).into())));
        };

        let frame = tokio::select! {
            biased;
            () = interruption => end_with(&status::link_interrupted()),
            frame = confirmed_frame => frame.unwrap_or_else(|error| Some(end_with(&watch_end_status(error))))?,
        };
        ended.0.store(is_unavailable(frame.trailers_ref()), Ordering::Relaxed);
        Some(frame)
    }
}

fn watch_end_status(error: StoreError) -> Status {
    match error {
        StoreError::RoomHeld(why) => status::room_held(why),
        _ => status::link_interrupted(),
    }
}

fn end_with(status: &Status) -> Frame<Bytes> {
    Frame::trailers(status::status_to_trailers(status))
}

//! Implements `WatchService`: live updates of tables and hands. The generated server would encode each message once per
//! watcher, so this implementation replaces it and encodes a table update once for all spectators.

use std::convert::Infallible;
use std::marker::PhantomData;
use std::pin::Pin;
use std::sync::Arc;
use std::task::{Context, Poll};

use futures_util::stream::try_unfold;
use prost::Message;
use prost::bytes::BufMut;
use tokio_stream::Stream;
use tonic::body::Body;
use tonic::codec::{Codec, EncodeBuf, Encoder};
use tonic::codegen::{Service, http};
use tonic::server::{Grpc, NamedService};
use tonic::{Request, Response, Status};
use tonic_prost::ProstDecoder;
use tower::service_fn;

use crate::dealer::{Dealer, HandUpdate, Presence, TableUpdate};
use crate::grpc::convert::{self, ValidateAll};
use crate::grpc::net::BoxFuture;
use crate::grpc::net::memory::MAX_REQUEST_BYTES;
use crate::grpc::net::peer::Peer;
use crate::grpc::{access, status};
use crate::pb;
use crate::pb::watch_service_server::SERVICE_NAME;

/// A response that is already encoded as protobuf, so that several watchers can share its bytes.
type EncodedMessage = Arc<[u8]>;
type StreamResponse = Response<Pin<Box<dyn Stream<Item = Result<EncodedMessage, Status>> + Send>>>;

#[derive(Clone)]
pub(super) struct WatchApi(pub Arc<Dealer>);

impl NamedService for WatchApi {
    const NAME: &'static str = SERVICE_NAME;
}

impl Service<http::Request<Body>> for WatchApi {
    type Response = http::Response<Body>;
    type Error = Infallible;
    type Future = BoxFuture<Result<http::Response<Body>, Infallible>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), Infallible>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        let dealer = Arc::clone(&self.0);
        Box::pin(async move {
            let method = request.uri().path().rsplit('/').next();
            Ok(match method {
                Some("WatchTable") => {
                    let watch = service_fn(move |request| watch_table(Arc::clone(&dealer), request));
                    grpc_handler().server_streaming(watch, request).await
                }
                Some("WatchHand") => {
                    let watch = service_fn(move |request| watch_hand(Arc::clone(&dealer), request));
                    grpc_handler().server_streaming(watch, request).await
                }
                _ => status::no_such_method().into_http(),
            })
        })
    }
}

fn grpc_handler<T: Message + Default + Send + 'static>() -> Grpc<PreEncodedCodec<T>> {
    Grpc::new(PreEncodedCodec(PhantomData)).apply_max_message_size_config(Some(MAX_REQUEST_BYTES), None)
}

async fn watch_table(dealer: Arc<Dealer>, request: Request<pb::WatchTableRequest>) -> Result<StreamResponse, Status> {
    let peer: Peer = request.extensions().get().cloned().unwrap_or_default();
    let (requester, request) = access::authorise(request)?;
    let (table, viewer) =
        (convert::parse_table_id(&request.table_id), convert::parse_viewer(&request.as_player)).all()?;
    let from = convert::decode_table_cursor(&request.resume_token, table)?;
    let watch = dealer.watch_table(table, &viewer, from).await?;
    let player = requester.caller.player.clone();
    let presence = player.map(|player| Presence::new(dealer, table, player, move || peer.is_closed_by_dealer()));
    Ok(Response::new(Box::pin(try_unfold((watch, presence), |(mut watch, mut presence)| async move {
        let update = watch.next().await?;
        if let Some(presence) = &mut presence {
            presence.update(&update.table);
        }
        let message = update.message.get_or_init(|| encode_table_update(&update).encode_to_vec().into());
        Ok(Some((Arc::clone(message), (watch, presence))))
    }))))
}

async fn watch_hand(dealer: Arc<Dealer>, request: Request<pb::WatchHandRequest>) -> Result<StreamResponse, Status> {
    let (_, request) = access::authorise(request)?;
    let (hand, viewer) = (convert::parse_hand_id(&request.hand_id), convert::parse_viewer(&request.as_player)).all()?;
    let from = convert::decode_hand_cursor(&request.resume_token, hand)?;
    let watch = dealer.watch_hand(hand, &viewer, from).await?;
    Ok(Response::new(Box::pin(try_unfold(watch, |mut watch| async move {
        Ok(watch.next().await?.map(|update| (encode_hand_update(&update).encode_to_vec().into(), watch)))
    }))))
}

fn encode_table_update(update: &TableUpdate) -> pb::WatchTableResponse {
    let hand = update.place.hand.filter(|_| update.events.iter().any(|event| event.what.is_in_hand()));
    pb::WatchTableResponse {
        table: Some(convert::table_to_proto(&update.table)),
        events: update.events.iter().map(|event| convert::event_to_proto(event, &update.known)).collect(),
        resume_token: convert::encode_table_cursor(update.table.id, &update.place),
        events_hand_id: hand.map(|id| id.to_string()).unwrap_or_default(),
        events_hand_number: hand.map_or(0, |_| i32::try_from(update.place.hands).unwrap_or(i32::MAX)),
    }
}

fn encode_hand_update(update: &HandUpdate) -> pb::WatchHandResponse {
    pb::WatchHandResponse {
        hand: Some(convert::hand_to_proto(&update.hand)),
        events: update.events.iter().map(|event| convert::event_to_proto(event, &update.known)).collect(),
        resume_token: convert::encode_hand_cursor(update.hand.id, update.hand.tip),
    }
}

/// A codec that decodes requests normally and sends responses that are already encoded.
struct PreEncodedCodec<T>(PhantomData<T>);

struct PassthroughEncoder;

impl<T: Message + Default + Send + 'static> Codec for PreEncodedCodec<T> {
    type Encode = EncodedMessage;
    type Decode = T;
    type Encoder = PassthroughEncoder;
    type Decoder = ProstDecoder<T>;

    fn encoder(&mut self) -> PassthroughEncoder {
        PassthroughEncoder
    }

    fn decoder(&mut self) -> ProstDecoder<T> {
        ProstDecoder::default()
    }
}

impl Encoder for PassthroughEncoder {
    type Item = EncodedMessage;
    type Error = Status;

    fn encode(&mut self, message: EncodedMessage, buffer: &mut EncodeBuf<'_>) -> Result<(), Status> {
        buffer.put_slice(&message);
        Ok(())
    }
}

//! Implements `WatchService`: live updates of tables and hands. This replaces the generated server, for three reasons:
//! - A table update is encoded once for all spectators, instead of once per watcher.
//! - tonic would keep a buffer as large as the stream's largest message, outside the connection's budget.
//! - tonic would poll for the next message before it sends one. A client that stops reading could then leave the stream
//!   in the middle of a read from the store, where it holds a permit and a connection.

use std::sync::Arc;
use std::task::{Context, Poll};

use futures_util::stream::{self, BoxStream, StreamExt, try_unfold};
use http_body::Frame;
use http_body_util::StreamBody;
use prost::Message;
use tonic::body::Body;
use tonic::codegen::http::header::CONTENT_TYPE;
use tonic::codegen::{Bytes, Service, http};
use tonic::metadata::{GRPC_CONTENT_TYPE, MetadataMap};
use tonic::server::NamedService;
use tonic::{Request, Status, Streaming};
use tonic_prost::ProstDecoder;

use crate::dealer::{Dealer, HandUpdate, Presence, TableUpdate};
use crate::engine::{Interruptions, TableSettings};
use crate::grpc::convert::{self, ValidateAll};
use crate::grpc::layers::confirm::EndedByOutage;
use crate::grpc::layers::connect::frame_header;
use crate::grpc::net::BoxFuture;
use crate::grpc::net::admission::CallKind;
use crate::grpc::net::memory::MAX_REQUEST_BYTES;
use crate::grpc::net::peer::Peer;
use crate::grpc::net::ticket::{NeedsSeat, StreamSlot};
use crate::grpc::{access, status};
use crate::identity::Caller;
use crate::ledger::TableId;
use crate::pb;
use crate::pb::watch_service_server::SERVICE_NAME;

/// The messages of a stream, each with its gRPC prefix.
type Frames = BoxStream<'static, Result<Bytes, Status>>;

#[derive(Clone)]
pub(super) struct WatchApi(pub Arc<Dealer>);

impl NamedService for WatchApi {
    const NAME: &'static str = SERVICE_NAME;
}

impl Service<http::Request<Body>> for WatchApi {
    type Response = http::Response<Body>;
    type Error = !;
    type Future = BoxFuture<Result<http::Response<Body>, !>>;

    fn poll_ready(&mut self, _: &mut Context<'_>) -> Poll<Result<(), !>> {
        Poll::Ready(Ok(()))
    }

    fn call(&mut self, request: http::Request<Body>) -> Self::Future {
        let dealer = Arc::clone(&self.0);
        let start = async move {
            match request.uri().path().rsplit('/').next() {
                Some("WatchTable") => watch_table(dealer, decode_request(request).await?).await,
                Some("WatchHand") => watch_hand(dealer, decode_request(request).await?).await,
                _ => Err(status::no_such_method()),
            }
        };
        Box::pin(async move { Ok(start.await.map_or_else(Status::into_http, build_response)) })
    }
}

async fn decode_request<T: Message + Default + Send + 'static>(
    request: http::Request<Body>,
) -> Result<Request<T>, Status> {
    let (head, body) = request.into_parts();
    let mut messages = Streaming::new_request(ProstDecoder::<T>::default(), body, None, Some(MAX_REQUEST_BYTES));
    let Some(message) = messages.message().await? else {
        return Err(status::unreadable_request(tonic::Code::InvalidArgument, "the request has no message"));
    };
    Ok(Request::from_parts(MetadataMap::from_headers(head.headers), head.extensions, message))
}

fn build_response(frames: Frames) -> http::Response<Body> {
    let frames = stream::unfold(Some(frames), |frames| async move {
        let mut frames = frames?;
        Some(match frames.next().await.unwrap_or_else(|| Err(Status::ok(""))) {
            Ok(message) => (Frame::data(message), Some(frames)),
            Err(end) => (Frame::trailers(status::status_to_trailers(&end)), None),
        })
    });
    let mut response = http::Response::new(Body::new(StreamBody::new(frames.fuse().map(Ok::<_, Status>))));
    response.headers_mut().insert(CONTENT_TYPE, GRPC_CONTENT_TYPE);
    response
}

fn add_prefix(message: &[u8]) -> Bytes {
    [&frame_header(0, message.len()), message].concat().into()
}

/// Admits a stream for which a spectator would have no room. `table` is `None` if it is unknown.
async fn admit_if_seated(
    dealer: &Dealer,
    NeedsSeat { ticket, limit }: NeedsSeat,
    caller: &Caller,
    table: Option<TableId>,
) -> Result<Option<StreamSlot>, Status> {
    // Every failure gets the same status, which reveals neither a private table nor a hidden hand.
    if let (Some(table), Some(player)) = (table, &caller.player)
        && dealer.is_seated(table, player).await.unwrap_or(false)
    {
        return ticket.admit(Some(caller), CallKind::SeatedStream).map_err(status::too_many_connections);
    }
    Err(status::too_many_connections(limit))
}

async fn watch_table(dealer: Arc<Dealer>, request: Request<pb::WatchTableRequest>) -> Result<Frames, Status> {
    let peer: Peer = request.extensions().get().cloned().unwrap_or_default();
    let ended_by_outage: EndedByOutage = request.extensions().get().cloned().unwrap_or_default();
    let needs_seat = request.extensions().get::<NeedsSeat>().cloned();
    let (requester, request) = access::authorise(request)?;
    let (table, viewer) =
        (convert::parse_table_id(&request.table_id), convert::parse_viewer(&request.as_player)).all()?;
    let from = convert::decode_table_cursor(&request.resume_token, table)?;

    // `NeedsSeat` means that there is no room for a spectator. A seated player may still get a slot, which the stream
    // holds until it ends.
    let mut slot = None;
    if let Some(needs_seat) = needs_seat {
        slot = admit_if_seated(&dealer, needs_seat, &requester.caller, Some(table)).await?;
    }

    let watch = dealer.watch_table(table, &viewer, from).await?;
    let player = requester.caller.player.clone();
    let presence = player.map(|player| {
        Presence::new(dealer, table, player, move || peer.is_closed_by_dealer() || ended_by_outage.is_set())
            .with_token_expiry(requester.caller.expires)
    });

    Ok(Box::pin(try_unfold((watch, presence, slot), |(mut watch, mut presence, slot)| async move {
        let update = watch.next().await?;
        if let Some(presence) = &mut presence {
            presence.update(&update.table);
        }

        // Watchers read a shared update at different times, so its cached encoding must not contain a stop or a lapse.
        let interruptions = watch.interruptions();
        let encode = || encode_table_update(&update, watch.changed_settings(), interruptions).encode_to_vec();
        let frame = if interruptions.combined().is_stopped() {
            add_prefix(&encode())
        } else {
            add_prefix(update.message.get_or_init(|| encode().into()))
        };
        Ok(Some((frame, (watch, presence, slot))))
    })))
}

async fn watch_hand(dealer: Arc<Dealer>, request: Request<pb::WatchHandRequest>) -> Result<Frames, Status> {
    let needs_seat = request.extensions().get::<NeedsSeat>().cloned();
    let (requester, request) = access::authorise(request)?;
    let (hand, viewer) = (convert::parse_hand_id(&request.hand_id), convert::parse_viewer(&request.as_player)).all()?;
    let from = convert::decode_hand_cursor(&request.resume_token, hand)?;

    let mut slot = None;
    if let Some(needs_seat) = needs_seat {
        let table = dealer.locate(hand).await.ok().map(|(table, _)| table);
        slot = admit_if_seated(&dealer, needs_seat, &requester.caller, table).await?;
    }

    let watch = dealer.watch_hand(hand, &viewer, from).await?;
    Ok(Box::pin(try_unfold((watch, slot), |(mut watch, slot)| async move {
        Ok(watch.next().await?.map(|update| (add_prefix(&encode_hand_update(&update).encode_to_vec()), (watch, slot))))
    })))
}

fn encode_table_update(
    update: &TableUpdate,
    changed_settings: &[[TableSettings; 2]],
    interruptions: Interruptions,
) -> pb::WatchTableResponse {
    let mut events: Vec<_> = update.events.iter().map(|event| convert::event_to_proto(event, &update.known)).collect();
    let changes = events.iter_mut().filter(|event| event.r#type() == pb::GameEventType::SettingsChanged);
    for (event, [old, new]) in changes.zip(changed_settings) {
        let terms = pb::terms::describe_changes(&pb::table_settings(old), &pb::table_settings(new));
        if !terms.is_empty() {
            event.text = format!("{}: {}", event.text, terms.join("; "));
        }
    }

    let has_hand_events = update.events.iter().any(|event| event.what.is_in_hand());
    let hand = if has_hand_events { update.place.hand } else { None };
    pb::WatchTableResponse {
        table: Some(convert::table_to_proto(&update.table, interruptions)),
        events,
        resume_token: convert::encode_table_cursor(update.table.id, &update.place),
        events_hand_id: hand.map_or_default(|id| id.to_string()),
        events_hand_number: if hand.is_some() { i32::try_from(update.place.hands).unwrap_or(i32::MAX) } else { 0 },
    }
}

fn encode_hand_update(update: &HandUpdate) -> pb::WatchHandResponse {
    pb::WatchHandResponse {
        hand: Some(convert::hand_to_proto(&update.hand)),
        events: update.events.iter().map(|event| convert::event_to_proto(event, &update.known)).collect(),
        resume_token: convert::encode_hand_cursor(update.hand.id, update.hand.tip),
    }
}

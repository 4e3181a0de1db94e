//! Implements `LogService`: checkpoints, the feed, and evidence.

use std::pin::Pin;
use std::sync::Arc;

use futures_util::Stream;
use futures_util::stream::try_unfold;
use tonic::{Request, Response, Status};

use crate::dealer::{Dealer, DealerError, DeckRequest};
use crate::grpc::access::{self, Requester};
use crate::grpc::convert::{self, BadRequest, ValidateAll};
use crate::grpc::status;
use crate::identity::Role;
use crate::pb;
use crate::pb::log_service_server::LogService;

pub(super) struct LogApi(pub Arc<Dealer>);

#[tonic::async_trait]
impl LogService for LogApi {
    async fn get_checkpoint(
        &self,
        request: Request<pb::GetCheckpointRequest>,
    ) -> Result<Response<pb::GetCheckpointResponse>, Status> {
        let (_, request) = access::authorise(request)?;
        let log = self.0.log();
        let latest = log.checkpoint(convert::parse_old_size(request.old_size)?).await.map_err(DealerError::from)?;
        Ok(Response::new(convert::checkpoint_response(latest, log.verifiers())))
    }

    type WatchLogStream = ResponseStream;

    async fn watch_log(&self, request: Request<pb::WatchLogRequest>) -> Result<Response<ResponseStream>, Status> {
        watch_log(&self.0, request).await.map(Response::new)
    }

    async fn get_evidence(
        &self,
        request: Request<pb::GetEvidenceRequest>,
    ) -> Result<Response<pb::GetEvidenceResponse>, Status> {
        get_evidence(&self.0, request).await.map(Response::new)
    }
}

async fn get_evidence(
    dealer: &Dealer,
    request: Request<pb::GetEvidenceRequest>,
) -> Result<pb::GetEvidenceResponse, Status> {
    let (requester, request) = access::authorise(request)?;
    let (hand, viewer, deck) = (
        convert::parse_hand_id(&request.hand_id),
        convert::parse_viewer(&request.as_player),
        request.open_deck.map(|options| parse_deck_request(&requester, &options)).transpose(),
    )
        .all()?;

    let evidence = match deck {
        None => dealer.evidence(hand, &viewer).await,
        Some(deck) => Box::pin(dealer.evidence_with_deck(hand, &viewer, deck)).await,
    };

    match evidence {
        // Treat an unknown hand like another player's hand, so that the error does not reveal whether it exists.
        Err(DealerError::HandUnknown(_) | DealerError::NotInHand) if requester.caller.player.is_some() => {
            Err(status::not_dealt_in_status())
        }
        Err(error) => Err(error.into()),
        Ok(evidence) => {
            Ok(pb::GetEvidenceResponse { evidence: evidence.to_json(), confidential: evidence.is_confidential() })
        }
    }
}

fn parse_deck_request(requester: &Requester, options: &pb::OpenDeckOptions) -> Result<DeckRequest, BadRequest> {
    let fields = (
        requester.build_request_context(&options.request_id),
        convert::parse_staff_name("opened_by", &options.opened_by),
        convert::parse_reason(&options.reason),
    );
    let (context, auditor, reason) = fields.all().map_err(|mut error| {
        for field in &mut error.fields {
            field.path.insert_str(0, "open_deck.");
        }
        error
    })?;
    Ok(DeckRequest { auditor, reason, quiet: options.quiet, context })
}

type ResponseStream = Pin<Box<dyn Stream<Item = Result<pb::WatchLogResponse, Status>> + Send>>;

async fn watch_log(dealer: &Arc<Dealer>, request: Request<pb::WatchLogRequest>) -> Result<ResponseStream, Status> {
    let (requester, request) = access::authorise(request)?;
    let is_auditor = requester.caller.is(Role::Auditor);
    let sees_actors = requester.can_see_actors();
    let start = convert::parse_feed_start(&request).ok_or_else(status::invalid_feed_token)?;
    let watch = Arc::clone(dealer).watch_log(start).await?;
    Ok(Box::pin(try_unfold(watch, move |watch| async move {
        let (entries, actors, watch) = watch.next(sees_actors).await?;
        Ok(Some((convert::build_feed_response(entries, &actors, watch.cursor(), is_auditor), watch)))
    })))
}

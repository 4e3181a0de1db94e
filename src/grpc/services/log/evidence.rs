//! Handles `GetEvidence`.

use tonic::{Request, Status};

use crate::dealer::{Dealer, DealerError, DeckRequest};
use crate::grpc::access::{self, Requester};
use crate::grpc::convert::{self, All, BadRequest};
use crate::grpc::status;
use crate::pb;

pub(super) async fn get(
    dealer: &Dealer,
    request: Request<pb::GetEvidenceRequest>,
) -> Result<pb::GetEvidenceResponse, Status> {
    let (requester, request) = access::open(request)?;
    let (hand, viewer, deck) = (
        convert::hand_id(&request.hand_id),
        convert::viewer(&request.as_player),
        request.open_deck.map(|options| deck_request(&requester, &options)).transpose(),
    )
        .all()?;
    let evidence = match deck {
        None => dealer.evidence(hand, &viewer).await,
        Some(deck) => Box::pin(dealer.evidence_with_deck(hand, &viewer, deck)).await,
    };
    match evidence {
        // Treat an unknown hand like another player's hand, so that the error does not reveal whether it exists.
        Err(DealerError::HandUnknown(_) | DealerError::NotInHand) if requester.caller.player.is_some() => {
            Err(status::access::not_own_hand())
        }
        Err(error) => Err(error.into()),
        Ok(evidence) => {
            Ok(pb::GetEvidenceResponse { evidence: evidence.to_json(), confidential: evidence.is_confidential() })
        }
    }
}

fn deck_request(requester: &Requester, options: &pb::OpenDeckOptions) -> Result<DeckRequest, BadRequest> {
    let fields = (
        requester.context(&options.request_id),
        convert::name("opened_by", &options.opened_by),
        convert::reason(&options.reason),
    );
    let (context, auditor, reason) = fields.all().map_err(|mut wrong| {
        for (field, _) in &mut wrong.fields {
            field.insert_str(0, "open_deck.");
        }
        wrong
    })?;
    Ok(DeckRequest { auditor, reason, quiet: options.quiet, context })
}

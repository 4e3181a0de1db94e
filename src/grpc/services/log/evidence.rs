//! Handles `GetEvidence`.

use tonic::{Request, Status};

use crate::dealer::{Dealer, DealerError, DeckRequest};
use crate::grpc::access::{self, Requester};
use crate::grpc::convert::{self, BadRequest, ValidateAll};
use crate::grpc::status;
use crate::pb;

pub(super) async fn get_evidence(
    dealer: &Dealer,
    request: Request<pb::GetEvidenceRequest>,
) -> Result<pb::GetEvidenceResponse, Status> {
    let (requester, request) = access::authorise(request)?;
    let (hand, viewer, deck) = (
        convert::hand_id(&request.hand_id),
        convert::viewer(&request.as_player),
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
            Err(status::access::not_own_hand())
        }
        Err(error) => Err(error.into()),
        Ok(evidence) => {
            Ok(pb::GetEvidenceResponse { evidence: evidence.to_json(), confidential: evidence.is_confidential() })
        }
    }
}

fn parse_deck_request(requester: &Requester, options: &pb::OpenDeckOptions) -> Result<DeckRequest, BadRequest> {
    let fields = (
        requester.context(&options.request_id),
        convert::parse_staff_name("opened_by", &options.opened_by),
        convert::parse_reason(&options.reason),
    );
    let (context, auditor, reason) = fields.all().map_err(|mut error| {
        for (field, _) in &mut error.fields {
            field.insert_str(0, "open_deck.");
        }
        error
    })?;
    Ok(DeckRequest { auditor, reason, quiet: options.quiet, context })
}

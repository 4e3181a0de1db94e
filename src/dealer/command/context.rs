//! The caller of a request, and the request ID that makes it safe to retry.

use crate::dealer::error::DealerError;
use crate::engine::{PlayerId, Viewer};
use crate::ledger::HandId;
use crate::record::{self, DEALER, Micros, Origin, PLATFORM, RequestHash};
use crate::store::RequestKey;

/// The maximum length of a request ID, in bytes.
pub const REQUEST_ID_MAX_BYTES: usize = 64;

/// The prefix of a player's actor name. The player's ID follows it.
pub const PLAYER: &str = record::PLAYER;

/// A caller's ID for one request: 1 to 64 printable ASCII characters.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RequestId(String);

impl RequestId {
    /// Returns `None` if `text` is not a valid request ID.
    pub fn new(text: &str) -> Option<RequestId> {
        let fits = (1..=REQUEST_ID_MAX_BYTES).contains(&text.len())
            && text.bytes().all(|byte| byte == b' ' || byte.is_ascii_graphic());
        fits.then(|| RequestId(text.to_owned()))
    }

    /// Returns the ID as the caller sent it.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// The caller and the ID of a request.
#[derive(Clone, Debug)]
pub struct RequestContext {
    /// The idempotency key, which makes it safe to retry the request.
    pub request_id: RequestId,
    /// Who sent the request. All platforms count as one actor, and each player is a separate actor. Request IDs are
    /// unique per actor.
    pub actor: String,
    /// The caller's name, which is stored in the record. Empty for a player, because `actor` identifies them.
    pub caller: String,
    /// The W3C trace context, or empty.
    pub trace: String,
    /// The hand ID that the request specifies, if any. The hand's number is not enough, because a different hand can
    /// have the same number after a failover.
    pub hand: Option<HandId>,
}

impl RequestContext {
    /// Creates the context for an automatic settlement.
    pub(crate) fn for_settlement() -> RequestContext {
        RequestContext::for_dealer("settle")
    }

    /// Creates the context for a command that the dealer itself initiates.
    pub(crate) fn for_dealer(id: &str) -> RequestContext {
        RequestContext {
            request_id: RequestId(id.to_owned()),
            actor: DEALER.to_owned(),
            caller: String::new(),
            trace: String::new(),
            hand: None,
        }
    }

    /// Creates the context for a command that the dealer runs on behalf of the staff member `caller`.
    pub(crate) fn for_staff(id: &str, caller: &str) -> RequestContext {
        RequestContext { actor: PLATFORM.to_owned(), caller: caller.to_owned(), ..RequestContext::for_dealer(id) }
    }

    /// Returns the requesting player, or `None` if the actor is not a player.
    pub(super) fn player(&self) -> Option<Viewer> {
        self.actor.strip_prefix(PLAYER).and_then(PlayerId::new).map(Viewer::Player)
    }

    /// Checks that `found` is the hand that the request specifies, if it specifies one.
    pub(super) fn check_hand_id_matches(&self, found: HandId) -> Result<(), DealerError> {
        match self.hand {
            Some(requested) if requested != found => Err(DealerError::HandUnknown(requested)),
            _ => Ok(()),
        }
    }

    /// Returns the key that identifies this request within one table, hand or wallet.
    pub(super) fn key(&self) -> RequestKey {
        RequestKey { actor: self.actor.clone(), id: self.request_id.as_str().to_owned() }
    }

    /// Returns the `Origin` for a record that this request creates.
    pub(super) fn build_origin(&self, request_hash: RequestHash, at: Micros) -> Origin {
        Origin {
            at,
            actor: self.actor.clone(),
            caller: self.caller.clone(),
            request_id: self.request_id.as_str().to_owned(),
            request_hash,
            trace: self.trace.clone(),
        }
    }
}

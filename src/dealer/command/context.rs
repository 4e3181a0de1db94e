//! What makes a call repeatable: its id, and a hash of what it asked for.

use sha2::{Digest, Sha256};

use crate::dealer::error::DealerError;
use crate::engine::{PlayerId, Viewer};
use crate::ledger::HandId;
use crate::record::{self, DEALER, Micros, Origin, RequestHash};
use crate::store::RequestKey;

/// The longest request id, in bytes.
pub const REQUEST_ID_MAX_BYTES: usize = 64;

/// The actor of a player's own requests begins with this. The player's id follows.
pub const PLAYER: &str = record::PLAYER;

/// The actor of all requests that do not come from players. They share their request ids, so a platform can repeat a
/// request under another name.
pub(crate) const PLATFORM: &str = "platform";

/// A caller's id for one request: 1 to 64 printable ASCII characters.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct RequestId(String);

impl RequestId {
    /// `None` if the text is not a valid request id.
    pub fn new(text: &str) -> Option<RequestId> {
        let is_printable = |byte: u8| byte == b' ' || byte.is_ascii_graphic();
        let fits = (1..=REQUEST_ID_MAX_BYTES).contains(&text.len()) && text.bytes().all(is_printable);
        fits.then(|| RequestId(text.to_owned()))
    }

    /// As given.
    pub fn as_str(&self) -> &str {
        &self.0
    }
}

/// Who makes a request, and under which id.
#[derive(Clone, Debug)]
pub struct RequestContext {
    /// Makes it safe to repeat the request.
    pub request_id: RequestId,
    /// Whose request it is: all platforms are one actor, and each player is another. Each actor has their own request
    /// ids.
    pub actor: String,
    /// The name of the caller, for the record. Empty for a player, whom `actor` names.
    pub caller: String,
    /// The W3C trace context, or empty.
    pub trace: String,
    /// The hand that the request names by its id. Its number alone is not enough: after a failover, another hand can
    /// have it.
    pub hand: Option<HandId>,
}

impl RequestContext {
    /// For a settlement that nobody requested.
    pub(crate) fn of_settlement() -> RequestContext {
        RequestContext::of_dealer("settle")
    }

    /// For what the dealer does without a request.
    pub(crate) fn of_dealer(id: &str) -> RequestContext {
        RequestContext {
            request_id: RequestId(id.to_owned()),
            actor: DEALER.to_owned(),
            caller: String::new(),
            trace: String::new(),
            hand: None,
        }
    }

    /// For what the dealer does because this member of staff has asked for it.
    pub(super) fn of_staff(id: &str, caller: &str) -> RequestContext {
        RequestContext { actor: PLATFORM.to_owned(), caller: caller.to_owned(), ..RequestContext::of_dealer(id) }
    }

    /// The player who makes the request under their own identity.
    pub(super) fn player(&self) -> Option<Viewer> {
        self.actor.strip_prefix(PLAYER).and_then(PlayerId::new).map(Viewer::Player)
    }

    /// Checks that this is the hand that the request names.
    pub(super) fn check_hand(&self, found: HandId) -> Result<(), DealerError> {
        match self.hand {
            Some(named) if named != found => Err(DealerError::HandUnknown(named)),
            _ => Ok(()),
        }
    }

    /// Identifies the request among those to the same table, hand or wallet.
    pub(super) fn key(&self) -> RequestKey {
        RequestKey { actor: self.actor.clone(), id: self.request_id.as_str().to_owned() }
    }

    /// The origin of a record that this request leads to.
    pub(super) fn origin(&self, request_hash: RequestHash, at: Micros) -> Origin {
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

/// A hash of the verb and the fields of a request, each with its length before it. The viewer is left out, because a
/// repeat may change it.
pub(super) fn request_hash(verb: &str, fields: &[&[u8]]) -> RequestHash {
    let mut sha = Sha256::new();
    sha.update(b"razz.request.v1");
    for field in std::iter::once(verb.as_bytes()).chain(fields.iter().copied()) {
        sha.update((field.len() as u64).to_be_bytes());
        sha.update(field);
    }
    sha.finalize().into()
}

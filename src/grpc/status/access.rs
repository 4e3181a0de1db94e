//! Statuses for callers who are not authenticated, or lack a permission.

use tonic::{Code, Status};

use super::Parts;
use crate::dealer::Rights;
use crate::identity::Role;
use crate::pb::ErrorReason;

pub(in crate::grpc) fn not_authenticated(cause: Option<&'static str>, message: String) -> Status {
    let parts = Parts::new(Code::Unauthenticated, ErrorReason::NotAuthenticated);
    match cause {
        Some(cause) => parts.cause(cause).into_status(message),
        None => parts.into_status(message),
    }
}

/// Returns the status for a stream whose caller's token expired while it was open.
pub(in crate::grpc) fn token_expired() -> Status {
    let message = "the token has expired: retry with a new token, and pass the last resume_token if you have one";
    not_authenticated(Some("TOKEN_EXPIRED"), message.to_owned())
}

pub(in crate::grpc) fn not_allowed(cause: &'static str, message: String) -> Status {
    denied(cause).into_status(message)
}

/// Returns the status for a caller who has none of the `needed` roles.
pub(in crate::grpc) fn role_missing(needed: &[Role], message: String) -> Status {
    let names: Vec<_> = needed.iter().map(|role| role.name()).collect();
    denied("ROLE_MISSING").fact("neededRoles", &names.join(",")).into_status(message)
}

/// Returns the status for a player who requests a hand that they did not play, or that does not exist.
pub(in crate::grpc) fn not_own_hand() -> Status {
    not_allowed("NOT_OWN_HAND", "you may only request hands that you were dealt into".to_owned())
}

pub(super) fn platform_only(what: &str) -> Parts {
    denied(match what {
        Rights::SHORTEN_CLOCK => "SHORTER_CLOCK",
        Rights::SHOW_MORE_CARDS => "MORE_CARDS_SHOWN",
        Rights::MAKE_LEAVER_PLAY => "ALREADY_LEAVING",
        _ => "PLATFORM_ONLY",
    })
}

pub(super) fn denied(cause: &'static str) -> Parts {
    Parts::new(Code::PermissionDenied, ErrorReason::NotAllowed).cause(cause)
}

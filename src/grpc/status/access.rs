//! Statuses for callers who are not authenticated, or lack a permission.

use tonic::{Code, Status};

use super::StatusParts;
use crate::identity::Role;
use crate::pb::ErrorReason;

pub(in crate::grpc) fn not_authenticated(cause: Option<&'static str>, message: String) -> Status {
    let parts = StatusParts::new(Code::Unauthenticated, ErrorReason::NotAuthenticated);
    match cause {
        Some(cause) => parts.with_cause(cause).into_status(message),
        None => parts.into_status(message),
    }
}

/// Returns the status that ends a stream when the caller's token expires.
pub(in crate::grpc) fn token_expired() -> Status {
    let message = "the token has expired: retry with a new token, and pass the last resume_token if you have one";
    not_authenticated(Some("TOKEN_EXPIRED"), message.to_owned())
}

pub(in crate::grpc) fn not_allowed(cause: &'static str, message: String) -> Status {
    permission_denied(cause).into_status(message)
}

/// Returns the status for a call from another machine to a dealer without access control.
pub(in crate::grpc) fn not_local() -> Status {
    let message = "the dealer has no access control, so it answers only at localhost, and to no proxy. Start it with \
                   --token-keys, or with --trust-callers if only your own platform can reach it";
    not_allowed("WRONG_HOST", message.to_owned())
}

/// Returns the status for a caller who has none of the `needed` roles.
pub(in crate::grpc) fn role_missing(needed: &[Role], message: String) -> Status {
    let names: Vec<_> = needed.iter().map(|role| role.name()).collect();
    permission_denied("ROLE_MISSING").with_metadata("neededRoles", &names.join(",")).into_status(message)
}

/// Returns the words that follow the missing role in a message, if the caller needs two roles at once.
pub(in crate::grpc) fn describe_second_role(role: Option<Role>) -> String {
    role.map_or_default(|role| format!(", together with the role {}", role.name()))
}

/// Returns the status for a player who requests a hand that they did not play, or that does not exist.
pub(in crate::grpc) fn not_dealt_in_status() -> Status {
    not_allowed("NOT_OWN_HAND", "you may only request hands that you were dealt into".to_owned())
}

pub(super) fn permission_denied(cause: &'static str) -> StatusParts {
    StatusParts::new(Code::PermissionDenied, ErrorReason::NotAllowed).with_cause(cause)
}

//! Callers and their roles. The server identifies a caller by a token or a client certificate before it reads the
//! request.

mod caller;
mod certificate;
mod claims;
mod issue;
mod keys;
mod labels;
mod revocations;
mod signatures;
mod token;

pub(crate) use caller::{InvalidCaller, NAME_MAX};
pub(crate) use certificate::BadCertificate;
pub(crate) use internal::*;
pub(crate) use labels::TokenLabels;
pub(crate) use revocations::{Revocations, Revoked, VerifiedCaller};
pub use token::TokenRules;

/// What the tests need beyond the public API.
pub(crate) mod internal {
    pub use super::caller::{Caller, Role};
    pub use super::claims::ClaimRules;
    pub use super::issue::SigningKey;
    pub use super::keys::TokenKeys;
    pub use super::token::{TokenError, TokenRejection};
}

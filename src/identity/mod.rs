//! Callers and their roles. The server identifies a caller by a token or a client certificate before it reads the
//! request.

mod caller;
mod issue;
mod keys;
mod revocations;
mod token;

pub(crate) use caller::{BadCertificate, InvalidCaller, NAME_MAX};
pub(crate) use internal::*;
pub(crate) use revocations::{Revocations, Revoked, VerifiedCaller};
pub(crate) use token::TokenLabels;
pub use token::TokenRules;

/// What the tests need beyond the public API.
pub(crate) mod internal {
    pub use super::caller::{Caller, Role};
    pub use super::issue::SigningKey;
    pub use super::keys::TokenKeys;
    pub use super::token::{ClaimRules, TokenError, TokenRejection};
}

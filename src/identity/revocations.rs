//! Tracks which tokens and certificates are revoked.

use std::collections::HashMap;
use std::sync::Arc;

use super::Caller;
use crate::engine::Micros;

/// The caller and issue time of a verified token or certificate.
pub struct VerifiedCaller {
    pub caller: Arc<Caller>,
    /// When the token was issued. `None` for a certificate, and for a token without a usable `iat` claim.
    pub issued: Option<Micros>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum Revoked {
    #[error("the token was revoked: get a new one")]
    Dated,
    #[error(
        "this caller's access was revoked. Their certificates and any tokens without an `iat` claim are rejected until \
         an operator restores access"
    )]
    Undated,
}

/// The latest revocation for each caller name.
#[derive(Default)]
pub(crate) struct Revocations(HashMap<String, Revocation>);

struct Revocation {
    /// The time of the revocation. Tokens that were issued before or during the same second are revoked.
    at: Micros,
    is_restored: bool,
}

impl Revocations {
    pub fn revoke(&mut self, name: String, at: Micros) {
        // Keep the later time, so that a clock that was set back cannot make a revoked token valid again.
        let at = self.0.get(&name).map_or(at, |earlier| earlier.at.max(at));
        self.0.insert(name, Revocation { at, is_restored: false });
    }

    pub fn restore(&mut self, name: &str) {
        if let Some(revocation) = self.0.get_mut(name) {
            revocation.is_restored = true;
        }
    }

    pub fn check(&self, VerifiedCaller { caller, issued }: &VerifiedCaller) -> Result<(), Revoked> {
        let second = |Micros(at): Micros| at.div_euclid(1_000_000);
        match (self.0.get(&caller.name), *issued) {
            (Some(revocation), Some(issued)) if second(issued) <= second(revocation.at) => Err(Revoked::Dated),
            (Some(revocation), None) if !revocation.is_restored => Err(Revoked::Undated),
            _ => Ok(()),
        }
    }
}

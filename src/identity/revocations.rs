//! Which tokens and certificates are revoked.

use std::collections::HashMap;
use std::sync::Arc;

use super::Caller;
use crate::engine::Micros;

/// What a valid token or certificate says.
pub(crate) struct Verified {
    pub caller: Arc<Caller>,
    /// `None` for a certificate, and for a token without `iat`.
    pub issued: Option<Micros>,
}

#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum Revoked {
    #[error("the token was revoked: get a new one")]
    Dated,
    #[error("this name's certificates and its tokens without `iat` are revoked, until an operator restores them")]
    Undated,
}

/// By the name of the caller.
#[derive(Default)]
pub(crate) struct Revocations(HashMap<String, Revocation>);

struct Revocation {
    /// It covers the whole second of this time.
    at: Micros,
    is_restored: bool,
}

impl Revocations {
    pub fn revoke(&mut self, name: String, at: Micros) {
        // A clock that was set back must not revive a token.
        let at = self.0.get(&name).map_or(at, |earlier| earlier.at.max(at));
        self.0.insert(name, Revocation { at, is_restored: false });
    }

    pub fn restore(&mut self, name: &str) {
        if let Some(revocation) = self.0.get_mut(name) {
            revocation.is_restored = true;
        }
    }

    pub fn check(&self, Verified { caller, issued }: &Verified) -> Result<(), Revoked> {
        let second = |Micros(at): Micros| at.div_euclid(1_000_000);
        match (self.0.get(&caller.name), *issued) {
            (Some(revocation), Some(issued)) if second(issued) <= second(revocation.at) => Err(Revoked::Dated),
            (Some(revocation), None) if !revocation.is_restored => Err(Revoked::Undated),
            _ => Ok(()),
        }
    }
}

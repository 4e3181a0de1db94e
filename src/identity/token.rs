//! Bearer tokens: JSON Web Tokens, signed with `EdDSA`, ES256 or RS256.

use std::sync::Arc;

use jsonwebtoken::errors::ErrorKind;
use jsonwebtoken::{Validation, decode, decode_header};
use serde::Deserialize;
use serde_json::{Map, Value};

use super::{Caller, ClaimRules, NotACaller, Role, TokenKeys, Verified};
use crate::engine::Micros;

/// How much the clock of whoever issues tokens may be ahead of ours, in seconds.
const CLOCK_GAP: f64 = 60.0;

/// What a token must say.
#[derive(Clone, Debug)]
pub struct TokenRules {
    /// For whom it was issued: the `aud` claim.
    pub audience: String,
    /// Who issued it: the `iss` claim. `None` if that is not checked.
    pub issuer: Option<String>,
}

/// Why a token is not accepted.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum Unverified {
    /// It is no token, or its algorithm is not accepted.
    #[error("the token is not a JWT that is signed with EdDSA, ES256 or RS256")]
    Unreadable,
    /// None of the keys belongs to its signature.
    #[error("the token is not signed with a key that this service knows")]
    WrongSignature,
    /// Its time is over.
    #[error("the token has expired")]
    Expired,
    /// Its time has not begun.
    #[error("the token is not valid yet")]
    TooEarly,
    /// It is for another service.
    #[error("the token is for another audience: the claim `aud` must be {0:?}")]
    WrongAudience(String),
    /// Somebody else issued it.
    #[error("the token is from another issuer: the claim `iss` must be {0:?}")]
    WrongIssuer(String),
    /// A claim is missing, or is no valid value.
    #[error("the token needs the claims `sub`, `exp`, `aud` and `roles`, such as \"roles\": [\"platform\"]")]
    Incomplete,
    /// Its claims make no caller.
    #[error("the token is of no use here: {0}")]
    NotACaller(#[from] NotACaller),
}

/// The same, with the reasons that depend on [`ClaimRules`].
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub(crate) enum Rejected {
    #[error(transparent)]
    Unverified(#[from] Unverified),
    #[error("the token needs the claims `sub`, `exp`, `aud` and {0}, with roles such as [\"platform\"]")]
    Incomplete(String),
    #[error("the token has no claim `aud`, and this service does not accept its `client_id`")]
    WrongClient,
}

#[derive(Deserialize)]
struct Claims {
    sub: String,
    /// In seconds since 1970. Fractions are allowed.
    exp: f64,
    nbf: Option<f64>,
    #[serde(flatten)]
    others: Map<String, Value>,
}

impl TokenRules {
    /// The caller who has this token.
    ///
    /// # Errors
    /// If the token is not valid now.
    pub fn verify(&self, keys: &TokenKeys, token: &str, now: Micros) -> Result<Caller, Unverified> {
        let verified = self.verify_with(&ClaimRules::default(), keys, token, now);
        verified.map(|verified| Arc::unwrap_or_clone(verified.caller)).map_err(|why| match why {
            Rejected::Unverified(why) => why,
            Rejected::Incomplete(_) | Rejected::WrongClient => Unverified::Incomplete,
        })
    }

    /// The same for an identity provider that has its own claims.
    pub(crate) fn verify_with(
        &self,
        rules: &ClaimRules,
        keys: &TokenKeys,
        token: &str,
        now: Micros,
    ) -> Result<Verified, Rejected> {
        let incomplete = || Rejected::Incomplete(rules.role_claims());
        let claims = match self.signed_claims(keys, token) {
            Err(Unverified::Incomplete) => return Err(incomplete()),
            claims => claims?,
        };
        // A token with an `aud` is for that audience only, whatever its client is.
        if claims.others.get("aud").is_none_or(Value::is_null) {
            let client = claims.others.get("client_id").and_then(Value::as_str).ok_or_else(incomplete)?;
            if !rules.accepts_client(client) {
                return Err(Rejected::WrongClient);
            }
        }
        let granted = rules.roles(&claims.others, &self.audience).ok_or_else(incomplete)?;
        Ok(Verified { caller: Arc::new(claims.caller(granted, now)?), issued: claims.issued() })
    }

    /// The claims, if the signature and the issuer are right, and the audience if there is one.
    fn signed_claims(&self, keys: &TokenKeys, token: &str) -> Result<Claims, Unverified> {
        let header = decode_header(token).map_err(|_| Unverified::Unreadable)?;
        let mut validation = Validation::new(header.alg);
        // The time is checked below, by the clock of the caller of this function.
        (validation.validate_exp, validation.validate_nbf) = (false, false);
        validation.set_audience(&[&self.audience]);
        validation.set_required_spec_claims(&["exp", "sub"]);
        if let Some(issuer) = &self.issuer {
            validation.set_issuer(&[issuer]);
            validation.required_spec_claims.insert("iss".to_owned());
        }
        let mut attempts = keys.for_token(header.alg, header.kid.as_deref()).map(|key| {
            let decoded = decode::<Claims>(token, &key.key, &validation);
            decoded.map(|token| token.claims).map_err(|error| self.reason(error.kind()))
        });
        let wrong_signature = Err(Unverified::WrongSignature);
        let claims = attempts.find(|tried| !matches!(tried, Err(Unverified::WrongSignature)));
        claims.unwrap_or(wrong_signature)
    }

    fn reason(&self, error: &ErrorKind) -> Unverified {
        match error {
            ErrorKind::InvalidSignature => Unverified::WrongSignature,
            ErrorKind::InvalidAudience => Unverified::WrongAudience(self.audience.clone()),
            ErrorKind::InvalidIssuer => Unverified::WrongIssuer(self.issuer.clone().unwrap_or_default()),
            ErrorKind::MissingRequiredClaim(claim) if claim == "iss" => {
                Unverified::WrongIssuer(self.issuer.clone().unwrap_or_default())
            }
            ErrorKind::MissingRequiredClaim(_) | ErrorKind::InvalidClaimFormat(_) | ErrorKind::Json(_) => {
                Unverified::Incomplete
            }
            _ => Unverified::Unreadable,
        }
    }
}

impl Claims {
    /// An `iat` after the expiry is no date: perhaps it counts milliseconds. No revocation would ever reach it.
    fn issued(&self) -> Option<Micros> {
        self.others.get("iat")?.as_f64().filter(|issued| *issued <= self.exp).map(micros)
    }

    fn caller(&self, roles: Vec<Role>, Micros(now): Micros) -> Result<Caller, Unverified> {
        #[expect(clippy::cast_precision_loss, reason = "it is exact for the next 200 years")]
        let now = now as f64 / 1e6;
        if self.exp <= now {
            return Err(Unverified::Expired);
        }
        if self.nbf.is_some_and(|begin| begin > now + CLOCK_GAP) {
            return Err(Unverified::TooEarly);
        }
        Ok(Caller::new(&self.sub, roles, Some(micros(self.exp)))?)
    }
}

#[expect(clippy::cast_possible_truncation, reason = "a conversion from f64 stops at the largest number")]
fn micros(seconds: f64) -> Micros {
    Micros((seconds * 1e6) as i64)
}

//! Verifies bearer tokens, which are JSON Web Tokens signed with `EdDSA`, ES256 or RS256.

use std::ops::Range;
use std::sync::Arc;
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use jsonwebtoken::dangerous::insecure_decode_claims;
use jsonwebtoken::errors::ErrorKind;
use serde::Deserialize;
use serde_json::{Map, Value};

use super::keys::{Header, SignedToken};
use super::{Caller, InvalidCaller, NAME_MAX, Role, TokenKeys, VerifiedCaller};
use crate::engine::Micros;

/// How far the token issuer's clock may be ahead of ours, in seconds.
const MAX_CLOCK_SKEW: f64 = 60.0;

/// The valid values of the `exp` claim: those that fit in 64 bits without a sign.
const EXPIRY_RANGE: Range<f64> = 0.0..18_446_744_073_709_551_616.0;

/// The audience and issuer that a token must have.
#[derive(Clone, Debug)]
pub struct TokenRules {
    /// The required `aud` claim.
    pub audience: String,
    /// The required `iss` claim. If `None`, the issuer is not checked.
    pub issuer: Option<String>,
}

/// Why a token was rejected.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum TokenRejection {
    /// The token is not a JWT, or its algorithm is not supported.
    #[error("the token is not a JWT that is signed with EdDSA, ES256 or RS256")]
    Unreadable,
    /// The signature matches none of the keys.
    #[error("the token is not signed with a key that this service knows")]
    WrongSignature,
    /// The time in the `exp` claim has passed.
    #[error("the token has expired")]
    Expired,
    /// The time in the `nbf` claim has not been reached.
    #[error("the token is not valid yet")]
    TooEarly,
    /// The token was issued for another service.
    #[error("the token is for another audience: the claim `aud` must be {0:?}")]
    WrongAudience(String),
    /// The token is from another issuer.
    #[error("the token is from another issuer: the claim `iss` must be {0:?}")]
    WrongIssuer(String),
    /// A required claim is missing or has an invalid value.
    #[error("the token needs the claims `sub`, `exp`, `aud` and `roles`, such as \"roles\": [\"platform\"]")]
    Incomplete,
    /// A claim has the wrong JSON type.
    #[error("the token's claim `{claim}` must be {expected}")]
    WrongType {
        /// The name of the claim.
        claim: &'static str,
        /// A description of the right type.
        expected: &'static str,
    },
    /// The token's name and roles do not form a valid caller.
    #[error("the token does not identify a valid caller: {0}")]
    NotACaller(#[from] InvalidCaller),
}

/// Why a token was rejected. Extends `TokenRejection` with the reasons that depend on [`ClaimRules`].
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
pub enum TokenError {
    /// A standard check has failed.
    #[error(transparent)]
    Unverified(#[from] TokenRejection),
    /// A required claim is missing. The text names the claims that can hold roles.
    #[error("the token needs the claims `sub`, `exp`, `aud` and {0}, with roles such as [\"platform\"]")]
    Incomplete(String),
    /// The token has no audience, and is from another client.
    #[error("the token has no claim `aud`, and this service does not accept its `client_id`")]
    WrongClient,
}

#[derive(Deserialize)]
struct Claims {
    sub: String,
    /// The expiry time, in seconds since 1970. Fractions are allowed.
    exp: f64,
    nbf: Option<f64>,
    #[serde(flatten)]
    others: Map<String, Value>,
}

impl TokenRules {
    /// Verifies a token, and returns the caller that it identifies. **It accepts an expired token,** so that the server
    /// can report whose token has expired. Call [`Caller::time_left`] on each use.
    ///
    /// # Errors
    /// If the token is not valid at `now`, for any reason but its expiry.
    #[doc(hidden)]
    pub fn verify(
        &self,
        rules: &ClaimRules,
        keys: &TokenKeys,
        token: &str,
        now: Micros,
    ) -> Result<VerifiedCaller, TokenError> {
        let incomplete = || TokenError::Incomplete(rules.describe_role_claims());
        let claims = match self.verify_claims(keys, token) {
            Err(TokenRejection::Incomplete) => return Err(incomplete()),
            claims => claims?,
        };

        // Fall back to `client_id` only if `aud` is missing. A token with an `aud` is valid only for that audience.
        if !claims.has_audience() {
            let client = claims.others.get("client_id").and_then(Value::as_str).ok_or_else(incomplete)?;
            if !rules.accepts_client(client) {
                return Err(TokenError::WrongClient);
            }
        }

        let granted = rules.granted_roles(&claims.others, &self.audience).ok_or_else(incomplete)?;
        Ok(VerifiedCaller { caller: Arc::new(claims.to_caller(granted, now)?), issued: claims.issued_at() })
    }

    /// Verifies the signature, the issuer and the audience (if the token has one), and returns the claims.
    fn verify_claims(&self, keys: &TokenKeys, token: &str) -> Result<Claims, TokenRejection> {
        let header = Header::read(token).ok_or(TokenRejection::Unreadable)?;
        let algorithm = header.algorithm().ok_or(TokenRejection::Unreadable)?;
        let mut candidates = keys.candidate_keys(algorithm, header.kid.as_deref()).peekable();
        candidates.peek().ok_or(TokenRejection::WrongSignature)?;

        let signed = SignedToken::read(token, &header).ok_or(TokenRejection::Unreadable)?;
        if !candidates.any(|key| key.has_signed(&signed)) {
            return Err(TokenRejection::WrongSignature);
        }

        // This function only skips the signature, which has just been verified.
        let claims: Claims = insecure_decode_claims(token).map_err(|error| match error.kind() {
            ErrorKind::Json(_) => find_wrong_type(token).unwrap_or(TokenRejection::Incomplete),
            _ => TokenRejection::Unreadable,
        })?;
        if !EXPIRY_RANGE.contains(&claims.exp) {
            return Err(TokenRejection::Incomplete);
        }

        if let Some(issuer) = &self.issuer
            && !claims.names("iss").is_some_and(|issuers| issuers.contains(&issuer.as_str()))
        {
            return Err(TokenRejection::WrongIssuer(issuer.clone()));
        }
        if claims.has_audience() {
            let wrong_type = TokenRejection::WrongType { claim: "aud", expected: "a string or a list of strings" };
            let audiences = claims.names("aud").ok_or(wrong_type)?;
            if !audiences.contains(&self.audience.as_str()) {
                return Err(TokenRejection::WrongAudience(self.audience.clone()));
            }
        }
        Ok(claims)
    }
}

/// Returns the rejection for the first field of [`Claims`] that the token has with another type.
fn find_wrong_type(token: &str) -> Option<TokenRejection> {
    let claims: Value = insecure_decode_claims(token).ok()?;
    let is_wrong = |claim: &str, is_right: fn(&Value) -> bool| !claims[claim].is_null() && !is_right(&claims[claim]);

    if is_wrong("sub", Value::is_string) {
        return Some(TokenRejection::WrongType { claim: "sub", expected: "a string, so put a number in quotes" });
    }
    let claim = ["exp", "nbf"].into_iter().find(|claim| is_wrong(claim, Value::is_number))?;
    Some(TokenRejection::WrongType { claim, expected: "a number of seconds since 1970, without quotes" })
}

impl Claims {
    fn has_audience(&self) -> bool {
        self.others.get("aud").is_some_and(|audience| !audience.is_null())
    }

    /// Reads a claim that is a string or a list of strings. Returns `None` if it is missing or has another form.
    fn names(&self, claim: &str) -> Option<Vec<&str>> {
        match self.others.get(claim)? {
            Value::Array(names) => names.iter().map(Value::as_str).collect(),
            name => Some(vec![name.as_str()?]),
        }
    }

    /// Returns the `iat` (issued at) claim, or `None` if it is later than the expiry. Such a value is probably in
    /// milliseconds, and would make the token look newer than any revocation.
    fn issued_at(&self) -> Option<Micros> {
        self.others.get("iat")?.as_f64().filter(|issued| *issued <= self.exp).map(seconds_to_micros)
    }

    fn to_caller(&self, roles: Vec<Role>, Micros(now): Micros) -> Result<Caller, TokenRejection> {
        #[expect(clippy::cast_precision_loss, reason = "the conversion is exact for the next 200 years")]
        let now = now as f64 / 1e6;
        if self.nbf.is_some_and(|begin| begin > now + MAX_CLOCK_SKEW) {
            return Err(TokenRejection::TooEarly);
        }
        Ok(Caller::new(&self.sub, roles, Some(seconds_to_micros(self.exp)))?)
    }
}

#[expect(clippy::cast_possible_truncation, reason = "a conversion from f64 saturates")]
fn seconds_to_micros(seconds: f64) -> Micros {
    Micros((seconds * 1e6) as i64)
}

/// Specifies which claims hold a token's roles, and which client IDs are accepted in a token that has no `aud` claim.
#[derive(Clone, Debug)]
pub struct ClaimRules {
    /// The names or dotted paths of the claims that hold roles. Never empty.
    role_claims: Vec<String>,
    client_ids: Vec<String>,
}

impl Default for ClaimRules {
    fn default() -> ClaimRules {
        ClaimRules::new(&[], &[])
    }
}

impl ClaimRules {
    /// Creates the rules. Empty values are ignored, because scripts often pass unset variables.
    pub fn new(role_claims: &[String], client_ids: &[String]) -> ClaimRules {
        let given = |values: &[String]| -> Vec<String> {
            values.iter().map(|value| value.trim().to_owned()).filter(|value| !value.is_empty()).collect()
        };
        let role_claims = given(role_claims);
        ClaimRules {
            role_claims: if role_claims.is_empty() { vec!["roles".to_owned()] } else { role_claims },
            client_ids: given(client_ids),
        }
    }

    /// Formats the names of the role claims for an error message.
    fn describe_role_claims(&self) -> String {
        format!("`{}`", self.role_claims.join("` or `"))
    }

    fn accepts_client(&self, id: &str) -> bool {
        self.client_ids.iter().any(|known| known == id)
    }

    /// Returns the roles that a token grants for this service, or `None` if the token has none of the role claims.
    /// Unknown roles are ignored, because other services may use the same token.
    fn granted_roles(&self, claims: &Map<String, Value>, audience: &str) -> Option<Vec<Role>> {
        let lists: Vec<_> =
            self.role_claims.iter().filter_map(|claim| parse_role_names(find_claim(claims, claim)?)).collect();
        let mut roles = Vec::new();
        for name in lists.iter().flatten() {
            // Cognito prefixes a scope with the name of its API, as in `razz-dealer/platform`.
            let scope = name.strip_prefix(audience).and_then(|rest| rest.strip_prefix('/'));
            let role = Role::named(scope.unwrap_or(name)).filter(|role| !roles.contains(role));
            roles.extend(role);
        }
        (!lists.is_empty()).then_some(roles)
    }
}

/// Looks up a claim by its exact name, or else as a dotted path into nested objects. A key on the path may itself
/// contain dots, so longer keys are tried first.
fn find_claim<'a>(object: &'a Map<String, Value>, path: &str) -> Option<&'a Value> {
    if let Some(value) = object.get(path) {
        return Some(value);
    }
    path.rmatch_indices('.').find_map(|(dot, _)| {
        let nested = object.get(&path[..dot])?.as_object()?;
        find_claim(nested, &path[dot + 1..])
    })
}

/// Returns the names in a JSON array, or in a space-separated string such as `scope`.
fn parse_role_names(value: &Value) -> Option<Vec<&str>> {
    match value {
        Value::Array(list) => Some(list.iter().filter_map(Value::as_str).collect()),
        Value::String(text) => Some(text.split(' ').collect()),
        _ => None,
    }
}

/// Anybody can choose a key ID, so only its start is logged.
const MAX_KEY_ID_CHARS: usize = 16;

#[derive(Default)]
pub(crate) struct TokenLabels {
    pub key_id: Option<String>,
    /// The claim `sub`, but only if the signature is valid. Otherwise anybody could put a name into the log.
    pub name: Option<String>,
}

impl TokenLabels {
    pub fn read(token: &str, error: &TokenError) -> TokenLabels {
        let key_id = Header::read(token).and_then(|header| header.kid);
        // All other errors are about claims, which are read only after the signature has been verified.
        let is_signed =
            !matches!(error, TokenError::Unverified(TokenRejection::Unreadable | TokenRejection::WrongSignature));

        TokenLabels {
            key_id: key_id.map(|id| id.chars().take(MAX_KEY_ID_CHARS).collect()),
            name: if is_signed { read_name(token) } else { None },
        }
    }
}

fn read_name(token: &str) -> Option<String> {
    let payload = URL_SAFE_NO_PAD.decode(token.split('.').nth(1)?).ok()?;
    let claims: Value = serde_json::from_slice(&payload).ok()?;
    Some(claims["sub"].as_str()?.chars().take(NAME_MAX).collect())
}

impl Caller {
    /// Returns how long the credential remains valid, or `None` if it never expires.
    ///
    /// # Errors
    /// If it has expired.
    pub fn time_left(&self, now: Micros) -> Result<Option<Duration>, TokenRejection> {
        let Some(Micros(expires)) = self.expires else { return Ok(None) };
        match expires.saturating_sub(now.0) {
            ..=0 => Err(TokenRejection::Expired),
            micros => Ok(Some(Duration::from_micros(micros.cast_unsigned()))),
        }
    }
}

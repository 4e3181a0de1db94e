//! Finds the token in a request, and describes why a credential is rejected.

use tonic::codegen::http::HeaderMap;
use tonic::codegen::http::header::AUTHORIZATION;

use crate::identity::{BadCertificate, Revoked, TokenError, TokenRejection};

/// Why authentication failed.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum NotAuthenticated {
    #[error("send a token with each call, as in `authorization: Bearer TOKEN`")]
    NoCredentials,
    #[error("expected exactly one `authorization` header, of the form `Bearer TOKEN`")]
    BadHeader,
    #[error("this service accepts client certificates, but no tokens")]
    NoKeys,
    #[error(transparent)]
    Token(#[from] TokenError),
    #[error(transparent)]
    Certificate(#[from] BadCertificate),
    #[error(transparent)]
    Revoked(#[from] Revoked),
}

impl NotAuthenticated {
    /// Returns the `cause` value for the error's metadata, if there is one.
    pub const fn api_cause(&self) -> Option<&'static str> {
        match self {
            Self::Token(TokenError::Unverified(TokenRejection::Expired)) => Some("TOKEN_EXPIRED"),
            Self::Token(TokenError::Unverified(TokenRejection::Unreadable)) => Some("TOKEN_UNREADABLE"),
            Self::Token(TokenError::Unverified(TokenRejection::WrongSignature)) => Some("WRONG_SIGNATURE"),
            Self::Revoked(Revoked::Dated) => Some("TOKEN_REVOKED"),
            _ => None,
        }
    }
}

/// Returns the bearer token, if the request has exactly one valid `authorization` header.
pub(super) fn bearer_token(headers: &HeaderMap) -> Option<&str> {
    let mut given = headers.get_all(AUTHORIZATION).iter();
    let (Some(only), None) = (given.next(), given.next()) else { return None };
    let (scheme, token) = only.to_str().ok()?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim())
}

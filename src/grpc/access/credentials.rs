//! Finds the token in a request, and describes why a credential is rejected.

use tonic::codegen::http::HeaderMap;
use tonic::codegen::http::header::AUTHORIZATION;

use crate::identity::{BadCertificate, Revoked, TokenError, TokenKeys, TokenLabels, TokenRejection};
use crate::telemetry;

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
            Self::NoKeys => Some("TOKENS_NOT_ACCEPTED"),
            _ => None,
        }
    }

    /// Adds the cause to the current call's log line, with the labels of the rejected token.
    pub fn add_to_call_details(&self, token: Option<&str>, keys: &TokenKeys) {
        let labels = match (self, token) {
            (Self::Token(error), Some(token)) => TokenLabels::read(token, error),
            _ => TokenLabels::default(),
        };
        let cause = self.logged_cause(token.is_some_and(|token| keys.is_missing_key_for(token)));

        telemetry::describe_call(|call| {
            call.cause = Some(cause);
            call.key_id = labels.key_id;
            call.caller = call.caller.take().or(labels.name);
        });
    }

    const fn logged_cause(&self, is_key_unknown: bool) -> &'static str {
        match self {
            Self::NoCredentials => "NO_CREDENTIALS",
            Self::BadHeader => "HEADER_INVALID",
            Self::NoKeys => "TOKENS_NOT_ACCEPTED",
            Self::Certificate(_) => "CERTIFICATE_INVALID",
            Self::Revoked(Revoked::Dated) => "TOKEN_REVOKED",
            Self::Revoked(Revoked::Undated) => "ACCESS_REVOKED",
            Self::Token(TokenError::WrongClient) => "WRONG_CLIENT",
            Self::Token(TokenError::Incomplete(_)) => "CLAIMS_INVALID",
            Self::Token(TokenError::Unverified(rejection)) => match rejection {
                TokenRejection::Unreadable => "TOKEN_UNREADABLE",
                TokenRejection::WrongSignature if is_key_unknown => "UNKNOWN_KEY",
                TokenRejection::WrongSignature => "WRONG_SIGNATURE",
                TokenRejection::Expired => "TOKEN_EXPIRED",
                TokenRejection::TooEarly => "TOKEN_NOT_VALID_YET",
                TokenRejection::WrongAudience(_) => "WRONG_AUDIENCE",
                TokenRejection::WrongIssuer(_) => "WRONG_ISSUER",
                TokenRejection::Incomplete | TokenRejection::WrongType { .. } | TokenRejection::NotACaller(_) => {
                    "CLAIMS_INVALID"
                }
            },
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

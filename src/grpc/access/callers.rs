//! Authenticates a caller by the request's token or the connection's client certificate.

use std::fmt;
use std::num::NonZeroUsize;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use lru::LruCache;
use parking_lot::{Mutex, RwLock};
use tokio::sync::watch;
use tonic::codegen::http::HeaderMap;
use tonic::codegen::http::header::AUTHORIZATION;

use super::key_source::KeySource;
use super::renewal::{CredentialsInUse, Lifetime};
use crate::engine::Micros;
use crate::grpc::methods::{self, Method};
use crate::grpc::net::BoxFuture;
use crate::identity::{
    BadCertificate, Caller, ClaimRules, Revocations, Revoked, TokenError, TokenKeys, TokenLabels, TokenRejection,
    TokenRules, VerifiedCaller,
};
use crate::network::https::Proxy;
use crate::telemetry;
use crate::world::World;

/// The size of the cache of verified callers. The cache exists because many calls take less time than a signature
/// check.
const CALLER_CACHE_SIZE: NonZeroUsize = NonZeroUsize::new(10_000).unwrap();
/// The size of the cache of forged tokens. Without the cache, resending a forged token would force another costly
/// signature check.
const FORGED_CACHE_SIZE: NonZeroUsize = NonZeroUsize::new(1_000).unwrap();

/// Determines who may call the service, and how they are authenticated.
pub struct Callers {
    mode: AuthMode,
    /// Whether calls from other machines are rejected, because nobody has said who may make them.
    pub(in crate::grpc) is_local_only: bool,
    /// Finds the method for a request path. A sandbox uses a function that also finds its extra method.
    pub(super) lookup_method: fn(&str) -> Method,
}

enum AuthMode {
    /// Authentication is off, so all calls share one anonymous caller.
    Disabled(Arc<Caller>),
    /// Each caller needs a token or a client certificate.
    Required(Arc<Authenticator>),
}

struct Authenticator {
    world: World,
    tokens: Option<TokenConfig>,
    state: Mutex<KeyCache>,
    revocations: RwLock<Revocations>,
    in_use: Mutex<CredentialsInUse>,
    /// Notifies the calls in progress when the keys or the revocations change, so that they recheck their credentials.
    changes: watch::Sender<()>,
}

/// The credential that a caller presents.
#[derive(Clone, Copy)]
enum Credential<'a> {
    Token(&'a str),
    Certificate(&'a [u8]),
}

/// A credential that passed verification. It may have expired or been revoked.
struct ValidCredential {
    verified: VerifiedCaller,
    /// The token and the key set that verified it, or `None` for a certificate.
    token: Option<(Box<str>, Arc<TokenKeys>)>,
    /// Set if the operator is to be warned before the credential expires.
    lifetime: Option<Lifetime>,
}

/// Allows a call to continue for as long as the caller's credential is valid.
pub(super) struct CallPermit {
    /// The time until the token or certificate expires, or `None` if it never does.
    pub expires_in: Option<Duration>,
    auth: Arc<Authenticator>,
    accepted: Arc<ValidCredential>,
    changes: watch::Receiver<()>,
}

/// The source of the key set, and the rules that tokens must satisfy.
struct TokenConfig {
    source: KeySource,
    rules: TokenRules,
    claims: ClaimRules,
}

struct KeyCache {
    /// The result of the last attempt to read the key set: the bytes read, even if invalid, or an error message.
    last_read: Result<Vec<u8>, String>,
    keys: Arc<TokenKeys>,
    /// Verified callers, keyed by the whole token or certificate, because a truncated hash could collide.
    callers: LruCache<Box<[u8]>, Arc<ValidCredential>>,
    /// Tokens whose signature matches none of the keys.
    forged: LruCache<Box<[u8]>, ()>,
}

impl Callers {
    fn new(mode: AuthMode) -> Callers {
        Callers { mode, is_local_only: false, lookup_method: methods::lookup_method }
    }

    /// Allows calls to `SandboxService` in addition to the usual services. A sandbox has nothing to protect, so
    /// tests may call it under any name.
    pub(crate) fn allow_sandbox(self) -> Callers {
        Callers { is_local_only: false, lookup_method: methods::lookup_sandbox_method, ..self }
    }

    /// Turns authentication off, so that every call is allowed.
    pub fn anybody() -> Callers {
        Callers::new(AuthMode::Disabled(Arc::new(Caller::anybody())))
    }

    /// Like `anybody`, but only for calls from this machine.
    pub(crate) fn local() -> Callers {
        Callers { is_local_only: true, ..Callers::anybody() }
    }

    /// Requires each caller to present a client certificate, or a token signed with a key from this key set (JWKS).
    /// `path` is a file or an https URL. This function blocks while it reads the set. The server reloads the set later.
    ///
    /// # Errors
    /// If the set cannot be read or has no usable key, or if `path` is a URL and `rules` has no issuer.
    pub fn with_tokens(path: &Path, rules: TokenRules, world: World) -> anyhow::Result<Callers> {
        Callers::with_claim_rules(path, rules, ClaimRules::default(), None, world)
    }

    /// Returns an error if `keys` is a URL that could never be used to load a key set.
    pub(crate) fn check_key_url(keys: &Path) -> anyhow::Result<()> {
        super::key_source::parse_url(keys).map(drop)
    }

    /// Like `with_tokens`, but also accepts rules for an identity provider's custom claims, and an optional proxy.
    pub(crate) fn with_claim_rules(
        path: &Path,
        rules: TokenRules,
        claims: ClaimRules,
        proxy: Option<&Proxy>,
        world: World,
    ) -> anyhow::Result<Callers> {
        let source = KeySource::new(path, proxy).context("token keys")?;
        let context = || format!("token keys {source}");
        source.check_issuer(rules.issuer.as_deref()).with_context(context)?;
        let text = source.read_blocking().with_context(context)?;
        let keys = TokenKeys::parse_usable_keys(&text).with_context(context)?;
        Ok(Callers::new(AuthMode::with_auth(world, Some(TokenConfig { source, rules, claims }), text, keys)))
    }

    /// Requires each caller to present a client certificate.
    pub fn with_certificates(world: World) -> Callers {
        Callers::new(AuthMode::with_auth(world, None, Vec::new(), TokenKeys::default()))
    }

    /// Identifies the caller of a request. A token takes precedence over a certificate. The `CallPermit` is `None` if
    /// authentication is off.
    pub(super) fn identify_caller(
        &self,
        headers: &HeaderMap,
        certificate: Option<&[u8]>,
    ) -> Result<(Arc<Caller>, Option<CallPermit>), NotAuthenticated> {
        let auth = match &self.mode {
            AuthMode::Disabled(caller) => return Ok((Arc::clone(caller), None)),
            AuthMode::Required(auth) => auth,
        };

        let credential = match (headers.contains_key(AUTHORIZATION), certificate) {
            (true, _) => Credential::Token(bearer_token(headers).ok_or(NotAuthenticated::BadHeader)?),
            (false, Some(certificate)) => Credential::Certificate(certificate),
            (false, None) => return Err(NotAuthenticated::NoCredentials),
        };

        // Subscribe before verifying, so that a change in between is not missed.
        let changes = auth.changes.subscribe();
        let now = auth.world.now();
        let accepted = auth.verify_with_cache(credential)?;
        telemetry::describe_call(|call| {
            let Caller { name, player, .. } = &*accepted.verified.caller;
            call.caller = Some(name.clone());
            call.player = player.as_ref().map(|player| player.as_str().to_owned());
        });

        let revocation_check = auth.revocations.read().check(&accepted.verified);
        if revocation_check.is_ok() {
            auth.record_use(&accepted, Micros(now));
        }

        let caller = Arc::clone(&accepted.verified.caller);
        // This is the only check of a token's expiry, because verification does not make one.
        let expires_in = caller.time_left(Micros(now)).map_err(TokenError::from)?;
        // This comes last, so a token that is both expired and revoked is reported as expired.
        revocation_check?;

        Ok((caller, Some(CallPermit { expires_in, auth: Arc::clone(auth), accepted, changes })))
    }

    /// Adds to the current call's log line why [`Callers::identify_caller`] has failed.
    pub(super) fn describe_failure(&self, why: &NotAuthenticated, headers: &HeaderMap) {
        if let AuthMode::Required(auth) = &self.mode {
            why.add_to_call_details(bearer_token(headers), &auth.current_keys());
        }
    }

    /// Makes these callers' credentials the source of the metrics about expiry.
    pub(in crate::grpc) fn publish_expiry_metrics(&self) {
        if let AuthMode::Required(auth) = &self.mode {
            let auth = Arc::clone(auth);
            telemetry::set_credential_source(move || auth.in_use.lock().summarise(Micros(auth.world.now())));
        }
    }

    pub(super) const fn requires_auth(&self) -> bool {
        matches!(self.mode, AuthMode::Required(_))
    }

    /// Applies `change` to the revocations, and wakes all calls in progress so that they are checked again.
    pub(super) fn update_revocations(&self, change: impl FnOnce(&mut Revocations)) {
        if let AuthMode::Required(auth) = &self.mode {
            change(&mut auth.revocations.write());
            auth.changes.send_replace(());
        }
    }

    fn tokens(&self) -> Option<(&TokenConfig, &Authenticator)> {
        let AuthMode::Required(auth) = &self.mode else { return None };
        Some((auth.tokens.as_ref()?, auth))
    }

    /// Requests a key download from the provider if the request's token has an unknown key ID. Returns a future if the
    /// call should wait for the download.
    pub(super) fn refresh_keys_if_unknown(&self, headers: &HeaderMap) -> Option<BoxFuture<()>> {
        let (tokens, Authenticator { state, .. }) = self.tokens()?;
        let KeySource::Provider(provider) = &tokens.source else { return None };
        let token = bearer_token(headers)?;
        let keys = {
            let state = state.lock();
            if state.callers.contains(token.as_bytes()) {
                return None;
            }
            Arc::clone(&state.keys)
        };
        if keys.is_missing_key_for(token) { provider.refresh() } else { None }
    }

    /// Reloads the key set whenever it changes. Never returns.
    pub(in crate::grpc) async fn watch_keys(&self) {
        let Some((tokens, Authenticator { state, changes, .. })) = self.tokens() else {
            return std::future::pending().await;
        };
        // Log the skipped keys only now, because the initial key set was read before logging was set up.
        log_skipped_keys(&tokens.source, &state.lock().keys);
        let update = |read| {
            if state.lock().update_keys(&tokens.source, read) {
                changes.send_replace(());
            }
        };
        tokens.source.reload_forever(update).await;
    }
}

impl AuthMode {
    fn with_auth(world: World, tokens: Option<TokenConfig>, text: Vec<u8>, keys: TokenKeys) -> AuthMode {
        let callers = LruCache::new(CALLER_CACHE_SIZE);
        let forged = LruCache::new(FORGED_CACHE_SIZE);
        let state = Mutex::new(KeyCache { last_read: Ok(text), keys: Arc::new(keys), callers, forged });
        let revocations = RwLock::default();
        let changes = watch::Sender::new(());
        AuthMode::Required(Arc::new(Authenticator {
            world,
            tokens,
            state,
            revocations,
            in_use: Mutex::default(),
            changes,
        }))
    }
}

impl Authenticator {
    fn current_keys(&self) -> Arc<TokenKeys> {
        Arc::clone(&self.state.lock().keys)
    }

    fn record_use(&self, credential: &ValidCredential, now: Micros) {
        let Some(lifetime) = credential.lifetime.as_ref().filter(|it| it.is_first_use_in_second(now)) else { return };
        let caller = &credential.verified.caller;
        let Some(hours) = self.in_use.lock().record_use(caller, lifetime, now) else { return };
        let kind = if credential.token.is_some() { "token" } else { "client certificate" };
        let state = if hours < 0 { "has expired" } else { "expires soon" };
        let roles = caller.roles.iter().map(|role| role.name()).collect::<Vec<_>>().join(",");
        tracing::warn!(caller = caller.name, roles, hours, "a caller's {kind} {state}: issue a new one");
    }

    /// Returns the caller for this token or certificate from the cache. On a cache miss, verifies the credential first.
    fn verify_with_cache(&self, credential: Credential<'_>) -> Result<Arc<ValidCredential>, NotAuthenticated> {
        const IS_FORGED: NotAuthenticated =
            NotAuthenticated::Token(TokenError::Unverified(TokenRejection::WrongSignature));

        let bytes = match credential {
            Credential::Token(token) => token.as_bytes(),
            Credential::Certificate(certificate) => certificate,
        };
        let keys = {
            let mut state = self.state.lock();
            if let Some(accepted) = state.callers.get(bytes) {
                return Ok(Arc::clone(accepted));
            }
            if state.forged.get(bytes).is_some() {
                return Err(IS_FORGED);
            }
            Arc::clone(&state.keys)
        };

        let result = self.verify(credential, &keys).map(Arc::new);

        let mut state = self.state.lock();
        // Cache the result only if the keys did not change during verification.
        if Arc::ptr_eq(&state.keys, &keys) {
            match &result {
                Ok(accepted) => _ = state.callers.put(bytes.into(), Arc::clone(accepted)),
                Err(why) if *why == IS_FORGED => _ = state.forged.put(bytes.into(), ()),
                Err(_) => {}
            }
        }
        result
    }

    fn verify(&self, credential: Credential<'_>, keys: &Arc<TokenKeys>) -> Result<ValidCredential, NotAuthenticated> {
        Ok(match credential {
            Credential::Token(token) => {
                let TokenConfig { rules, claims, .. } = self.tokens.as_ref().ok_or(NotAuthenticated::NoKeys)?;
                let now = Micros(self.world.now());
                let verified = rules.verify(claims, keys, token, now)?;
                let lifetime = Lifetime::new(&verified.caller, verified.issued.unwrap_or(now));
                ValidCredential { verified, token: Some((token.into(), Arc::clone(keys))), lifetime }
            }
            Credential::Certificate(certificate) => {
                let caller = Arc::new(Caller::of_certificate(certificate)?);
                let lifetime = Caller::certificate_start(certificate).and_then(|start| Lifetime::new(&caller, start));
                ValidCredential { verified: VerifiedCaller { caller, issued: None }, token: None, lifetime }
            }
        })
    }
}

impl CallPermit {
    /// Waits until the token or certificate is revoked, or the token's key is removed from the key set.
    pub async fn wait_until_invalid(mut self) -> NotAuthenticated {
        loop {
            // `changed` cannot fail, because `self` keeps the sender alive.
            _ = self.changes.changed().await;
            if let Err(why) = self.revalidate() {
                let token = self.accepted.token.as_ref().map(|(token, _)| &**token);
                why.add_to_call_details(token, &self.auth.current_keys());
                return why;
            }
        }
    }

    fn revalidate(&mut self) -> Result<(), NotAuthenticated> {
        let current = self.auth.current_keys();
        if let Some((token, keys)) = &self.accepted.token
            && !Arc::ptr_eq(keys, &current)
        {
            self.accepted = self.auth.verify_with_cache(Credential::Token(token))?;
        }
        Ok(self.auth.revocations.read().check(&self.accepted.verified)?)
    }
}

impl KeyCache {
    /// Applies the result of reading the key set, and returns whether it differs from the previous result. An unusable
    /// set is logged once, and the old keys stay in use.
    fn update_keys(&mut self, source: &KeySource, read: Result<Vec<u8>, String>) -> bool {
        if read == self.last_read {
            return false;
        }

        let keys = match &read {
            Ok(text) => TokenKeys::parse_usable_keys(text).map_err(|error| format!("{error:#}")),
            Err(error) => Err(error.clone()),
        };
        match keys {
            Ok(keys) => {
                log_skipped_keys(source, &keys);
                let added = keys.ids_missing_from(&self.keys);
                let removed = self.keys.ids_missing_from(&keys);
                self.keys = Arc::new(keys);
                self.callers.clear();
                self.forged.clear();
                tracing::info!(path = %source, added, removed, "the token keys have changed");
            }
            Err(error) => {
                tracing::error!(path = %source, error, "the new token keys are unusable; keeping the old ones");
            }
        }

        self.last_read = read;
        true
    }
}

fn log_skipped_keys(source: &KeySource, keys: &TokenKeys) {
    for key in keys.skipped() {
        tracing::warn!(path = %source, "skipped {key}");
    }
}

impl fmt::Debug for Callers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match &self.mode {
            AuthMode::Disabled(_) => "Callers(anybody)",
            AuthMode::Required(_) => "Callers(checked)",
        })
    }
}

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
fn bearer_token(headers: &HeaderMap) -> Option<&str> {
    let mut given = headers.get_all(AUTHORIZATION).iter();
    let (Some(only), None) = (given.next(), given.next()) else { return None };
    let (scheme, token) = only.to_str().ok()?.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim())
}

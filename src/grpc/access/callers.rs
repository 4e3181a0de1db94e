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
use crate::engine::Micros;
use crate::grpc::methods::{self, Method};
use crate::grpc::net::BoxFuture;
use crate::https::Proxy;
use crate::identity::{
    BadCertificate, Caller, ClaimRules, Rejected, Revocations, Revoked, TokenKeys, TokenRules, Unverified, Verified,
};
use crate::world::World;

/// The size of the cache of verified callers. Verifying a signature takes longer than many calls do.
const REMEMBERED: NonZeroUsize = NonZeroUsize::new(10_000).unwrap();
/// The size of the cache of forged tokens. Without it, each resend of a few bytes would cost a signature check.
const FORGED: NonZeroUsize = NonZeroUsize::new(1_000).unwrap();

/// Determines who may call the service, and how they are authenticated.
pub struct Callers {
    known: Known,
    /// Looks up a request path among the methods that these callers can reach.
    pub(super) method_at: fn(&str) -> Method,
}

enum Known {
    /// Authentication is off, so all calls share one anonymous caller.
    Anybody(Arc<Caller>),
    /// Each caller needs a token or a client certificate.
    Checked(Arc<Checked>),
}

struct Checked {
    world: World,
    tokens: Option<Tokens>,
    state: Mutex<State>,
    revocations: RwLock<Revocations>,
    /// Wakes the calls in progress when the keys or the revocations change.
    changes: watch::Sender<()>,
}

/// The credential that a caller presents.
#[derive(Clone, Copy)]
enum Proof<'a> {
    Token(&'a str),
    Certificate(&'a [u8]),
}

/// A credential that passed verification. It may have expired or been revoked since.
struct Accepted {
    verified: Verified,
    /// The token and the key set that verified it, or `None` for a certificate.
    token: Option<(Box<str>, Arc<TokenKeys>)>,
}

/// Allows a call to continue for as long as the caller's credential is valid.
pub(super) struct Pass {
    /// The time until the token or certificate expires, or `None` if it never does.
    pub left: Option<Duration>,
    checked: Arc<Checked>,
    accepted: Arc<Accepted>,
    changes: watch::Receiver<()>,
}

/// The source of the key set, and the rules that tokens must satisfy.
struct Tokens {
    source: KeySource,
    rules: TokenRules,
    claims: ClaimRules,
}

struct State {
    /// The result of the last read of the key set: its bytes, valid or not, or the read error.
    last_read: Result<Vec<u8>, String>,
    keys: Arc<TokenKeys>,
    /// Verified callers, keyed by the whole token or certificate, because a truncated hash could collide.
    callers: LruCache<Box<[u8]>, Arc<Accepted>>,
    /// Tokens whose signature matches none of the keys.
    forged: LruCache<Box<[u8]>, ()>,
}

/// Why authentication failed.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum NotAuthenticated {
    #[error("send a token with each call, as in `authorization: Bearer TOKEN`")]
    Nothing,
    #[error("expected exactly one `authorization` header, of the form `Bearer TOKEN`")]
    BadHeader,
    #[error("this service accepts client certificates, but no tokens")]
    NoKeys,
    #[error(transparent)]
    Token(#[from] Rejected),
    #[error(transparent)]
    Certificate(#[from] BadCertificate),
    #[error(transparent)]
    Revoked(#[from] Revoked),
}

impl NotAuthenticated {
    /// Returns the `cause` value for the error's metadata, if there is one.
    pub const fn api_cause(&self) -> Option<&'static str> {
        match self {
            Self::Token(Rejected::Unverified(Unverified::Expired)) => Some("TOKEN_EXPIRED"),
            Self::Token(Rejected::Unverified(Unverified::Unreadable)) => Some("TOKEN_UNREADABLE"),
            Self::Token(Rejected::Unverified(Unverified::WrongSignature)) => Some("WRONG_SIGNATURE"),
            Self::Revoked(Revoked::Dated) => Some("TOKEN_REVOKED"),
            _ => None,
        }
    }
}

impl Callers {
    fn new(known: Known) -> Callers {
        Callers { known, method_at: methods::at }
    }

    /// Enables calls to `SandboxService` as well.
    pub(crate) fn in_sandbox(self) -> Callers {
        Callers { method_at: methods::in_sandbox, ..self }
    }

    /// Turns authentication off, so that every call is allowed.
    pub fn anybody() -> Callers {
        Callers::new(Known::Anybody(Arc::new(Caller::anybody())))
    }

    /// Requires each caller to present a client certificate, or a token signed with a key from this key set (JWKS).
    /// `path` is a file or an https URL. This function blocks while it reads the set. The server reloads the set later.
    ///
    /// # Errors
    /// If the set cannot be read or has no usable key.
    pub fn with_tokens(path: &Path, rules: TokenRules, world: World) -> anyhow::Result<Callers> {
        Callers::with_claims(path, rules, ClaimRules::default(), None, world)
    }

    /// Returns an error if `keys` is a URL from which a key set can never be loaded.
    pub(crate) fn check_key_url(keys: &Path) -> anyhow::Result<()> {
        super::key_source::url_in(keys).map(drop)
    }

    /// Like `with_tokens`, but for an identity provider with custom claims, and with an optional proxy.
    pub(crate) fn with_claims(
        path: &Path,
        rules: TokenRules,
        claims: ClaimRules,
        proxy: Option<&Proxy>,
        world: World,
    ) -> anyhow::Result<Callers> {
        let source = KeySource::new(path, proxy).context("token keys")?;
        let context = || format!("token keys {source}");
        let text = source.read_first().with_context(context)?;
        let keys = TokenKeys::read_usable(&text).with_context(context)?;
        Ok(Callers::new(Known::checked(world, Some(Tokens { source, rules, claims }), text, keys)))
    }

    /// Requires each caller to present a client certificate.
    pub fn with_certificates(world: World) -> Callers {
        Callers::new(Known::checked(world, None, Vec::new(), TokenKeys::default()))
    }

    /// Identifies the caller of a request. A token takes precedence over a certificate. The `Pass` is `None` if
    /// authentication is off.
    pub(super) fn identify(
        &self,
        headers: &HeaderMap,
        certificate: Option<&[u8]>,
    ) -> Result<(Arc<Caller>, Option<Pass>), NotAuthenticated> {
        let checked = match &self.known {
            Known::Anybody(caller) => return Ok((Arc::clone(caller), None)),
            Known::Checked(checked) => checked,
        };
        let proof = match (headers.contains_key(AUTHORIZATION), certificate) {
            (true, _) => Proof::Token(bearer(headers).ok_or(NotAuthenticated::BadHeader)?),
            (false, Some(certificate)) => Proof::Certificate(certificate),
            (false, None) => return Err(NotAuthenticated::Nothing),
        };
        // Subscribe before verifying, so that a change in between is not missed.
        let (changes, now) = (checked.changes.subscribe(), checked.world.now());
        let accepted = checked.remembered(proof)?;
        checked.revocations.read().check(&accepted.verified)?;
        let caller = Arc::clone(&accepted.verified.caller);
        let left = match caller.expires.map(|Micros(expires)| u64::try_from(expires.saturating_sub(now))) {
            None => None,
            Some(Ok(left @ 1..)) => Some(Duration::from_micros(left)),
            Some(_) => return Err(NotAuthenticated::Token(Unverified::Expired.into())),
        };
        Ok((caller, Some(Pass { left, checked: Arc::clone(checked), accepted, changes })))
    }

    pub(super) const fn are_checked(&self) -> bool {
        matches!(self.known, Known::Checked(_))
    }

    /// Applies `change` to the revocations, and wakes all calls in progress so that they are checked again.
    pub(super) fn update_revocations(&self, change: impl FnOnce(&mut Revocations)) {
        if let Known::Checked(checked) = &self.known {
            change(&mut checked.revocations.write());
            checked.changes.send_replace(());
        }
    }

    fn tokens(&self) -> Option<(&Tokens, &Checked)> {
        let Known::Checked(checked) = &self.known else { return None };
        Some((checked.tokens.as_ref()?, checked))
    }

    /// Requests a key download from the provider if the request's token has an unknown key ID. Returns a future if the
    /// call should wait for the download.
    pub(super) fn refresh_for(&self, headers: &HeaderMap) -> Option<BoxFuture<()>> {
        let (tokens, Checked { state, .. }) = self.tokens()?;
        let KeySource::Provider(provider) = &tokens.source else { return None };
        let token = bearer(headers)?;
        let keys = {
            let state = state.lock();
            (!state.callers.contains(token.as_bytes())).then(|| Arc::clone(&state.keys))?
        };
        keys.lacks_key_of(token).then(|| provider.refresh())?
    }

    /// Reloads the key set whenever it changes. Never returns.
    pub(in crate::grpc) async fn keep_current(&self) {
        let Some((tokens, Checked { state, changes, .. })) = self.tokens() else { return std::future::pending().await };
        // Warn here, because the first set was read before logging started.
        warn_about_skipped(&tokens.source, &state.lock().keys);
        let update = |read| {
            if state.lock().update(&tokens.source, read) {
                changes.send_replace(());
            }
        };
        tokens.source.follow(update).await;
    }
}

impl Known {
    fn checked(world: World, tokens: Option<Tokens>, text: Vec<u8>, keys: TokenKeys) -> Known {
        let (callers, forged) = (LruCache::new(REMEMBERED), LruCache::new(FORGED));
        let state = Mutex::new(State { last_read: Ok(text), keys: Arc::new(keys), callers, forged });
        let (revocations, changes) = (RwLock::default(), watch::Sender::new(()));
        Known::Checked(Arc::new(Checked { world, tokens, state, revocations, changes }))
    }
}

impl Checked {
    /// Returns the caller for this token or certificate, which is verified only if it is not in the cache.
    fn remembered(&self, proof: Proof<'_>) -> Result<Arc<Accepted>, NotAuthenticated> {
        const IS_FORGED: NotAuthenticated = NotAuthenticated::Token(Rejected::Unverified(Unverified::WrongSignature));
        let bytes = match proof {
            Proof::Token(token) => token.as_bytes(),
            Proof::Certificate(certificate) => certificate,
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
        let checked = self.verify(proof, &keys).map(Arc::new);
        let mut state = self.state.lock();
        // Cache the result only if the keys did not change during verification.
        if Arc::ptr_eq(&state.keys, &keys) {
            match &checked {
                Ok(accepted) => _ = state.callers.put(bytes.into(), Arc::clone(accepted)),
                Err(why) if *why == IS_FORGED => _ = state.forged.put(bytes.into(), ()),
                Err(_) => {}
            }
        }
        checked
    }

    fn verify(&self, proof: Proof<'_>, keys: &Arc<TokenKeys>) -> Result<Accepted, NotAuthenticated> {
        Ok(match proof {
            Proof::Token(token) => {
                let Tokens { rules, claims, .. } = self.tokens.as_ref().ok_or(NotAuthenticated::NoKeys)?;
                let verified = rules.verify_with(claims, keys, token, Micros(self.world.now()))?;
                Accepted { verified, token: Some((token.into(), Arc::clone(keys))) }
            }
            Proof::Certificate(certificate) => {
                let caller = Arc::new(Caller::of_certificate(certificate)?);
                Accepted { verified: Verified { caller, issued: None }, token: None }
            }
        })
    }
}

impl Pass {
    /// Waits until the token or certificate is revoked, or the token's key is removed from the key set.
    pub async fn withdrawn(mut self) -> NotAuthenticated {
        loop {
            // `changed` cannot fail, because `self` keeps the sender alive.
            _ = self.changes.changed().await;
            if let Err(why) = self.check_again() {
                return why;
            }
        }
    }

    fn check_again(&mut self) -> Result<(), NotAuthenticated> {
        let current = Arc::clone(&self.checked.state.lock().keys);
        if let Some((token, _)) = self.accepted.token.as_ref().filter(|(_, keys)| !Arc::ptr_eq(keys, &current)) {
            self.accepted = self.checked.remembered(Proof::Token(token))?;
        }
        Ok(self.checked.revocations.read().check(&self.accepted.verified)?)
    }
}

impl State {
    /// Applies the result of reading the key set, and returns whether it differs from the previous result. An unusable
    /// set is logged once, and the old keys stay in use.
    fn update(&mut self, source: &KeySource, read: Result<Vec<u8>, String>) -> bool {
        if read == self.last_read {
            return false;
        }
        let keys = match &read {
            Ok(text) => TokenKeys::read_usable(text).map_err(|error| format!("{error:#}")),
            Err(error) => Err(error.clone()),
        };
        match keys {
            Ok(keys) => {
                warn_about_skipped(source, &keys);
                self.keys = Arc::new(keys);
                self.callers.clear();
                self.forged.clear();
                tracing::info!(path = %source, "the token keys have changed");
            }
            Err(error) => {
                tracing::error!(path = %source, error, "the new token keys are unusable; keeping the old ones");
            }
        }
        self.last_read = read;
        true
    }
}

fn warn_about_skipped(source: &KeySource, keys: &TokenKeys) {
    for key in keys.skipped() {
        tracing::warn!(path = %source, "skipped {key}");
    }
}

impl fmt::Debug for Callers {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match &self.known {
            Known::Anybody(_) => "Callers(anybody)",
            Known::Checked(_) => "Callers(checked)",
        })
    }
}

/// Returns the bearer token, if the request has exactly one valid `authorization` header.
fn bearer(headers: &HeaderMap) -> Option<&str> {
    let mut given = headers.get_all(AUTHORIZATION).iter();
    let only = given.next().filter(|_| given.next().is_none())?.to_str().ok()?;
    let (scheme, token) = only.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim())
}

//! Finds out who calls: from the token of a request, or from the certificate of its connection.

use std::fmt;
use std::num::NonZeroUsize;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use lru::LruCache;
use parking_lot::Mutex;
use tonic::codegen::http::HeaderMap;
use tonic::codegen::http::header::AUTHORIZATION;

use super::key_source::KeySource;
use crate::engine::Micros;
use crate::grpc::net::BoxFuture;
use crate::https::Proxy;
use crate::identity::{BadCertificate, Caller, ClaimRules, Rejected, TokenKeys, TokenRules, Unverified};
use crate::world::World;

/// How many callers are remembered. Checking a signature at each call would take longer than many calls.
const REMEMBERED: NonZeroUsize = NonZeroUsize::new(10_000).unwrap();
/// How many forged tokens are remembered. Without this, a few bytes would cost the service a check of a signature.
const FORGED: NonZeroUsize = NonZeroUsize::new(1_000).unwrap();

/// Everybody who may call.
pub struct Callers {
    world: World,
    known: Known,
}

enum Known {
    /// The service does not check who calls.
    Anybody(Arc<Caller>),
    /// Each caller needs a token or a client certificate.
    Checked { tokens: Option<Box<Tokens>>, state: Mutex<State> },
}

/// Where the key set comes from, and what tokens must say.
struct Tokens {
    source: KeySource,
    rules: TokenRules,
    claims: ClaimRules,
}

struct State {
    /// The key set as it was last read, valid or not, or why it could not be read.
    last_read: Result<Vec<u8>, String>,
    keys: Arc<TokenKeys>,
    /// By the whole token or certificate. A shortened hash could belong to two of them.
    callers: LruCache<Box<[u8]>, Arc<Caller>>,
    /// Tokens that no key has signed.
    forged: LruCache<Box<[u8]>, ()>,
}

/// Why a caller is not known.
#[derive(Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum NotAuthenticated {
    #[error("send a token with each call, as in `authorization: Bearer TOKEN`")]
    Nothing,
    #[error("the header `authorization` must be `Bearer TOKEN`, once")]
    BadHeader,
    #[error("this service accepts client certificates, but no tokens")]
    NoKeys,
    #[error(transparent)]
    Token(#[from] Rejected),
    #[error(transparent)]
    Certificate(#[from] BadCertificate),
}

impl Callers {
    /// The service does not check who calls, and everybody may do everything.
    pub fn anybody() -> Callers {
        Callers { world: World::system(), known: Known::Anybody(Arc::new(Caller::anybody())) }
    }

    /// Each caller needs a token that is signed with a key of this key set (JWKS), or else a client certificate.
    /// `path` is a file or an https URL. This call blocks while it reads the set. The server reads it again later.
    ///
    /// # Errors
    /// If the set cannot be read or has no key that can be used.
    pub fn with_tokens(path: &Path, rules: TokenRules, world: World) -> anyhow::Result<Callers> {
        Callers::with_claims(path, rules, ClaimRules::default(), None, world)
    }

    /// Refuses a URL of a key set that can never work.
    pub(crate) fn check_key_url(keys: &Path) -> anyhow::Result<()> {
        super::key_source::url_in(keys).map(drop)
    }

    /// The same for an identity provider that has its own claims.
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
        Ok(Callers { world, known: Known::checked(Some(Box::new(Tokens { source, rules, claims })), text, keys) })
    }

    /// Each caller needs a client certificate.
    pub fn with_certificates(world: World) -> Callers {
        Callers { world, known: Known::checked(None, Vec::new(), TokenKeys::default()) }
    }

    /// Who makes this call, and how long the caller is still known. `None` for ever. If there is a token, the
    /// certificate does not count.
    pub(super) fn identify(
        &self,
        headers: &HeaderMap,
        certificate: Option<&[u8]>,
    ) -> Result<(Arc<Caller>, Option<Duration>), NotAuthenticated> {
        let (tokens, state) = match &self.known {
            Known::Anybody(caller) => return Ok((Arc::clone(caller), None)),
            Known::Checked { tokens, state } => (tokens, state),
        };
        let now = self.world.now();
        let caller = match (headers.contains_key(AUTHORIZATION), certificate) {
            (true, _) => {
                let token = bearer(headers).ok_or(NotAuthenticated::BadHeader)?;
                let Tokens { rules, claims, .. } = tokens.as_deref().ok_or(NotAuthenticated::NoKeys)?;
                remembered(state, token.as_bytes(), |keys| Ok(rules.verify_with(claims, keys, token, Micros(now))?))?
            }
            (false, Some(certificate)) => remembered(state, certificate, |_| Ok(Caller::of_certificate(certificate)?))?,
            (false, None) => return Err(NotAuthenticated::Nothing),
        };
        let Some(Micros(expires)) = caller.expires else { return Ok((caller, None)) };
        match u64::try_from(expires.saturating_sub(now)) {
            Ok(left @ 1..) => Ok((caller, Some(Duration::from_micros(left)))),
            _ => Err(NotAuthenticated::Token(Unverified::Expired.into())),
        }
    }

    /// If the token of a call names an unknown key, asks the provider for its keys. Returns a future if the call should
    /// wait for them.
    pub(super) fn refresh_for(&self, headers: &HeaderMap) -> Option<BoxFuture<()>> {
        let Known::Checked { tokens: Some(tokens), state } = &self.known else { return None };
        let KeySource::Provider(provider) = &tokens.source else { return None };
        let token = bearer(headers)?;
        let keys = {
            let state = state.lock();
            (!state.callers.contains(token.as_bytes())).then(|| Arc::clone(&state.keys))?
        };
        keys.lacks_key_of(token).then(|| provider.refresh())?
    }

    /// Reads the key set again whenever it changes. Never ends.
    pub(in crate::grpc) async fn keep_current(&self) {
        let Known::Checked { tokens: Some(tokens), state } = &self.known else { return std::future::pending().await };
        // The first set was read before logging started.
        warn_about_skipped(&tokens.source, &state.lock().keys);
        tokens.source.follow(|read| state.lock().update(&tokens.source, read)).await;
    }
}

impl Known {
    fn checked(tokens: Option<Box<Tokens>>, text: Vec<u8>, keys: TokenKeys) -> Known {
        let (callers, forged) = (LruCache::new(REMEMBERED), LruCache::new(FORGED));
        let state = State { last_read: Ok(text), keys: Arc::new(keys), callers, forged };
        Known::Checked { tokens, state: Mutex::new(state) }
    }
}

/// The caller with this token or certificate. It is only checked if the caller is new.
fn remembered(
    state: &Mutex<State>,
    proof: &[u8],
    check: impl FnOnce(&TokenKeys) -> Result<Caller, NotAuthenticated>,
) -> Result<Arc<Caller>, NotAuthenticated> {
    const IS_FORGED: NotAuthenticated = NotAuthenticated::Token(Rejected::Unverified(Unverified::WrongSignature));
    let keys = {
        let mut state = state.lock();
        if let Some(caller) = state.callers.get(proof) {
            return Ok(Arc::clone(caller));
        }
        if state.forged.get(proof).is_some() {
            return Err(IS_FORGED);
        }
        Arc::clone(&state.keys)
    };
    let checked = check(&keys).map(Arc::new);
    let mut state = state.lock();
    // Meanwhile, the keys may have changed.
    if Arc::ptr_eq(&state.keys, &keys) {
        match &checked {
            Ok(caller) => _ = state.callers.put(proof.into(), Arc::clone(caller)),
            Err(why) if *why == IS_FORGED => _ = state.forged.put(proof.into(), ()),
            Err(_) => {}
        }
    }
    checked
}

impl State {
    /// Takes a new key set. One that cannot be used changes nothing, and is logged once.
    fn update(&mut self, source: &KeySource, read: Result<Vec<u8>, String>) {
        if read == self.last_read {
            return;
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
                tracing::error!(path = %source, error, "the token keys cannot be used, and the old ones stay");
            }
        }
        self.last_read = read;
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
            Known::Checked { .. } => "Callers(checked)",
        })
    }
}

/// The token of a request.
fn bearer(headers: &HeaderMap) -> Option<&str> {
    let mut given = headers.get_all(AUTHORIZATION).iter();
    let only = given.next().filter(|_| given.next().is_none())?.to_str().ok()?;
    let (scheme, token) = only.split_once(' ')?;
    scheme.eq_ignore_ascii_case("bearer").then(|| token.trim())
}

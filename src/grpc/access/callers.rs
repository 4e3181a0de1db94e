//! Finds out who calls: from the token of a request, or from the certificate of its connection.

use std::fmt;
use std::num::NonZeroUsize;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context;
use lru::LruCache;
use parking_lot::Mutex;
use tonic::codegen::http::HeaderMap;
use tonic::codegen::http::header::AUTHORIZATION;

use crate::engine::Micros;
use crate::identity::{BadCertificate, Caller, TokenKeys, TokenRules, Unverified};
use crate::world::World;

/// How many callers are remembered. Checking a signature at each call would take longer than many calls.
const REMEMBERED: NonZeroUsize = NonZeroUsize::new(10_000).unwrap();
/// How many forged tokens are remembered. Without this, a few bytes would cost the service a check of a signature.
const FORGED: NonZeroUsize = NonZeroUsize::new(1_000).unwrap();
/// How often the key set is read again.
const INTERVAL: Duration = Duration::from_secs(2);

/// Everybody who may call.
pub struct Callers {
    world: World,
    known: Known,
}

enum Known {
    /// The service does not check who calls.
    Anybody(Arc<Caller>),
    /// Each caller needs a token or a client certificate.
    Checked { tokens: Option<TokenFile>, state: Mutex<State> },
}

/// The file with the key set, and what tokens must say.
struct TokenFile {
    path: PathBuf,
    rules: TokenRules,
}

struct State {
    /// The key set as it was last read, valid or not.
    text: Option<Vec<u8>>,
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
    Token(#[from] Unverified),
    #[error(transparent)]
    Certificate(#[from] BadCertificate),
}

impl Callers {
    /// The service does not check who calls, and everybody may do everything.
    pub fn anybody() -> Callers {
        Callers { world: World::system(), known: Known::Anybody(Arc::new(Caller::anybody())) }
    }

    /// Each caller needs a token that is signed with a key of this key set (JWKS), or else a client certificate. The
    /// file is read again when it changes.
    ///
    /// # Errors
    /// If the file cannot be read or has no key that can be used.
    pub fn with_tokens(path: &Path, rules: TokenRules, world: World) -> anyhow::Result<Callers> {
        let place = || format!("token keys {}", path.display());
        let text = std::fs::read(path).with_context(place)?;
        let keys = TokenKeys::read(&text).with_context(place)?;
        let tokens = TokenFile { path: path.to_owned(), rules };
        Ok(Callers { world, known: Known::checked(Some(tokens), Some(text), keys) })
    }

    /// Each caller needs a client certificate.
    pub fn with_certificates(world: World) -> Callers {
        Callers { world, known: Known::checked(None, None, TokenKeys::default()) }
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
                let TokenFile { rules, .. } = tokens.as_ref().ok_or(NotAuthenticated::NoKeys)?;
                remembered(state, token.as_bytes(), |keys| Ok(rules.verify(keys, token, Micros(now))?))?
            }
            (false, Some(certificate)) => remembered(state, certificate, |_| Ok(Caller::of_certificate(certificate)?))?,
            (false, None) => return Err(NotAuthenticated::Nothing),
        };
        let Some(Micros(expires)) = caller.expires else { return Ok((caller, None)) };
        match u64::try_from(expires.saturating_sub(now)) {
            Ok(left @ 1..) => Ok((caller, Some(Duration::from_micros(left)))),
            _ => Err(NotAuthenticated::Token(Unverified::Expired)),
        }
    }

    /// Reads the key set again whenever it changes. Never ends.
    pub(in crate::grpc) async fn keep_current(&self) {
        let Known::Checked { tokens: Some(tokens), state } = &self.known else { return std::future::pending().await };
        loop {
            tokio::time::sleep(INTERVAL).await;
            let path = tokens.path.clone();
            let read = tokio::task::spawn_blocking(move || std::fs::read(path)).await;
            state.lock().update(&tokens.path, read.map_err(std::io::Error::other).flatten());
        }
    }
}

impl Known {
    fn checked(tokens: Option<TokenFile>, text: Option<Vec<u8>>, keys: TokenKeys) -> Known {
        let (callers, forged) = (LruCache::new(REMEMBERED), LruCache::new(FORGED));
        let state = State { text, keys: Arc::new(keys), callers, forged };
        Known::Checked { tokens, state: Mutex::new(state) }
    }
}

/// The caller with this token or certificate. It is only checked if the caller is new.
fn remembered(
    state: &Mutex<State>,
    proof: &[u8],
    check: impl FnOnce(&TokenKeys) -> Result<Caller, NotAuthenticated>,
) -> Result<Arc<Caller>, NotAuthenticated> {
    const IS_FORGED: NotAuthenticated = NotAuthenticated::Token(Unverified::WrongSignature);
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
    fn update(&mut self, path: &Path, read: std::io::Result<Vec<u8>>) {
        if read.as_ref().ok() == self.text.as_ref() {
            return;
        }
        let path = path.display();
        let keys = match &read {
            Ok(text) => TokenKeys::read(text).map_err(|error| error.to_string()),
            Err(error) => Err(error.to_string()),
        };
        match keys {
            Ok(keys) => {
                self.keys = Arc::new(keys);
                self.callers.clear();
                self.forged.clear();
                tracing::info!(%path, "the token keys have changed");
            }
            Err(error) => tracing::error!(%path, error, "the token keys cannot be used, and the old ones stay"),
        }
        self.text = read.ok();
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

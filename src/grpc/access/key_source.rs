//! Loads the token keys from a file or a URL, and reloads them periodically.

use std::fmt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, anyhow, ensure};
use tokio::sync::{Notify, watch};
use tokio::time::{sleep, timeout};
use tonic::Status;
use url::{Position, Url};

use crate::grpc::net::BoxFuture;
use crate::network::https::{HttpsClient, Proxy};
use crate::os::input;

/// How often a key file is reloaded.
const FILE_RELOAD_INTERVAL: Duration = Duration::from_secs(2);
/// How often keys are reloaded from a URL. After the provider removes a key, the dealer may accept it for this long.
const URL_RELOAD_INTERVAL: Duration = Duration::from_mins(1);
/// The minimum wait after a download that failed, or that a token with an unknown key ID triggered. Without the wait,
/// anyone could force constant downloads by sending made-up key IDs.
const COOLDOWN: Duration = Duration::from_secs(10);
const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(10);
/// The longest that a call waits for a key download if its token has an unknown key ID.
const CALL_TIMEOUT: Duration = Duration::from_secs(3);
/// The maximum size of a downloaded key set. Real key sets are a few kilobytes.
const MAX_SET_BYTES: usize = 1024 * 1024;

/// The file or identity provider from which the token keys are read.
pub(super) enum KeySource {
    File(PathBuf),
    Provider(Box<IdentityProvider>),
}

/// An identity provider that serves its key set at a URL.
pub(super) struct IdentityProvider {
    url: Url,
    client: HttpsClient,
    /// Notified to request a download, for example when a token has an unknown key ID.
    refresh_requested: Notify,
    /// Whether a download would start immediately and is likely to succeed. Updated after each download.
    is_ready: watch::Sender<bool>,
}

/// Parses the configured location of the key set as a URL. Returns `None` if the location is a file path.
pub(super) fn parse_url(given: &Path) -> anyhow::Result<Option<Url>> {
    let Some(text) = given.to_str() else { return Ok(None) };
    let is_url = text.split_once("://").is_some_and(|(scheme, _)| !scheme.contains('/'));
    if !is_url {
        return Ok(None);
    }

    let url = Url::parse(text).context("the URL is not valid")?;
    ensure!(
        url.scheme() == "https",
        "the URL must begin with https://, so that the keys cannot be replaced in transit"
    );
    ensure!(
        url.username().is_empty() && url.password().is_none(),
        "the URL must not contain a user name or a password"
    );
    Ok(Some(url))
}

impl KeySource {
    /// Creates a source from a file path or a URL.
    pub fn new(given: &Path, proxy: Option<&Proxy>) -> anyhow::Result<KeySource> {
        let Some(url) = parse_url(given)? else { return Ok(KeySource::File(given.to_owned())) };
        let client = HttpsClient::new(DOWNLOAD_TIMEOUT, MAX_SET_BYTES, proxy)?;
        let provider =
            IdentityProvider { url, client, refresh_requested: Notify::new(), is_ready: watch::Sender::new(true) };
        Ok(KeySource::Provider(Box::new(provider)))
    }

    /// Checks that the keys of an identity provider come with an issuer.
    pub fn check_issuer(&self, issuer: Option<&str>) -> anyhow::Result<()> {
        ensure!(
            issuer.is_some() || matches!(self, KeySource::File(_)),
            "a URL also needs --token-issuer (RAZZ_TOKEN_ISSUER), because a provider may sign the tokens of all its \
             customers with the same keys. Set it to the claim `iss` of your tokens"
        );
        Ok(())
    }

    /// Reads the key set before the service starts, blocking the thread. A dealer must not start without keys, because
    /// it would look healthy while rejecting every player and folding their hands.
    pub fn read_blocking(&self) -> anyhow::Result<Vec<u8>> {
        match self {
            KeySource::File(path) => Ok(input::read_and_decode_file(path)?),
            // Download on a new thread, because the current one may belong to a runtime, and runtimes cannot nest.
            KeySource::Provider(provider) => std::thread::scope(|scope| scope.spawn(|| provider.download()).join())
                .map_err(|_| anyhow!("the download thread panicked"))?,
        }
    }

    /// Reads the key set periodically, and passes each result to `update`. Never returns.
    pub async fn reload_forever(&self, update: impl Fn(Result<Vec<u8>, String>)) {
        match self {
            KeySource::File(path) => loop {
                sleep(FILE_RELOAD_INTERVAL).await;
                let path = path.clone();
                let read = tokio::task::spawn_blocking(move || input::read_and_decode_file(path)).await;
                update(read.map_err(std::io::Error::other).flatten().map_err(|error| error.to_string()));
            },
            KeySource::Provider(provider) => provider.reload_forever(update).await,
        }
    }
}

impl fmt::Display for KeySource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            KeySource::File(path) => path.display().fmt(f),
            // Omit the URL's query string, which may contain a secret.
            KeySource::Provider(provider) => f.write_str(&provider.url[..Position::AfterPath]),
        }
    }
}

impl IdentityProvider {
    /// Requests a download, and returns a future that waits for it. Returns `None` while the provider is down or
    /// `COOLDOWN` applies, so that tokens with made-up key IDs cannot delay a connection's calls for long.
    pub fn refresh(&self) -> Option<BoxFuture<()>> {
        let mut is_ready = self.is_ready.subscribe();
        let waits = *is_ready.borrow_and_update();
        self.refresh_requested.notify_one();
        waits.then(|| Box::pin(async move { _ = timeout(CALL_TIMEOUT, is_ready.changed()).await }) as BoxFuture<()>)
    }

    fn download(&self) -> anyhow::Result<Vec<u8>> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let read = runtime.block_on(self.client.get(&self.url));
        // Do not wait for the runtime's threads, because a DNS lookup cannot be cancelled.
        runtime.shutdown_background();
        match read {
            Ok(text) => Ok(text.into()),
            // `UNAVAILABLE` maps to the exit code that tells a supervisor to retry.
            Err(error) if error.is_transient() => Err(Status::unavailable(error.to_string()).into()),
            Err(error) => Err(error.into()),
        }
    }

    async fn reload_forever(&self, update: impl Fn(Result<Vec<u8>, String>)) {
        loop {
            let is_wanted = timeout(URL_RELOAD_INTERVAL, self.refresh_requested.notified()).await.is_ok();
            let read = self.client.get(&self.url).await;
            let has_failed = read.is_err();
            update(read.map(Vec::from).map_err(|error| error.to_string()));
            if is_wanted || has_failed {
                self.is_ready.send_replace(false);
                sleep(COOLDOWN).await;
            }
            self.is_ready.send_replace(!has_failed);
            if has_failed {
                self.refresh_requested.notify_one();
            }
        }
    }
}

//! Where the keys for tokens come from, and when they are read again.

use std::fmt;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, anyhow, ensure};
use tokio::sync::{Notify, watch};
use tokio::time::{sleep, timeout};
use tonic::Status;
use url::{Position, Url};

use crate::grpc::net::BoxFuture;
use crate::https::{HttpsClient, Proxy};
use crate::input;

/// How often a file is read.
const FILE_INTERVAL: Duration = Duration::from_secs(2);
/// How often a URL is read. A key that the provider has withdrawn is accepted for this long.
const URL_INTERVAL: Duration = Duration::from_mins(1);
/// The pause after a download for an unknown key, or one that failed. Anybody can send tokens with invented key ids.
const COOLDOWN: Duration = Duration::from_secs(10);
const DOWNLOAD_TIMEOUT: Duration = Duration::from_secs(10);
/// How long a call with an unknown key waits for a download.
const CALL_TIMEOUT: Duration = Duration::from_secs(3);
/// The largest key set at a URL. Real ones have a few kilobytes.
const MAX_SET_BYTES: usize = 1024 * 1024;

/// The origin of a key set.
pub(super) enum KeySource {
    File(PathBuf),
    Provider(Box<Provider>),
}

/// The URL of an identity provider.
pub(super) struct Provider {
    url: Url,
    client: HttpsClient,
    /// A token has named an unknown key.
    wanted: Notify,
    /// Whether a download would begin at once, and is likely to succeed. It is sent after each download.
    is_ready: watch::Sender<bool>,
}

/// The URL in the option. `None` if it is a path.
pub(super) fn url_in(given: &Path) -> anyhow::Result<Option<Url>> {
    let is_url = |text: &&str| text.split_once("://").is_some_and(|(scheme, _)| !scheme.contains('/'));
    let Some(text) = given.to_str().filter(is_url) else { return Ok(None) };
    let url = Url::parse(text).context("the URL is not valid")?;
    ensure!(url.scheme() == "https", "a URL must begin with https://, so that nobody can replace the keys on the way");
    ensure!(url.username().is_empty() && url.password().is_none(), "the URL cannot have a user or a password");
    Ok(Some(url))
}

impl KeySource {
    /// Takes a path or a URL.
    pub fn new(given: &Path, proxy: Option<&Proxy>) -> anyhow::Result<KeySource> {
        let Some(url) = url_in(given)? else { return Ok(KeySource::File(given.to_owned())) };
        let client = HttpsClient::new(DOWNLOAD_TIMEOUT, MAX_SET_BYTES, proxy)?;
        let provider = Provider { url, client, wanted: Notify::new(), is_ready: watch::Sender::new(true) };
        Ok(KeySource::Provider(Box::new(provider)))
    }

    /// Reads the set before the service starts, and blocks meanwhile. A dealer without keys must not start: it would
    /// look healthy, refuse every player, and fold their hands.
    pub fn read_first(&self) -> anyhow::Result<Vec<u8>> {
        match self {
            KeySource::File(path) => Ok(input::read(path)?),
            // This thread may belong to a runtime, and then cannot run another one.
            KeySource::Provider(provider) => std::thread::scope(|scope| scope.spawn(|| provider.download()).join())
                .map_err(|_| anyhow!("the download has panicked"))?,
        }
    }

    /// Reads the set again and again, and passes each result to `update`. Never ends.
    pub async fn follow(&self, update: impl Fn(Result<Vec<u8>, String>)) {
        match self {
            KeySource::File(path) => loop {
                sleep(FILE_INTERVAL).await;
                let path = path.clone();
                let read = tokio::task::spawn_blocking(move || input::read(path)).await;
                update(read.map_err(std::io::Error::other).flatten().map_err(|error| error.to_string()));
            },
            KeySource::Provider(provider) => provider.follow(update).await,
        }
    }
}

impl fmt::Display for KeySource {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            KeySource::File(path) => path.display().fmt(f),
            // The query may hold a secret.
            KeySource::Provider(provider) => f.write_str(&provider.url[..Position::AfterPath]),
        }
    }
}

impl Provider {
    /// Asks for a download. Returns a future that waits for it, unless the provider is down or the cooldown is not
    /// over. So invented key ids cannot hold up the calls of a connection for long.
    pub fn refresh(&self) -> Option<BoxFuture<()>> {
        let mut is_ready = self.is_ready.subscribe();
        let waits = *is_ready.borrow_and_update();
        self.wanted.notify_one();
        waits.then(|| Box::pin(async move { _ = timeout(CALL_TIMEOUT, is_ready.changed()).await }) as BoxFuture<()>)
    }

    fn download(&self) -> anyhow::Result<Vec<u8>> {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build()?;
        let read = runtime.block_on(self.client.get(&self.url));
        // A DNS lookup cannot be cancelled.
        runtime.shutdown_background();
        match read {
            Ok(text) => Ok(text.into()),
            // The exit code then tells a supervisor to try again.
            Err(error) if error.is_transient() => Err(Status::unavailable(error.to_string()).into()),
            Err(error) => Err(error.into()),
        }
    }

    async fn follow(&self, update: impl Fn(Result<Vec<u8>, String>)) {
        loop {
            let is_wanted = timeout(URL_INTERVAL, self.wanted.notified()).await.is_ok();
            let read = self.client.get(&self.url).await;
            let has_failed = read.is_err();
            update(read.map(Vec::from).map_err(|error| error.to_string()));
            if is_wanted || has_failed {
                self.is_ready.send_replace(false);
                sleep(COOLDOWN).await;
            }
            self.is_ready.send_replace(!has_failed);
            if has_failed {
                self.wanted.notify_one();
            }
        }
    }
}

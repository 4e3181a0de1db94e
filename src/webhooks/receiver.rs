//! Sends a single signed post to a webhook's receiver.

use std::path::{Path, PathBuf};
use std::time::Duration;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use hyper::Request;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, RETRY_AFTER};
use url::{Position, Url, form_urlencoded};

use super::backoff::parse_retry_after;
use super::outbox::Post;
use super::secrets::Secrets;
use crate::network::https::{HttpsClient, HttpsError, Proxy};

/// A webhook's URL and signing secrets. It does not implement `Debug`, because the URL can contain credentials.
pub(crate) struct Receiver {
    pub(super) name: String,
    pub(super) timeout: Duration,
    url: Url,
    client: HttpsClient,
    secret_file: Option<PathBuf>,
    secrets: Secrets,
    is_file_broken: bool,
}

/// Where a webhook's signing secrets come from.
#[derive(Clone, Copy)]
pub(crate) enum SecretSource<'a> {
    /// A file, which is reloaded before each delivery.
    File(&'a Path),
    Text(&'a str),
}

/// The reason why a post failed. It never contains the URL or any text from the receiver.
pub(super) struct PostFailure {
    pub error: HttpsError,
    pub retry_after: Option<Duration>,
}

impl Receiver {
    /// Creates a receiver and loads its secrets. Does not connect, because a receiver that is down must not prevent the
    /// dealer from starting.
    pub fn new(
        name: &str,
        url: &Url,
        secrets: SecretSource<'_>,
        timeout: Duration,
        proxy: Option<&Proxy>,
    ) -> anyhow::Result<Receiver> {
        let (secrets, secret_file) = match secrets {
            SecretSource::File(path) => (Secrets::load(path)?, Some(path.to_owned())),
            SecretSource::Text(text) => (Secrets::parse(text)?, None),
        };

        Ok(Receiver {
            name: name.to_owned(),
            timeout,
            url: url.clone(),
            secrets,
            client: HttpsClient::for_repeated_posts(url, timeout, proxy)?,
            secret_file,
            is_file_broken: false,
        })
    }

    /// Returns the origin of the URL, which is the only part that is safe to log.
    pub(super) fn origin(&self) -> String {
        self.url.origin().ascii_serialization()
    }

    /// Reloads the secrets file. An invalid file may be only partly written, so in that case the old secrets stay in
    /// use.
    pub(super) async fn reload_secrets(&mut self) {
        let Some(path) = self.secret_file.clone() else { return };
        // Do not reload a pipe, which can be read only once.
        let load = move || (path.is_file() || !path.exists()).then(|| Secrets::load(&path));
        let Ok(Some(loaded)) = tokio::task::spawn_blocking(load).await else { return };
        let was_broken = std::mem::replace(&mut self.is_file_broken, loaded.is_err());
        match loaded {
            Ok(secrets) => self.secrets = secrets,
            Err(_) if was_broken => {}
            Err(error) => tracing::warn!(
                webhook = self.name,
                "cannot reload the secrets, so the old secrets stay in use: {error:#}"
            ),
        }
    }

    pub(super) async fn post(&self, post: &Post, now_seconds: i64) -> Result<(), PostFailure> {
        let id = post.id(&self.name);
        let mut request =
            Request::post([&self.origin(), &self.url[Position::BeforePath..Position::AfterQuery]].concat())
                .header(CONTENT_TYPE, "application/json")
                .header("webhook-signature", self.secrets.sign(&id, now_seconds, &post.body))
                .header("webhook-timestamp", now_seconds)
                .header("webhook-id", id);
        if let Some(credentials) = credentials(&self.url) {
            request = request.header(AUTHORIZATION, format!("Basic {}", STANDARD.encode(credentials)));
        }

        let response = self.client.post(request, post.body.clone()).await;
        let response = response.map_err(|error| PostFailure { error, retry_after: None })?;
        if response.status.is_success() {
            return Ok(());
        }

        let delay =
            response.headers.get(RETRY_AFTER).and_then(|header| parse_retry_after(header.to_str().ok()?, now_seconds));
        Err(PostFailure { error: HttpsError::Status(response.status), retry_after: delay })
    }
}

/// Returns the URL's credentials as `user:password`, if it has a user name or a password.
fn credentials(url: &Url) -> Option<String> {
    let encoded = format!("{}:{}", url.username(), url.password().unwrap_or_default());
    // Escape `+` and `&`, which are special to the form decoder. `Url` has already escaped `=`.
    let encoded = encoded.replace('+', "%2B").replace('&', "%26");
    form_urlencoded::parse(encoded.as_bytes()).next().map(|(text, _)| text.into_owned()).filter(|text| text != ":")
}

//! Signs a post according to Standard Webhooks 1.0, and sends it to a webhook's receiver.

use std::ops::RangeInclusive;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::{Context, ensure};
use aws_lc_rs::hmac;
use base64::Engine;
use base64::engine::general_purpose::{STANDARD, STANDARD_NO_PAD};
use hyper::Request;
use hyper::header::{AUTHORIZATION, CONTENT_TYPE, RETRY_AFTER};
use url::{Position, Url, form_urlencoded};
use zeroize::Zeroizing;

use super::backoff::parse_retry_after;
use super::outbox::Post;
use crate::network::https::{HttpsClient, HttpsError, Proxy};
use crate::os::input;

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

// Loads a webhook's secrets, and signs posts according to Standard Webhooks 1.0. Error messages never quote the file's
// contents.

/// The secret lengths that Standard Webhooks allows, in bytes.
const SECRET_BYTES: RangeInclusive<usize> = 24..=64;
/// The maximum number of secrets. Each one makes the signature header longer.
const MAX_SECRETS: usize = 8;
const EXPECTED: &str =
    "a secret must be whsec_ plus 24 to 64 bytes in base64. Create one with: echo \"whsec_$(openssl rand -base64 32)\"";

/// A non-empty list of signing secrets.
pub(super) struct Secrets(Vec<hmac::Key>);

impl Secrets {
    /// Reads a file with one secret per line. Lines that begin with `#` are comments.
    pub fn load(path: &Path) -> anyhow::Result<Secrets> {
        let load = || Secrets::parse(&Zeroizing::new(input::read_text(path)?));
        load().with_context(|| format!("secret file {}", path.display()))
    }

    pub fn parse(text: &str) -> anyhow::Result<Secrets> {
        let mut keys = Vec::new();
        for (number, line) in (1_u32..).zip(text.lines().map(str::trim)) {
            if !line.is_empty() && !line.starts_with('#') {
                keys.push(parse_secret(line).with_context(|| format!("line {number}: {EXPECTED}"))?);
            }
        }
        ensure!(!keys.is_empty(), "the file contains no secret; {EXPECTED}");
        ensure!(
            keys.len() <= MAX_SECRETS,
            "the file contains {} secrets, but at most {MAX_SECRETS} are allowed",
            keys.len()
        );
        Ok(Secrets(keys))
    }

    /// Returns the `webhook-signature` header, with one signature per secret. A receiver needs to know only one of the
    /// secrets.
    pub fn sign(&self, id: &str, seconds: i64, body: &str) -> String {
        let signed = format!("{id}.{seconds}.{body}");
        let signatures = self.0.iter().map(|key| format!("v1,{}", STANDARD.encode(hmac::sign(key, signed.as_bytes()))));
        signatures.collect::<Vec<_>>().join(" ")
    }
}

fn parse_secret(line: &str) -> Option<hmac::Key> {
    let bytes = Zeroizing::new(STANDARD_NO_PAD.decode(line.strip_prefix("whsec_")?.trim_end_matches('=')).ok()?);
    SECRET_BYTES.contains(&bytes.len()).then(|| hmac::Key::new(hmac::HMAC_SHA256, &bytes))
}

//! A small HTTPS client, with limits for time and size. Only posts to an `http` URL go without TLS.

use std::error::Error;
use std::sync::Arc;
use std::time::Duration;

use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
use hyper::body::Bytes;
use hyper::header::{ACCEPT, CONTENT_LENGTH, HeaderValue, LOCATION, TRANSFER_ENCODING, USER_AGENT};
use hyper::http::{request, response};
use hyper::{Request, Response, StatusCode};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::Client;
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::rt::TokioExecutor;
use tokio_rustls::rustls::{self, ClientConfig, RootCertStore};
use url::Url;

/// Some firewalls refuse requests without it.
const AGENT: &str = concat!(env!("CARGO_PKG_NAME"), "/", env!("CARGO_PKG_VERSION"));
const MAX_REDIRECTS: usize = 3;
/// Shorter than servers keep an idle connection, so that a post rarely meets one that is being closed.
const IDLE_TIMEOUT: Duration = Duration::from_secs(1);
/// The answer to a post is read only to use its connection again. Beyond these limits, a new one is cheaper.
const DRAIN_BYTES: usize = 64 * 1024;
const DRAIN_TIMEOUT: Duration = Duration::from_millis(100);

/// Why a request failed. The message never has the URL, which may hold a secret.
#[derive(Debug, thiserror::Error)]
pub(crate) enum HttpsError {
    #[error("this system has no root certificates: install them, or name a PEM file in SSL_CERT_FILE")]
    NoRoots,
    #[error("the URL is not valid")]
    BadUrl,
    #[error("TLS failed: {0}. If the server has a private authority, name its PEM file in SSL_CERT_FILE")]
    Tls(rustls::Error),
    #[error("the server cannot be reached: {0}")]
    Unreachable(String),
    #[error("the server did not answer within {} seconds", .0.as_secs())]
    Timeout(Duration),
    #[error("the answer is longer than {0} bytes")]
    TooLong(usize),
    #[error("the server answered with HTTP status {0}")]
    Status(StatusCode),
    #[error("the server redirects more than {MAX_REDIRECTS} times, or to a URL that is not https")]
    Redirect,
}

impl HttpsError {
    /// Whether a retry may succeed.
    pub fn is_transient(&self) -> bool {
        match self {
            HttpsError::Unreachable(_) | HttpsError::Timeout(_) => true,
            HttpsError::Status(status) => status.is_server_error() || [408, 429].contains(&status.as_u16()),
            _ => false,
        }
    }

    /// Classifies an error of the transport by its root cause.
    fn of(error: &(dyn Error + 'static)) -> HttpsError {
        // The `source` of an I/O error skips the error that it wraps.
        let wrapped = error.downcast_ref::<std::io::Error>().and_then(std::io::Error::get_ref);
        match (error.downcast_ref::<rustls::Error>(), wrapped, error.source()) {
            (Some(tls), _, _) => HttpsError::Tls(tls.clone()),
            (_, Some(cause), _) => HttpsError::of(cause),
            (_, _, Some(cause)) => HttpsError::of(cause),
            _ => HttpsError::Unreachable(error.to_string()),
        }
    }
}

/// It trusts the authorities of the system, or those in `SSL_CERT_FILE`.
pub(crate) struct HttpsClient {
    client: Client<HttpsConnector<HttpConnector>, Full<Bytes>>,
    timeout: Duration,
    max_bytes: usize,
}

impl HttpsClient {
    /// `timeout` is for a whole request with its redirects. `max_bytes` is for the body of an answer.
    pub fn new(timeout: Duration, max_bytes: usize) -> Result<HttpsClient, HttpsError> {
        let tls = tls(system_roots()?)?;
        let connector = HttpsConnectorBuilder::new().with_tls_config(tls).https_only().enable_http1().build();
        // Without idle connections, none can go stale, and the client works on any runtime.
        let client = Client::builder(TokioExecutor::new()).pool_max_idle_per_host(0).build(connector);
        Ok(HttpsClient { client, timeout, max_bytes })
    }

    /// A client for many posts to this URL. It keeps its connection.
    pub fn for_posts(url: &Url, timeout: Duration) -> Result<HttpsClient, HttpsError> {
        let roots = if url.scheme() == "http" { RootCertStore::empty() } else { system_roots()? };
        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        tcp.set_nodelay(true);
        let connector = HttpsConnectorBuilder::new().with_tls_config(tls(roots)?).https_or_http().enable_http1();
        let connector = connector.wrap_connector(tcp);
        let client = Client::builder(TokioExecutor::new()).pool_idle_timeout(IDLE_TIMEOUT).build(connector);
        Ok(HttpsClient { client, timeout, max_bytes: DRAIN_BYTES })
    }

    /// Returns the status and the headers of the answer. It follows no redirect.
    pub async fn post(&self, request: request::Builder, body: String) -> Result<response::Parts, HttpsError> {
        let request = request.header(USER_AGENT, AGENT).body(Full::from(body)).map_err(|_| HttpsError::BadUrl)?;
        let answer = tokio::time::timeout(self.timeout, self.client.request(request)).await;
        let answer = answer.or(Err(HttpsError::Timeout(self.timeout)))?;
        let (head, body) = answer.map_err(|error| HttpsError::of(&error))?.into_parts();
        let _ = tokio::time::timeout(DRAIN_TIMEOUT, Limited::new(body, self.max_bytes).collect()).await;
        Ok(head)
    }

    /// Downloads a JSON document.
    pub async fn get(&self, url: &Url) -> Result<Bytes, HttpsError> {
        tokio::time::timeout(self.timeout, self.follow(url.clone())).await.or(Err(HttpsError::Timeout(self.timeout)))?
    }

    async fn follow(&self, mut url: Url) -> Result<Bytes, HttpsError> {
        for _ in 0..=MAX_REDIRECTS {
            let request = Request::get(url.as_str()).header(ACCEPT, "application/json, */*").body(Full::default());
            let answer = self.send(request.map_err(|_| HttpsError::BadUrl)?).await?;
            let location = answer.headers().get(LOCATION).and_then(|location| location.to_str().ok());
            url = match (answer.status(), location) {
                (StatusCode::OK, _) => return Ok(answer.into_body()),
                (status, Some(location)) if status.is_redirection() => {
                    url.join(location).ok().filter(|next| next.scheme() == "https").ok_or(HttpsError::Redirect)?
                }
                (status, _) => return Err(HttpsError::Status(status)),
            };
        }
        Err(HttpsError::Redirect)
    }

    async fn send(&self, mut request: Request<Full<Bytes>>) -> Result<Response<Bytes>, HttpsError> {
        request.headers_mut().insert(USER_AGENT, HeaderValue::from_static(AGENT));
        let (head, body) = self.client.request(request).await.map_err(|error| HttpsError::of(&error))?.into_parts();
        let ends_by_closing = ![CONTENT_LENGTH, TRANSFER_ENCODING].iter().any(|name| head.headers.contains_key(name));
        let (mut body, mut bytes) = (Limited::new(body, self.max_bytes), Vec::new());
        while let Some(frame) = body.frame().await {
            match frame {
                Ok(frame) => bytes.extend(frame.into_data().unwrap_or_default()),
                Err(error) if error.is::<LengthLimitError>() => return Err(HttpsError::TooLong(self.max_bytes)),
                // Simple servers close without ending TLS. If the document is cut off, it is no valid JSON.
                Err(_) if ends_by_closing => break,
                Err(error) => return Err(HttpsError::of(&*error)),
            }
        }
        Ok(Response::from_parts(head, bytes.into()))
    }
}

fn system_roots() -> Result<RootCertStore, HttpsError> {
    let mut roots = RootCertStore::empty();
    roots.add_parsable_certificates(rustls_native_certs::load_native_certs().certs);
    if roots.is_empty() { Err(HttpsError::NoRoots) } else { Ok(roots) }
}

fn tls(roots: RootCertStore) -> Result<ClientConfig, HttpsError> {
    let tls = ClientConfig::builder_with_provider(Arc::new(rustls::crypto::ring::default_provider()));
    let tls = tls.with_safe_default_protocol_versions().map_err(HttpsError::Tls)?;
    Ok(tls.with_root_certificates(roots).with_no_client_auth())
}

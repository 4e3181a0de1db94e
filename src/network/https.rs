//! A small HTTPS client with time and size limits. It uses TLS for everything except POST requests to an `http` URL.

use std::error::Error;
use std::net::IpAddr;
use std::sync::Arc;
use std::time::Duration;

use http_body_util::{BodyExt, Full, LengthLimitError, Limited};
use hyper::body::Bytes;
use hyper::header::{ACCEPT, CONTENT_LENGTH, HeaderValue, LOCATION, TRANSFER_ENCODING, USER_AGENT};
use hyper::http::{request, response};
use hyper::{Request, Response, StatusCode, Uri};
use hyper_rustls::{HttpsConnector, HttpsConnectorBuilder};
use hyper_util::client::legacy::connect::HttpConnector;
use hyper_util::client::legacy::connect::proxy::Tunnel;
use hyper_util::client::legacy::{Builder, Client, ResponseFuture};
use hyper_util::client::proxy::matcher::{Intercept, Matcher};
use hyper_util::rt::TokioExecutor;
use tokio_rustls::rustls::{self, ClientConfig, RootCertStore};
use url::{Position, Url};

use crate::network::trust::{SIGNATURE_ADVICE, Verifier, crypto_provider};

/// The `User-Agent` header. Some firewalls reject requests that have none.
const USER_AGENT_VALUE: &str = concat!(env!("CARGO_PKG_NAME"), "/", env!("CARGO_PKG_VERSION"));
const MAX_REDIRECTS: usize = 3;
/// How long an idle connection is kept. It is shorter than the idle timeout of typical servers, so that a POST rarely
/// reuses a connection that the server is closing.
const IDLE_TIMEOUT: Duration = Duration::from_secs(1);
/// `DRAIN_BYTES` and `DRAIN_TIMEOUT` limit the reading of the response body after a POST. The body is read only so that
/// the connection can be reused, and beyond these limits a new connection is cheaper.
const DRAIN_BYTES: usize = 64 * 1024;
const DRAIN_TIMEOUT: Duration = Duration::from_millis(100);

/// Why a request failed. The message never includes the URL, which may contain a secret.
#[derive(Debug, thiserror::Error)]
pub(crate) enum HttpsError {
    #[error("{0}")]
    NoRoots(String),
    #[error("the URL is not valid")]
    BadUrl,
    #[error("TLS failed: {0}")]
    Tls(String),
    #[error("the server cannot be reached: {0}")]
    Unreachable(String),
    #[error("the server did not respond within {0}")]
    Timeout(String),
    #[error("the response is longer than {0} bytes")]
    TooLong(usize),
    #[error("the server responded with HTTP status {0}")]
    Status(StatusCode),
    #[error("the server redirected more than {MAX_REDIRECTS} times, or to a URL that is not https")]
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

    /// Classifies a transport error by its root cause.
    fn from_transport(error: &(dyn Error + 'static)) -> HttpsError {
        // `io::Error::source` skips the error that it wraps, so get that error with `get_ref`.
        let wrapped = error.downcast_ref::<std::io::Error>().and_then(std::io::Error::get_ref);
        match (error.downcast_ref::<rustls::Error>(), wrapped, error.source()) {
            (Some(tls), _, _) => HttpsError::Tls(format!("{tls}. {}", tls_advice(tls))),
            (_, Some(cause), _) => HttpsError::from_transport(cause),
            (_, _, Some(cause)) => HttpsError::from_transport(cause),
            _ => HttpsError::Unreachable(error.to_string()),
        }
    }
}

fn tls_advice(error: &rustls::Error) -> &'static str {
    let text = error.to_string();
    if text.contains("UnsupportedSignatureAlgorithm") {
        SIGNATURE_ADVICE
    } else if ["UnsupportedCertVersion", "CaUsedAsEndEntity", "not valid for name"]
        .iter()
        .any(|marker| text.contains(marker))
    {
        "The server needs an X.509 version 3 certificate with its host name in subjectAltName. If the certificate is \
         marked as a CA, it must itself be in SSL_CERT_FILE"
    } else {
        "If the server uses a private CA, set SSL_CERT_FILE to the CA's PEM file"
    }
}

type ClientOver<C> = Client<HttpsConnector<C>, Full<Bytes>>;

/// An HTTPS client. By default, it trusts the same certificates as [`Verifier::with_curl_rules`].
pub(crate) struct HttpsClient {
    direct: ClientOver<HttpConnector>,
    proxied: Option<(Proxy, ClientOver<Tunnel<HttpsConnector<HttpConnector>>>)>,
    timeout: Duration,
    max_bytes: usize,
}

impl HttpsClient {
    /// Creates a client. `timeout` covers a whole request, including redirects. `max_bytes` limits the response body.
    pub fn new(timeout: Duration, max_bytes: usize, proxy: Option<&Proxy>) -> Result<HttpsClient, HttpsError> {
        let mut pool = Client::builder(TokioExecutor::new());
        // Keep no idle connections, so that none can go stale and the client works on any runtime.
        Ok(HttpsClient {
            max_bytes,
            ..HttpsClient::build(pool.pool_max_idle_per_host(0), &tls_config(true)?, timeout, proxy)
        })
    }

    /// Creates a client for many POST requests to `url`, which reuses its connection between them.
    pub fn for_repeated_posts(url: &Url, timeout: Duration, proxy: Option<&Proxy>) -> Result<HttpsClient, HttpsError> {
        Ok(HttpsClient::with_tls(&tls_config(url.scheme() != "http")?, timeout, proxy))
    }

    /// Like [`HttpsClient::for_repeated_posts`], but with the caller's own TLS settings.
    pub fn with_tls(tls: &ClientConfig, timeout: Duration, proxy: Option<&Proxy>) -> HttpsClient {
        HttpsClient::build(Client::builder(TokioExecutor::new()).pool_idle_timeout(IDLE_TIMEOUT), tls, timeout, proxy)
    }

    fn build(pool: &Builder, tls: &ClientConfig, timeout: Duration, proxy: Option<&Proxy>) -> HttpsClient {
        let mut tcp = HttpConnector::new();
        tcp.enforce_http(false);
        tcp.set_nodelay(true);
        let https = || HttpsConnectorBuilder::new().with_tls_config(tls.clone()).https_or_http().enable_http1();
        let direct = https().wrap_connector(tcp);
        let proxied = proxy.map(|proxy| {
            let tunnel = https().wrap_connector(proxy.tunnel_connector(direct.clone()));
            (proxy.clone(), pool.build(tunnel))
        });
        HttpsClient { proxied, direct: pool.build(direct), timeout, max_bytes: DRAIN_BYTES }
    }

    fn dispatch_request(&self, request: Request<Full<Bytes>>) -> ResponseFuture {
        match &self.proxied {
            Some((proxy, client)) if proxy.applies_to(request.uri()) => client.request(request),
            _ => self.direct.request(request),
        }
    }

    fn timeout_error(&self) -> HttpsError {
        HttpsError::Timeout(format!("{}s", self.timeout.as_secs()))
    }

    /// Appends a hint about the proxy settings to a connection error.
    fn with_proxy_hint(&self, mut error: HttpsError, target: &Uri) -> HttpsError {
        if let HttpsError::Unreachable(text) | HttpsError::Timeout(text) | HttpsError::Tls(text) = &mut error
            && let Some(hint) = error_hint(self.proxied.as_ref().map(|(proxy, _)| proxy), target)
        {
            text.extend([". ", &hint]);
        }
        error
    }

    /// Sends a POST request, and returns the status and headers of the response. Does not follow redirects.
    pub async fn post(&self, request: request::Builder, body: String) -> Result<response::Parts, HttpsError> {
        let request =
            request.header(USER_AGENT, USER_AGENT_VALUE).body(Full::from(body)).map_err(|_| HttpsError::BadUrl)?;
        let target = request.uri().clone();
        let response = tokio::time::timeout(self.timeout, self.dispatch_request(request)).await;
        let response = response.map_err(|_| self.with_proxy_hint(self.timeout_error(), &target))?;
        let (head, body) =
            response.map_err(|error| self.with_proxy_hint(HttpsError::from_transport(&error), &target))?.into_parts();
        let _ = tokio::time::timeout(DRAIN_TIMEOUT, Limited::new(body, self.max_bytes).collect()).await;
        Ok(head)
    }

    /// Sends any request, and returns the whole response. Does not follow redirects.
    pub async fn exchange(&self, request: Request<Bytes>) -> Result<Response<Bytes>, HttpsError> {
        let response = tokio::time::timeout(self.timeout, self.send(request.map(Full::new))).await;
        response.map_err(|_| self.timeout_error())?
    }

    /// Downloads a JSON document.
    pub async fn get(&self, url: &Url) -> Result<Bytes, HttpsError> {
        if url.scheme() != "https" {
            return Err(HttpsError::BadUrl);
        }
        let mut url = url.clone();
        let read = tokio::time::timeout(self.timeout, self.get_with_redirects(&mut url)).await;
        let read = read.unwrap_or_else(|_| Err(self.timeout_error()));
        read.map_err(|error| self.with_proxy_hint(error, &url.as_str().parse().unwrap_or_default()))
    }

    /// Sends a GET request and follows redirects. On return, `url` is the last URL that was tried.
    async fn get_with_redirects(&self, url: &mut Url) -> Result<Bytes, HttpsError> {
        for _ in 0..=MAX_REDIRECTS {
            let request = Request::get(url.as_str()).header(ACCEPT, "application/json, */*").body(Full::default());
            let response = self.send(request.map_err(|_| HttpsError::BadUrl)?).await?;
            let location = response.headers().get(LOCATION).and_then(|location| location.to_str().ok());
            *url = match (response.status(), location) {
                (StatusCode::OK, _) => return Ok(response.into_body()),
                (status, Some(location)) if status.is_redirection() => {
                    url.join(location).ok().filter(|next| next.scheme() == "https").ok_or(HttpsError::Redirect)?
                }
                (status, _) => return Err(HttpsError::Status(status)),
            };
        }
        Err(HttpsError::Redirect)
    }

    async fn send(&self, mut request: Request<Full<Bytes>>) -> Result<Response<Bytes>, HttpsError> {
        request.headers_mut().insert(USER_AGENT, HeaderValue::from_static(USER_AGENT_VALUE));
        let (head, body) =
            self.dispatch_request(request).await.map_err(|error| HttpsError::from_transport(&error))?.into_parts();

        let ends_by_closing = ![CONTENT_LENGTH, TRANSFER_ENCODING].iter().any(|name| head.headers.contains_key(name));
        let mut body = Limited::new(body, self.max_bytes);
        let mut bytes = Vec::new();
        while let Some(frame) = body.frame().await {
            match frame {
                Ok(frame) => bytes.extend(frame.into_data().unwrap_or_default()),
                Err(error) if error.is::<LengthLimitError>() => return Err(HttpsError::TooLong(self.max_bytes)),
                // Some simple servers close the connection without a TLS shutdown. It is safe to accept this, because
                // truncated JSON fails to parse.
                Err(_) if ends_by_closing => break,
                Err(error) => return Err(HttpsError::from_transport(&*error)),
            }
        }

        Ok(Response::from_parts(head, bytes.into()))
    }
}

/// Builds the TLS config. Root certificates are loaded only if needed, because plain HTTP must work on a system that
/// has none.
fn tls_config(needs_roots: bool) -> Result<ClientConfig, HttpsError> {
    let tls = ClientConfig::builder_with_provider(crypto_provider());
    let tls = tls.with_safe_default_protocol_versions().map_err(|error| HttpsError::from_transport(&error))?;
    if !needs_roots {
        return Ok(tls.with_root_certificates(RootCertStore::empty()).with_no_client_auth());
    }
    let verifier = Verifier::with_curl_rules().map_err(HttpsError::NoRoots)?;
    Ok(tls.dangerous().with_custom_certificate_verifier(Arc::new(verifier)).with_no_client_auth())
}

// The proxy for outgoing HTTPS requests. It is set only by `--https-proxy`. The variable `HTTPS_PROXY` is ignored,
// because it may be meant for other programs.

const PROXY_VARIABLES: [&str; 4] = ["HTTPS_PROXY", "https_proxy", "ALL_PROXY", "all_proxy"];

const BAD_URL: &str = "--https-proxy: expected http://HOST:PORT or https://HOST:PORT, optionally with USER:PASSWORD@ \
    before the host. In a user name or password, write %2F for /, %3F for ?, %23 for # and %25 for %";
const BAD_HOST: &str = "--no-proxy: expected domains such as corp.example, IP addresses, networks such as 10.0.0.0/8, \
    or * alone, without a scheme or port";

#[derive(Clone)]
pub(crate) struct Proxy {
    server: Intercept,
    matcher: Arc<Matcher>,
}

impl Proxy {
    /// Parses the proxy settings. Returns `None` if `url` is empty. Errors never include any part of the URL.
    pub fn new(url: &str, exempt: &[String]) -> Result<Option<Proxy>, &'static str> {
        let exempt: Vec<&str> = exempt.iter().map(|host| host.trim().trim_start_matches("*.")).collect();
        if !exempt.iter().copied().all(is_valid_exemption) {
            return Err(BAD_HOST);
        }
        if url.is_empty() {
            return Ok(None);
        }

        let url = Url::parse(&[if url.contains("://") { "" } else { "http://" }, url].concat()).or(Err(BAD_URL))?;
        if !["http", "https"].contains(&url.scheme()) || &url[Position::BeforePath..] != "/" {
            return Err(BAD_URL);
        }

        let for_all = || Matcher::builder().https(url.as_str());
        let server = for_all()
            .build_strict()
            .or(Err(BAD_URL))?
            .intercept(&Uri::from_static("https://any.invalid"))
            .ok_or(BAD_URL)?;
        // The matcher applies `*` only to host names, so extend `*` to cover all IP addresses too.
        let exempt = exempt.join(",").replace('*', "*,0.0.0.0/0,::/0");
        Ok(Some(Proxy { server, matcher: Arc::new(for_all().no(exempt).build_strict().or(Err(BAD_URL))?) }))
    }

    fn applies_to(&self, target: &Uri) -> bool {
        self.matcher.intercept(target).is_some()
    }

    /// Returns a connector that tunnels through the proxy with CONNECT. `connector` connects to the proxy itself.
    fn tunnel_connector<C>(&self, connector: C) -> Tunnel<C> {
        let tunnel = Tunnel::new(self.server.uri().clone(), connector);
        match self.server.basic_auth() {
            Some(credentials) => tunnel.with_auth(credentials.clone()),
            None => tunnel,
        }
    }
}

/// Returns a hint about the proxy settings, to append to the error of a failed request to `target`.
fn error_hint(proxy: Option<&Proxy>, target: &Uri) -> Option<String> {
    if let Some(proxy) = proxy {
        return proxy.applies_to(target).then(|| format!("The request used --https-proxy {}", proxy.server.uri()));
    }
    let set = PROXY_VARIABLES.iter().find(|name| std::env::var_os(name).is_some_and(|value| !value.is_empty()))?;
    let hint = format!("{set} is set, but is not used: specify the proxy with --https-proxy (RAZZ_HTTPS_PROXY)");
    (target.scheme_str() == Some("https")).then_some(hint)
}

/// Whether `text` is a valid `--no-proxy` entry. The matcher would treat an invalid one as a domain that never matches.
fn is_valid_exemption(text: &str) -> bool {
    let (address, bits) = text.split_once('/').unwrap_or((text, "0"));
    match (address.parse::<IpAddr>(), bits.parse::<u8>()) {
        (Ok(address), Ok(bits)) => bits <= if address.is_ipv4() { 32 } else { 128 },
        _ => text == "*" || text.chars().all(|c| c.is_ascii_alphanumeric() || "-_.".contains(c)),
    }
}

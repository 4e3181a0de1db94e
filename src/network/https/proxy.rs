//! The proxy for outgoing HTTPS requests. It is set only by `--https-proxy`. The variable `HTTPS_PROXY` is ignored,
//! because it may be meant for other programs.

use std::net::IpAddr;
use std::sync::Arc;

use hyper::Uri;
use hyper_util::client::legacy::connect::proxy::Tunnel;
use hyper_util::client::proxy::matcher::{Intercept, Matcher};
use url::{Position, Url};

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

    pub(super) fn applies_to(&self, target: &Uri) -> bool {
        self.matcher.intercept(target).is_some()
    }

    /// Returns a connector that tunnels through the proxy with CONNECT. `connector` connects to the proxy itself.
    pub(super) fn tunnel_connector<C>(&self, connector: C) -> Tunnel<C> {
        let tunnel = Tunnel::new(self.server.uri().clone(), connector);
        match self.server.basic_auth() {
            Some(credentials) => tunnel.with_auth(credentials.clone()),
            None => tunnel,
        }
    }
}

/// Returns a hint about the proxy settings, to append to the error of a failed request to `target`.
pub(super) fn error_hint(proxy: Option<&Proxy>, target: &Uri) -> Option<String> {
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

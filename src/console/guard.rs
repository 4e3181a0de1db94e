//! What keeps other sites from using a visitor's browser: the checks of `Host` and `Origin`, the cookie, and the
//! headers of each response.

use std::net::IpAddr;

use hyper::Method;
use hyper::header::{COOKIE, HeaderMap, HeaderValue};
use hyper::http::request::Parts;
use hyper::http::uri::Authority;

use super::Access;

const POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; \
                      connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

const HEADERS: [(&str, &str); 6] = [
    ("content-security-policy", POLICY),
    // Pages have cards and balances.
    ("cache-control", "no-store"),
    ("x-content-type-options", "nosniff"),
    // With `no-referrer`, browsers would send `Origin: null`.
    ("referrer-policy", "same-origin"),
    ("cross-origin-opener-policy", "same-origin"),
    ("cross-origin-resource-policy", "same-origin"),
];

/// Browsers drop a cookie of more than 4,096 bytes.
const MAX_TOKEN_BYTES: usize = 4_000;

pub(super) fn add_headers(headers: &mut HeaderMap) {
    for (name, value) in HEADERS {
        headers.insert(name, HeaderValue::from_static(value));
    }
}

pub(super) fn header<'a>(request: &'a Parts, name: &str) -> &'a str {
    request.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}

/// HTTP/2 has the host in the URI.
fn host(request: &Parts) -> Option<Authority> {
    request.uri.authority().cloned().or_else(|| header(request, "host").parse().ok())
}

/// The error says why a request is refused.
pub(super) fn check(request: &Parts, access: &Access) -> Result<(), &'static str> {
    let host = host(request).ok_or("the request names no host")?;
    // Any site can point a name of its own at 127.0.0.1.
    // A proxy that adds neither header, and names a loopback host, looks like a browser on this machine.
    let is_forwarded = ["forwarded", "x-forwarded-for"].iter().any(|name| request.headers.contains_key(*name));
    if *access != Access::Tokens && (is_forwarded || !is_loopback(host.host())) {
        return Err("the dealer has no access control, so the console answers only at localhost, and to no proxy");
    }
    let is_own_origin = is_origin_of(header(request, "origin"), &host)
        && ["", "same-origin"].contains(&header(request, "sec-fetch-site"));
    if [Method::GET, Method::HEAD].contains(&request.method) || is_own_origin {
        return Ok(());
    }
    Err("this form did not come from the console, so nothing was done. A proxy must pass the header Host on")
}

/// An origin leaves out the usual port of its scheme. A proxy may name it.
fn is_origin_of(origin: &str, host: &Authority) -> bool {
    origin.split_once("://").is_some_and(|(scheme, origin)| {
        let has_usual_port = matches!((scheme, host.port_u16()), ("https", Some(443)) | ("http", Some(80)));
        *host == origin || (has_usual_port && host.host().eq_ignore_ascii_case(origin))
    })
}

fn is_loopback(host: &str) -> bool {
    host.eq_ignore_ascii_case("localhost")
        || host.trim_matches(['[', ']']).parse().is_ok_and(|ip: IpAddr| ip.is_loopback())
}

/// Whether a text can go into a cookie and a header unchanged.
pub(super) fn is_token(text: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-._~+/=".contains(&byte);
    (1..=MAX_TOKEN_BYTES).contains(&text.len()) && text.bytes().all(is_allowed)
}

/// Cookies ignore ports. With the port in its name, two consoles on one host do not sign each other out.
fn cookie_name(request: &Parts) -> String {
    let port = host(request).and_then(|host| host.port_u16());
    port.map_or_else(|| "razz_token".to_owned(), |port| format!("razz_token_{port}"))
}

pub(super) fn token(request: &Parts) -> Option<String> {
    let prefix = cookie_name(request) + "=";
    // Another program's cookie need not be ASCII.
    let cookies = request.headers.get_all(COOKIE).iter().flat_map(|line| line.as_bytes().split(|byte| *byte == b';'));
    let mut tokens = cookies.filter_map(|cookie| str::from_utf8(cookie).ok()?.trim().strip_prefix(&prefix));
    tokens.find(|token| is_token(token)).map(str::to_owned)
}

/// The cookie that answers a POST. `Origin` tells whether the browser uses TLS, also behind a proxy.
/// Without a lifetime, it ends when the browser closes.
pub(super) fn cookie(request: &Parts, token: &str, lifetime_seconds: Option<i64>) -> String {
    let secure = if header(request, "origin").starts_with("https:") { "; Secure" } else { "" };
    let age = lifetime_seconds.map(|seconds| format!("; Max-Age={seconds}")).unwrap_or_default();
    format!("{}={token}{age}; Path=/; HttpOnly; SameSite=Strict{secure}", cookie_name(request))
}

/// The path if it stays on this site, and otherwise the start page. Browsers read `\` as `/`, and drop tabs.
pub(super) fn own_path(path: &str) -> &str {
    let is_plain = path.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\');
    if is_plain && path.starts_with('/') && !path.starts_with("//") { path } else { "/" }
}

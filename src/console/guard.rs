//! Protects a visitor's browser from cross-site attacks: `Host` and `Origin` checks, the token cookie, and the security
//! headers of each response.

use hyper::Method;
use hyper::header::{COOKIE, HeaderMap, HeaderValue};
use hyper::http::request::Parts;
use hyper::http::uri::Authority;

use super::Access;
use crate::network::loopback::is_local_request;

const CONTENT_SECURITY_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' data:; \
                      connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'";

const SECURITY_HEADERS: [(&str, &str); 6] = [
    ("content-security-policy", CONTENT_SECURITY_POLICY),
    // Pages contain cards and balances, so they must not be cached.
    ("cache-control", "no-store"),
    ("x-content-type-options", "nosniff"),
    // With `no-referrer`, browsers would send `Origin: null`.
    ("referrer-policy", "same-origin"),
    ("cross-origin-opener-policy", "same-origin"),
    ("cross-origin-resource-policy", "same-origin"),
];

/// The maximum length of a token. Browsers drop a cookie of more than 4,096 bytes.
pub(super) const MAX_TOKEN_BYTES: usize = 4_000;

pub(super) fn add_security_headers(headers: &mut HeaderMap) {
    for (name, value) in SECURITY_HEADERS {
        headers.insert(name, HeaderValue::from_static(value));
    }
}

pub(super) fn header<'a>(request: &'a Parts, name: &str) -> &'a str {
    request.headers.get(name).and_then(|value| value.to_str().ok()).unwrap_or_default()
}

/// Returns the request's host, from the URI in HTTP/2 and from the `Host` header otherwise.
fn host(request: &Parts) -> Option<Authority> {
    request.uri.authority().cloned().or_else(|| header(request, "host").parse().ok())
}

/// Checks the request's `Host` and `Origin` headers. On failure, returns a message that explains the rejection.
pub(super) fn check_host_and_origin(request: &Parts, access: &Access) -> Result<(), &'static str> {
    let host = host(request).ok_or("the request names no host")?;
    if *access != Access::Tokens && !is_local_request(&request.uri, &request.headers) {
        return Err("the dealer has no access control, so the console answers only at localhost, and to no proxy");
    }
    let is_same_origin = is_origin_of(header(request, "origin"), &host)
        && ["", "same-origin"].contains(&header(request, "sec-fetch-site"));
    if [Method::GET, Method::HEAD].contains(&request.method) || is_same_origin {
        return Ok(());
    }
    Err("this form did not come from the console, so nothing was done. A proxy must pass the header Host on")
}

/// Returns whether `origin` matches `host`. An origin omits its scheme's default port, but a proxy may include that
/// port in `Host`.
fn is_origin_of(origin: &str, host: &Authority) -> bool {
    origin.split_once("://").is_some_and(|(scheme, origin)| {
        let has_usual_port = matches!((scheme, host.port_u16()), ("https", Some(443)) | ("http", Some(80)));
        *host == origin || (has_usual_port && host.host().eq_ignore_ascii_case(origin))
    })
}

/// Returns whether `text` can be put into a cookie and a header without escaping.
pub(super) fn is_token(text: &str) -> bool {
    let is_allowed = |byte: u8| byte.is_ascii_alphanumeric() || b"-._~+/=".contains(&byte);
    (1..=MAX_TOKEN_BYTES).contains(&text.len()) && text.bytes().all(is_allowed)
}

/// Returns the name of the token cookie. Browsers share cookies across ports, so the name includes the port. Otherwise
/// two consoles on one host would overwrite each other's cookie.
fn cookie_name(request: &Parts) -> String {
    let port = host(request).and_then(|host| host.port_u16());
    port.map_or_else(|| "razz_token".to_owned(), |port| format!("razz_token_{port}"))
}

/// Returns the values of all cookies with this name.
pub(super) fn read_cookies<'a>(request: &'a Parts, name: &str) -> impl Iterator<Item = &'a str> + use<'a> {
    let prefix = format!("{name}=");
    // Split the header as bytes, because another program's cookie may not be ASCII.
    let cookies = request.headers.get_all(COOKIE).iter().flat_map(|line| line.as_bytes().split(|byte| *byte == b';'));
    cookies.filter_map(move |cookie| str::from_utf8(cookie).ok()?.trim().strip_prefix(&prefix))
}

pub(super) fn token_from_cookie(request: &Parts) -> Option<String> {
    read_cookies(request, &cookie_name(request)).find(|token| is_token(token)).map(str::to_owned)
}

/// Builds the `Set-Cookie` value for the response to a POST. TLS is detected from the `Origin` header, which works even
/// behind a proxy. Without `lifetime_seconds`, the cookie expires when the browser closes.
pub(super) fn build_cookie(request: &Parts, token: &str, lifetime_seconds: Option<i64>) -> String {
    let secure = if header(request, "origin").starts_with("https:") { "; Secure" } else { "" };
    let age = lifetime_seconds.map_or_default(|seconds| format!("; Max-Age={seconds}"));
    format!("{}={token}{age}; Path=/; HttpOnly; SameSite=Strict{secure}", cookie_name(request))
}

/// Returns `path` if it stays on this site, or `/` otherwise. Backslashes and tabs are rejected, because browsers read
/// `\` as `/` and drop tabs.
pub(super) fn safe_redirect_path(path: &str) -> &str {
    let is_plain = path.bytes().all(|byte| byte.is_ascii_graphic() && byte != b'\\');
    if is_plain && path.starts_with('/') && !path.starts_with("//") { path } else { "/" }
}

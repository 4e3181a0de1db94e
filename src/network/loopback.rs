//! Decides whether an address or a request is confined to this machine. The defaults for access control and TLS depend
//! on that.

use std::net::{IpAddr, SocketAddr};

use hyper::header::{FORWARDED, HOST, HeaderMap, HeaderName, VIA};
use hyper::http::uri::{Authority, Uri};

/// The headers that reverse proxies add to a request.
static FORWARDING_HEADERS: [HeaderName; 6] = [
    FORWARDED,
    VIA,
    HeaderName::from_static("x-forwarded-for"),
    HeaderName::from_static("x-forwarded-host"),
    HeaderName::from_static("x-forwarded-proto"),
    HeaderName::from_static("x-real-ip"),
];

/// Returns whether only this machine can reach a listener at `address`.
pub(crate) fn is_loopback_address(address: SocketAddr) -> bool {
    address.ip().to_canonical().is_loopback()
}

/// Returns whether a client that connects to `host` stays on its own machine, which includes `0.0.0.0` and `[::]`.
/// Names are not resolved, because anybody can point a name at 127.0.0.1.
pub(crate) fn is_loopback_host(host: &str) -> bool {
    match host.trim_matches(['[', ']']).parse::<IpAddr>() {
        Ok(ip) => ip.to_canonical().is_loopback() || ip.is_unspecified(),
        Err(_) => host.eq_ignore_ascii_case("localhost"),
    }
}

/// Returns whether a request shows no sign of having come from another machine. A listener on loopback is not enough
/// for that, because a proxy or a web page can relay a request to it. A proxy goes undetected if it sends a loopback
/// `Host` and none of the forwarding headers.
pub(crate) fn is_local_request(uri: &Uri, headers: &HeaderMap) -> bool {
    // HTTP/2 has the host in the URI, and HTTP/1.1 in a header.
    let has_local_host = match uri.host() {
        Some(host) => is_loopback_host(host),
        None => headers.get(HOST).is_none_or(|host| {
            Authority::try_from(host.as_bytes()).is_ok_and(|authority| is_loopback_host(authority.host()))
        }),
    };
    has_local_host && !headers.keys().any(|name| FORWARDING_HEADERS.contains(name))
}

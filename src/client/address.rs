//! The address of a dealer, with the TLS settings and token for connecting to it.

use std::fmt;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::PathBuf;
use std::str::FromStr;
use std::sync::Arc;
use std::time::Duration;

use tokio_rustls::rustls::client::danger::{HandshakeSignatureValid, ServerCertVerified, ServerCertVerifier};
use tokio_rustls::rustls::pki_types::{CertificateDer, ServerName, UnixTime};
use tokio_rustls::rustls::{self, DigitallySignedStruct, SignatureScheme};
use tonic::transport::{Certificate, Channel, ClientTlsConfig, Endpoint, Error, Identity};

use super::bearer::Bearer;
use crate::network::loopback::is_loopback_host;
use crate::network::trust::{Verifier, crypto_provider};

/// The interval between keep-alive pings while a call is open, and the timeout for each ping.
const PING_INTERVAL: Duration = Duration::from_secs(10);

/// The address of a dealer, such as `localhost:50051`. A host name is resolved when the client connects.
#[derive(Clone, Debug)]
pub struct Address {
    pub(super) host: String,
    has_tls: bool,
    /// Whether the address was written with `http://`, which lets a token cross the network without TLS.
    allows_plain_http: bool,
    pub(super) endpoint: Endpoint,
    token_file: Option<PathBuf>,
}

/// The PEM-encoded certificates and key for a TLS connection.
#[derive(Clone, Default)]
pub struct Tls {
    /// The certificate authorities to trust. `None` means the system's authorities.
    pub ca: Option<Vec<u8>>,
    /// The client certificate and its private key.
    pub identity: Option<(Vec<u8>, Vec<u8>)>,
}

impl Tls {
    /// Returns a TLS configuration with only the client certificate, if there is one.
    fn client_config(&self) -> ClientTlsConfig {
        let config = ClientTlsConfig::new();
        match &self.identity {
            Some((certificate, key)) => config.identity(Identity::from_pem(certificate, key)),
            None => config,
        }
    }
}

impl Address {
    /// Sets the file that contains the bearer token for calls to this address. With `None`, calls have no token.
    ///
    /// With a token, the address of another machine [needs TLS](Address::has_tls), unless it begins with `http://`.
    #[must_use]
    pub fn with_token(self, file: Option<PathBuf>) -> Address {
        let address = if file.is_some() { self.for_tokens() } else { self };
        Address { token_file: file, ..address }
    }

    /// Returns the address to which tokens may be sent. A bare address of another machine becomes `https://`.
    pub(crate) fn for_tokens(self) -> Address {
        if self.has_tls || self.allows_plain_http || self.is_loopback() {
            return self;
        }
        Address { endpoint: self.https_endpoint(), has_tls: true, ..self }
    }

    pub(crate) fn is_loopback(&self) -> bool {
        self.endpoint.uri().host().is_some_and(is_loopback_host)
    }

    /// Returns `HOST:PORT`, without a scheme.
    pub(crate) fn host_and_port(&self) -> &str {
        &self.host
    }

    pub(super) fn bearer(&self) -> Bearer {
        Bearer::new(self.token_file.clone())
    }

    pub(crate) const fn has_token(&self) -> bool {
        self.token_file.is_some()
    }

    pub(super) fn new(host: String, has_tls: bool) -> Address {
        let scheme = if has_tls { "https" } else { "http" };
        // A validated address is always a valid URI, so the fallback is never used.
        let endpoint = Channel::from_shared(format!("{scheme}://{host}"));
        let endpoint = endpoint.unwrap_or_else(|_| Channel::from_static("http://invalid."));
        // A stream can be idle for a long time, so send pings to detect a dead connection.
        let endpoint =
            endpoint.tcp_nodelay(true).http2_keep_alive_interval(PING_INTERVAL).keep_alive_timeout(PING_INTERVAL);
        Address { host, has_tls, allows_plain_http: false, endpoint, token_file: None }
    }

    /// Returns whether the address needs TLS, as one with `https://` does. For such an address, call [`Address::over`]
    /// before connecting.
    pub const fn has_tls(&self) -> bool {
        self.has_tls
    }

    /// Returns a copy of this address that connects over TLS.
    ///
    /// # Errors
    /// Fails if a certificate or key is invalid, or if `tls.ca` is `None` and the system trusts no authority.
    pub fn over(&self, tls: &Tls) -> Result<Address, Error> {
        let endpoint = self.https_endpoint();
        let config = tls.client_config();
        let endpoint = match &tls.ca {
            Some(ca) => endpoint.tls_config(config.ca_certificate(Certificate::from_pem(ca))),
            None => match Verifier::with_curl_rules() {
                Ok(verifier) => endpoint.tls_config_with_verifier(config, Arc::new(verifier)),
                // The system's CAs could not be loaded. Only tonic can construct its error type, so let tonic try to
                // load them and return its own error.
                Err(_) => endpoint.tls_config(config.with_native_roots()),
            },
        };
        Ok(Address { endpoint: endpoint?, has_tls: true, ..self.clone() })
    }

    /// Returns a copy of this address that uses TLS and accepts any server certificate. The copy has no token, because
    /// the server is not verified.
    pub(crate) fn with_unverified_tls(&self, tls: &Tls) -> Result<Address, Error> {
        let endpoint =
            self.https_endpoint().tls_config_with_verifier(tls.client_config(), Arc::new(AcceptAnyCertificate))?;
        Ok(Address { endpoint, ..Address::new(self.host.clone(), true) })
    }

    /// Returns the address of a TLS listener in this process. The certificate is not verified, because it is not issued
    /// for the local address. That is safe, because no other process can answer on that socket.
    pub(crate) fn for_local_tls_listener(listener: SocketAddr) -> Result<Address, Error> {
        let address = Address::from(listener);
        let config = ClientTlsConfig::new().domain_name("localhost");
        let endpoint = address.https_endpoint().tls_config_with_verifier(config, Arc::new(AcceptAnyCertificate))?;
        Ok(Address { endpoint, has_tls: true, ..address })
    }

    fn https_endpoint(&self) -> Endpoint {
        Address::new(self.host.clone(), true).endpoint
    }
}

impl From<SocketAddr> for Address {
    /// Converts a listening address. A wildcard address such as `0.0.0.0:50051` becomes the loopback address.
    fn from(mut addr: SocketAddr) -> Address {
        match addr.ip() {
            IpAddr::V4(Ipv4Addr::UNSPECIFIED) => addr.set_ip(Ipv4Addr::LOCALHOST.into()),
            IpAddr::V6(Ipv6Addr::UNSPECIFIED) => addr.set_ip(Ipv6Addr::LOCALHOST.into()),
            _ => {}
        }
        Address::new(addr.to_string(), false)
    }
}

impl FromStr for Address {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Address, &'static str> {
        let (has_tls, host) = match text.split_once("://") {
            Some(("https", host)) => (true, host),
            Some(("http", host)) => (false, host),
            _ => (false, text),
        };
        let new_address =
            |host| Address { allows_plain_http: text.starts_with("http://"), ..Address::new(host, has_tls) };
        if let Ok(addr) = host.parse::<SocketAddr>() {
            return Ok(new_address(Address::from(addr).host));
        }

        let is_host_name = |host: &str| {
            !host.is_empty() && host.chars().all(|letter| letter.is_ascii_alphanumeric() || "-_.".contains(letter))
        };
        match host.rsplit_once(':') {
            Some((name, port)) if is_host_name(name) && port.parse::<u16>().is_ok() => Ok(new_address(host.to_owned())),
            _ => Err("expected HOST:PORT, such as localhost:50051 or https://dealer.example:443"),
        }
    }
}

impl fmt::Display for Address {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let scheme = match (self.has_tls, self.allows_plain_http) {
            (true, _) => "https://",
            (false, true) => "http://",
            (false, false) => "",
        };
        write!(f, "{scheme}{}", self.host)
    }
}

/// A verifier that accepts every certificate, for calling a dealer at an address that its certificate does not list,
/// such as 127.0.0.1.
#[derive(Debug)]
pub(super) struct AcceptAnyCertificate;

impl ServerCertVerifier for AcceptAnyCertificate {
    fn verify_server_cert(
        &self,
        _: &CertificateDer<'_>,
        _: &[CertificateDer<'_>],
        _: &ServerName<'_>,
        _: &[u8],
        _: UnixTime,
    ) -> Result<ServerCertVerified, rustls::Error> {
        Ok(ServerCertVerified::assertion())
    }

    fn verify_tls12_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn verify_tls13_signature(
        &self,
        _: &[u8],
        _: &CertificateDer<'_>,
        _: &DigitallySignedStruct,
    ) -> Result<HandshakeSignatureValid, rustls::Error> {
        Ok(HandshakeSignatureValid::assertion())
    }

    fn supported_verify_schemes(&self) -> Vec<SignatureScheme> {
        crypto_provider().signature_verification_algorithms.supported_schemes()
    }
}

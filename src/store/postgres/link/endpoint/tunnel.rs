//! Opens a connection to the server directly, and exposes it to sqlx through a private Unix socket.
//!
//! sqlx lets a caller customise neither the socket nor certificate verification. It trusts the public CAs in addition
//! to any configured ones, and supports neither keepalives nor channel binding. A tunnel is used only if the URL needs
//! something that sqlx lacks, or if sqlx cannot use the password.

use std::io;
use std::sync::Arc;
use std::time::Duration;

use rustls_pki_types::{CertificateDer, ServerName};
use socket2::{SockRef, TcpKeepalive};
use sqlx::postgres::{PgConnectOptions, PgSslMode};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;
use tokio_rustls::TlsConnector;

use super::address::Address;
use super::login::{Login, Stream};
use super::tls::TlsSettings;
use crate::network::postgres_url::Parameters;
use crate::os::{self, LocalListener};

/// The `SSLRequest` message, which asks the server to start TLS.
const SSL_REQUEST: [u8; 8] = [0, 0, 0, 8, 0x04, 0xd2, 0x16, 0x2f];

/// The timeout for a graceful TLS shutdown.
const CLOSE_TIMEOUT: Duration = Duration::from_secs(1);

const SOCKET_OPTIONS: [&str; 5] =
    ["keepalives", "keepalives_idle", "keepalives_interval", "keepalives_count", "tcp_user_timeout"];

/// The settings for opening tunnels to one server.
pub(super) struct Tunnel {
    address: Address,
    tls: TlsSettings,
    login: Login,
    keepalive: Option<TcpKeepalive>,
    user_timeout: Option<Duration>,
}

impl Tunnel {
    /// Creates a tunnel, or returns `None` if sqlx supports all of the parameters.
    pub fn new_if_needed(parameters: &Parameters, address: &Address, tls: TlsSettings, login: Login) -> Option<Tunnel> {
        let has_options =
            !address.is_socket() && SOCKET_OPTIONS.iter().any(|name| parameters.get_positive_integer(name).is_some());
        let has_two_names = address.name != address.host && !matches!(tls.mode, PgSslMode::Disable);
        if tls.is_supported_by_driver && login.is_supported_by_driver() && !has_options && !has_two_names {
            return None;
        }

        let mut keepalive = TcpKeepalive::new();
        if let Some(idle) = parameters.get_duration("keepalives_idle") {
            keepalive = keepalive.with_time(idle);
        }
        if let Some(interval) = parameters.get_duration("keepalives_interval") {
            keepalive = keepalive.with_interval(interval);
        }
        if let Some(count) = parameters.get_positive_integer("keepalives_count") {
            keepalive = keepalive.with_retries(count);
        }
        let keepalive = (parameters.get_integer("keepalives") != Some(0)).then_some(keepalive);

        let user_timeout =
            parameters.get_positive_integer("tcp_user_timeout").map(|millis| Duration::from_millis(millis.into()));
        Some(Tunnel { address: address.clone(), tls, login, keepalive, user_timeout })
    }

    /// Checks that the TLS files can be loaded, unless `sslmode` allows connecting without TLS.
    pub fn validate_tls_files(&self) -> Result<(), String> {
        let is_optional = matches!(self.tls.mode, PgSslMode::Disable | PgSslMode::Allow | PgSslMode::Prefer);
        if is_optional { Ok(()) } else { self.tls.build_config().map(drop) }
    }

    /// Connects to the server, and calls `connect` to let sqlx log in over that connection.
    pub async fn open_connection<T, F: Future<Output = Result<T, sqlx::Error>>>(
        &self,
        options: PgConnectOptions,
        connect: &impl Fn(PgConnectOptions) -> F,
    ) -> Result<T, sqlx::Error> {
        let (mut server, certificate) = self.dial(options.get_ssl_mode()).await?;
        let listener = LocalListener::bind(&format!(".s.PGSQL.{}", options.get_port()))?;
        let opened = connect(options.socket(listener.folder()).ssl_mode(PgSslMode::Disable));
        let relayed = async move {
            let mut driver = listener.accept().await?;
            self.login.relay_login_messages(&mut driver, &mut *server, certificate.as_ref()).await?;
            tokio::spawn(relay_traffic(driver, server));
            Ok(())
        };
        Ok(tokio::try_join!(opened, relayed)?.0)
    }

    /// Connects to the server. Returns the stream, and the server's certificate if TLS is in use.
    async fn dial(&self, mode: PgSslMode) -> Result<(Box<dyn Stream>, Option<CertificateDer<'static>>), sqlx::Error> {
        let Address { host, name, port } = &self.address;
        if self.address.is_socket() {
            return Ok((Box::new(os::connect_unix_socket(&format!("{host}/.s.PGSQL.{port}")).await?), None));
        }

        let mut tcp = TcpStream::connect((host.as_str(), *port)).await?;
        if let Err(error) = self.set_socket_options(&tcp) {
            let why = format!("keepalives_idle, _interval, _count or tcp_user_timeout is out of range: {error}");
            return Err(sqlx::Error::Configuration(why.into()));
        }
        if matches!(mode, PgSslMode::Disable) {
            return Ok((Box::new(tcp), None));
        }

        tcp.write_all(&SSL_REQUEST).await?;
        // Read exactly one byte, so that anything the server sends after it goes through the TLS handshake.
        match (tcp.read_u8().await?, mode) {
            (b'S', _) => {}
            (b'N', PgSslMode::Prefer) => return Ok((Box::new(tcp), None)),
            (b'N', _) => return Err(sqlx::Error::Tls("the server does not support TLS".into())),
            _ => return Err(sqlx::Error::Protocol("the server rejected the TLS request".to_owned())),
        }

        let tls = self.tls.clone();
        let config = tokio::task::spawn_blocking(move || tls.build_config()).await.map_err(io::Error::other)?;
        let config = config.map_err(|why| sqlx::Error::Configuration(why.into()))?;
        let name = ServerName::try_from(name.clone()).map_err(|error| sqlx::Error::Tls(error.into()))?;

        let stream = TlsConnector::from(Arc::new(config)).connect(name, tcp).await?;
        let certificate = stream.get_ref().1.peer_certificates().and_then(<[_]>::first).cloned();
        Ok((Box::new(stream), certificate))
    }

    fn set_socket_options(&self, tcp: &TcpStream) -> io::Result<()> {
        tcp.set_nodelay(true)?;
        match self.user_timeout.map(|timeout| os::set_ack_timeout(tcp, timeout)) {
            // As in libpq, `tcp_user_timeout` has no effect on a system that lacks it.
            Some(Err(error)) if error.kind() != io::ErrorKind::Unsupported => return Err(error),
            _ => {}
        }
        self.keepalive.as_ref().map_or(Ok(()), |keepalive| SockRef::from(tcp).set_tcp_keepalive(keepalive))
    }
}

/// Copies data in both directions until either side closes or fails, and then closes the other side.
async fn relay_traffic(driver: impl Stream, server: Box<dyn Stream>) {
    let (mut from_driver, mut to_driver) = tokio::io::split(driver);
    let (mut from_server, mut to_server) = tokio::io::split(server);
    let ended = tokio::select! {
        ended = tokio::io::copy(&mut from_driver, &mut to_server) => ended,
        ended = tokio::io::copy(&mut from_server, &mut to_driver) => ended,
    };
    if let Err(error) = ended {
        tracing::debug!(%error, "a tunnelled database connection failed");
    }
    drop((from_driver, to_driver));
    let _ = tokio::time::timeout(CLOSE_TIMEOUT, to_server.shutdown()).await;
}

//! Determines a server's host or Unix socket and its port, and tries a host's other addresses while one is silent.

use std::io;
use std::net::IpAddr;
use std::path::Path;
use std::pin::pin;
use std::time::Duration;

use futures_util::StreamExt as _;
use futures_util::stream::FuturesUnordered;
use tokio::time::sleep;

use crate::network::postgres_url::Parameters;

/// The default socket directories of Debian and of upstream Postgres.
const SOCKET_FOLDERS: [&str; 2] = ["/var/run/postgresql", "/tmp"];

#[derive(Clone)]
pub(super) struct Address {
    /// The host to connect to, or the directory of a Unix socket. An abstract socket's name begins with a zero byte.
    pub host: String,
    /// The host name to match in the certificate and the password file. It can differ from `host` if `hostaddr` is set.
    pub name: String,
    pub port: u16,
}

impl Address {
    pub fn new(parameters: &Parameters) -> Result<Address, String> {
        let port = u16::try_from(parameters.get_integer("port").unwrap_or(5432));
        let port = port.map_err(|_| "the port must be between 1 and 65535")?;
        let name = parameters.get("host");
        let address = parameters.get("hostaddr");
        if name.is_some_and(|name| name.contains(',')) {
            return Err("list multiple hosts in the URL itself, as in postgres://ROLE@HOST1,HOST2/NAME".to_owned());
        }
        if address.is_some_and(|address| address.parse::<IpAddr>().is_err()) {
            return Err("hostaddr must be an IP address".to_owned());
        }
        let has_socket = |folder: &&str| Path::new(folder).join(format!(".s.PGSQL.{port}")).exists();
        let host = address.or(name).or_else(|| SOCKET_FOLDERS.into_iter().find(has_socket)).unwrap_or("localhost");
        let host = host.strip_prefix('@').map_or_else(|| host.to_owned(), |name| format!("\0{name}"));
        let name = name.filter(|name| !name.starts_with(['/', '@'])).unwrap_or(&host).to_owned();
        Ok(Address { host, name, port })
    }

    pub fn is_socket(&self) -> bool {
        self.host.starts_with(['/', '\0'])
    }

    /// Whether a connection stays on this machine. No name is resolved, because a DNS answer can be forged.
    pub fn is_local(&self) -> bool {
        self.is_socket()
            || self.host.eq_ignore_ascii_case("localhost")
            || self.host.parse().is_ok_and(|ip: IpAddr| ip.to_canonical().is_loopback())
    }
}

impl std::fmt::Display for Address {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Address { host, port, .. } = self;
        if host.contains(':') && !self.is_socket() {
            return write!(f, "[{host}]:{port}");
        }
        write!(f, "{}:{port}", host.replace('\0', "@"))
    }
}

// Tries the other addresses of a host name while the first one is silent.
//
// The system tries a name's addresses in turn, but moves on only after an error, and silence causes one only after
// minutes. libpq gives each address its own `connect_timeout`. The dealer's callers have one limit for all addresses,
// so the attempts overlap instead.

/// Runs `first`. While it is pending, calls `connect_to` with one more of the name's `addresses` after each `delay`.
/// Returns the result of `first`, or of an attempt that a server answers earlier.
pub(super) async fn connect_to_any_address<T, F: Future<Output = Result<T, sqlx::Error>>>(
    first: impl Future<Output = Result<T, sqlx::Error>>,
    addresses: impl Future<Output = Vec<IpAddr>>,
    connect_to: impl Fn(IpAddr) -> F,
    delay: Duration,
) -> Result<T, sqlx::Error> {
    let others = async {
        sleep(delay).await;
        let mut addresses = addresses.await;
        if addresses.len() < 2 {
            return None;
        }
        // The first address comes last. It is not left out, because a resolver can change the order in each answer.
        addresses.rotate_left(1);

        let connect_to = &connect_to;
        let start = async |(address, place)| {
            sleep(delay * place).await;
            connect_to(address).await
        };
        let mut attempts: FuturesUnordered<_> = addresses.into_iter().zip(0_u32..).map(start).collect();
        while let Some(result) = attempts.next().await {
            let is_answered = match &result {
                // A rejected certificate has this kind.
                Err(sqlx::Error::Io(error)) => error.kind() == io::ErrorKind::InvalidData,
                Err(sqlx::Error::Configuration(_)) => false,
                _ => true,
            };
            if is_answered {
                return Some(result);
            }
        }
        None
    };

    tokio::select! {
        biased;
        result = pin!(first) => result,
        Some(result) = others => result,
    }
}

/// Returns the addresses of a host name, or none if it cannot be resolved.
pub(super) async fn resolve(host: &str) -> Vec<IpAddr> {
    let found: io::Result<_> = tokio::net::lookup_host((host, 0)).await;
    found.into_iter().flatten().map(|address| address.ip()).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::world::Stopwatch;

    #[derive(Clone, Copy, Debug)]
    enum Server {
        Silent,
        Closed,
        WrongPassword,
        WrongCertificate,
        /// Accepts the login after this many seconds.
        Works(u64),
    }

    async fn connect(servers: &[Server], index: u8) -> Result<u8, sqlx::Error> {
        match servers[usize::from(index)] {
            Server::Silent => std::future::pending().await,
            Server::Closed => Err(sqlx::Error::Io(io::ErrorKind::ConnectionRefused.into())),
            Server::WrongPassword => Err(sqlx::Error::Protocol("wrong password".to_owned())),
            Server::WrongCertificate => Err(sqlx::Error::Io(io::ErrorKind::InvalidData.into())),
            Server::Works(seconds) => {
                sleep(Duration::from_secs(seconds)).await;
                Ok(index)
            }
        }
    }

    /// Each case has the servers at a name's addresses, the index of the one that is used, and the seconds until then.
    #[tokio::test(start_paused = true)]
    async fn silent_address_delays_the_next_one_only_briefly() {
        use Server::{Closed, Silent, Works, WrongCertificate, WrongPassword};
        let cases: [(&[Server], Option<u8>, u64); _] = [
            (&[Works(0), Works(0)], Some(0), 0),
            (&[Works(9)], Some(0), 9),
            (&[Works(9), Closed], Some(0), 9),
            (&[Silent, Works(0)], Some(1), 1),
            (&[Silent, Silent, Closed, Works(5)], Some(3), 8),
            (&[Silent, WrongPassword, Works(0)], None, 1),
            (&[Silent, WrongCertificate], None, 1),
        ];

        for (servers, expected, seconds) in cases {
            let addresses = (0..).take(servers.len()).map(|index| IpAddr::from([127, 0, 0, index])).collect();
            let connect_to = |address| match address {
                IpAddr::V4(address) => connect(servers, address.octets()[3]),
                IpAddr::V6(_) => unreachable!("all addresses are IPv4"),
            };
            let took = Stopwatch::start();

            let used =
                connect_to_any_address(connect(servers, 0), async { addresses }, connect_to, Duration::from_secs(1));

            assert_eq!((used.await.ok(), took.elapsed().as_secs()), (expected, seconds), "{servers:?}");
        }
    }

    /// A Unix socket has no address, and neither has a name that could not be resolved again.
    #[tokio::test(start_paused = true)]
    async fn slow_login_without_any_address_is_awaited() {
        let (servers, delay) = (&[Server::Works(9)], Duration::from_secs(1));

        let used = connect_to_any_address(connect(servers, 0), async { Vec::new() }, |_| connect(servers, 1), delay);

        assert_eq!(used.await.ok(), Some(0));
    }
}

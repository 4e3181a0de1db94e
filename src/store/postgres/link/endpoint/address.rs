//! Determines a server's host or Unix socket, and its port, from the connection parameters.

use std::net::IpAddr;
use std::path::Path;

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

//! Loads the password and locates the TLS files. As in libpq, this is repeated for each new connection.

use std::fs::File;
use std::net::IpAddr;
use std::path::{Path, PathBuf};

use sqlx::postgres::{PgConnectOptions, PgSslMode};

use super::address::Address;
use super::login::Login;
use super::tls::TlsSettings;
use super::tunnel::Tunnel;
use crate::network::postgres_url::Parameters;
use crate::os::{self, input};

const NEEDS_UNIX_SOCKET: &str = "on Windows, a Postgres connection supports only a host, a port, a role, a password \
    and sslmode. Unix sockets, certificate files, other TLS or login settings, keepalives and some characters in \
    passwords need Linux or macOS. Run this command there, or reach a running dealer with --connect";

/// The parameters from which a server's credentials are loaded.
pub(super) struct CredentialSources {
    pub address: Address,
    parameters: Parameters,
    role: String,
    database: String,
    /// The root certificate file found at startup. It is remembered so that no other CA is trusted if the file
    /// disappears.
    root_file: Option<PathBuf>,
}

/// The password and TLS setup for one connection.
pub(super) struct Credentials {
    pub mode: PgSslMode,
    /// The password for sqlx, converted lossily to UTF-8. `tunnel` holds the original bytes.
    pub password: String,
    pub tunnel: Option<Tunnel>,
    /// A warning for each password file that was ignored.
    pub warnings: Vec<String>,
}

impl CredentialSources {
    pub fn new(parameters: Parameters, address: Address, options: &PgConnectOptions) -> CredentialSources {
        let role = options.get_username().to_owned();
        let database = options.get_database().unwrap_or(&role).to_owned();
        CredentialSources { root_file: TlsSettings::root_file(&parameters), address, parameters, role, database }
    }

    /// Whether the server must prove its identity only because no `sslmode` is set.
    pub fn verifies_by_default(&self) -> bool {
        self.parameters.get("sslmode").is_none() && !self.address.is_local()
    }

    /// Loads the current credentials. This blocks, because it reads files. `ip` has the effect of `hostaddr`.
    pub fn load(&self, ip: Option<IpAddr>) -> Result<Credentials, String> {
        let CredentialSources { parameters, role, .. } = self;
        let host = ip.map_or_else(|| self.address.host.clone(), |ip| ip.to_string());
        let address = &Address { host, ..self.address.clone() };
        let root_file = self.root_file.clone().or_else(|| TlsSettings::root_file(parameters));
        let tls = TlsSettings::new(parameters, root_file, &self.address)?;
        let mut warnings = Vec::new();
        let bytes = parameters.password.clone().or_else(|| self.read_passfile(&mut warnings)).unwrap_or_default();
        let mode = tls.mode;
        let password = String::from_utf8_lossy(&bytes).into_owned();
        let tunnel = Tunnel::new_if_needed(parameters, address, tls, Login::new(parameters, role, bytes)?);
        if !os::HAS_UNIX_SOCKETS && (tunnel.is_some() || address.is_socket()) {
            return Err(NEEDS_UNIX_SOCKET.to_owned());
        }

        Ok(Credentials { mode, password, tunnel, warnings })
    }

    fn read_passfile(&self, warnings: &mut Vec<String>) -> Option<Vec<u8>> {
        let name = self.address.name.as_str();
        let port = self.address.port.to_string();
        let hosts = [name, if self.address.is_socket() { "localhost" } else { name }];
        let wanted: [&[&str]; 4] = [&hosts, &[&port], &[&self.database], &[&self.role]];
        let named = self.parameters.get("passfile").map(PathBuf::from);
        for path in named.into_iter().chain(os::libpq_password_file()) {
            match find_password(&path, wanted) {
                Ok(Some(password)) => return Some(password),
                Ok(None) => {}
                Err(warning) => warnings.push(warning),
            }
        }
        None
    }
}

/// Reads libpq's password file, and returns the password from the first matching line. Each line is
/// `host:port:database:user:password`, and `*` matches anything. If the file must be ignored, returns `Err` with a
/// warning that says why.
pub(super) fn find_password(path: &Path, wanted: [&[&str]; 4]) -> Result<Option<Vec<u8>>, String> {
    let Ok(metadata) = path.metadata() else { return Ok(None) };
    let ignored = |why: &str| format!("the password file {} is ignored: {why}", path.display());
    if !metadata.is_file() {
        return Err(ignored("it must be a plain file"));
    }
    let mode = File::open(path).and_then(|file| os::file_mode(&file)).map_err(|error| ignored(&error.to_string()))?;
    if !os::is_private(mode) {
        return Err(ignored("only its owner may have access"));
    }
    let text = input::read_passwords(path).map_err(|error| ignored(&error.to_string()))?;
    let lines = text.split(|byte| *byte == b'\n').map(|line| line.trim_suffix(b"\r"));
    for fields in lines.filter(|line| !line.starts_with(b"#")).map(split_fields) {
        let is_match = fields
            .iter()
            .zip(wanted)
            .all(|(field, values)| field == b"*" || values.iter().any(|value| value.as_bytes() == field));
        if is_match && let Some(password) = fields.get(4) {
            return Ok(Some(password.clone()));
        }
    }
    Ok(None)
}

/// Splits a line at its colons. A backslash escapes the next byte.
fn split_fields(line: &[u8]) -> Vec<Vec<u8>> {
    let mut fields = Vec::new();
    let mut field = Vec::new();
    let mut bytes = line.iter().copied();
    while let Some(next) = bytes.next() {
        match next {
            b':' => fields.push(std::mem::take(&mut field)),
            b'\\' => field.push(bytes.next().unwrap_or(b'\\')),
            _ => field.push(next),
        }
    }
    fields.push(field);
    fields
}

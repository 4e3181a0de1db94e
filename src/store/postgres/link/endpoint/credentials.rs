//! Loads the password and locates the TLS files. As in libpq, this is repeated for each new connection.

use std::path::PathBuf;

use sqlx::postgres::{PgConnectOptions, PgSslMode};

use super::address::Address;
use super::login::Login;
use super::passfile;
use super::tls::TlsSettings;
use super::tunnel::Tunnel;
use crate::postgres_url::Parameters;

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
    /// The password as UTF-8, for sqlx. The tunnel has the exact bytes.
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

    /// Loads the current credentials. This blocks, because it reads files.
    pub fn load(&self) -> Result<Credentials, String> {
        let CredentialSources { address, parameters, role, .. } = self;
        let root_file = self.root_file.clone().or_else(|| TlsSettings::root_file(parameters));
        let (tls, mut warnings) = (TlsSettings::new(parameters, root_file, address.is_socket())?, Vec::new());
        let bytes = parameters.password.clone().or_else(|| self.read_passfile(&mut warnings)).unwrap_or_default();
        let (mode, password) = (tls.mode, String::from_utf8_lossy(&bytes).into_owned());
        let tunnel = Tunnel::new_if_needed(parameters, address, tls, Login::new(parameters, role, bytes)?);
        Ok(Credentials { mode, password, tunnel, warnings })
    }

    fn read_passfile(&self, warnings: &mut Vec<String>) -> Option<Vec<u8>> {
        let (name, port) = (self.address.name.as_str(), self.address.port.to_string());
        let hosts = [name, if self.address.is_socket() { "localhost" } else { name }];
        let wanted: [&[&str]; 4] = [&hosts, &[&port], &[&self.database], &[&self.role]];
        let named = self.parameters.get("passfile").map(PathBuf::from);
        let read =
            |path: PathBuf| passfile::find_password(&path, wanted).map_err(|warning| warnings.push(warning)).ok()?;
        named.into_iter().chain(std::env::home_dir().map(|home| home.join(".pgpass"))).find_map(read)
    }
}

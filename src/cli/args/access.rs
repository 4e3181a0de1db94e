//! The TLS and authentication options with which commands connect to a service.

use std::path::{Path, PathBuf};

use anyhow::Context;

use super::error_hints::{ConnectionOptionSet, Target, check_target_connections};
use crate::client::{Address, Client, Tls};
use crate::config::TokenConfig;
use crate::os::{input, shell_quote};

/// Options for connecting to a service that uses TLS or authentication.
#[derive(Clone, Debug, clap::Args)]
pub struct AccessArgs {
    /// Use TLS, and trust the CAs in this PEM file. Without this option, the system's CAs are trusted, and TLS is used
    /// if the address begins with `https://`, or if a token goes to another machine and the address lacks `http://`.
    #[arg(long, env = "RAZZ_CA", value_name = "FILE")]
    ca: Option<PathBuf>,

    /// The client certificate.
    #[command(flatten)]
    certificate: CertificateArgs,

    /// The caller's token.
    #[command(flatten)]
    token: TokenConfig,
}

/// Client certificate options.
#[derive(Clone, Debug, clap::Args)]
pub struct CertificateArgs {
    /// The client certificate, as a PEM file, for mutual TLS with a service that has --client-ca.
    #[arg(long, env = "RAZZ_CERTIFICATE", value_name = "FILE", requires = "certificate_key")]
    certificate: Option<PathBuf>,

    /// The private key of --certificate, as a PEM file.
    #[arg(long, env = "RAZZ_CERTIFICATE_KEY", value_name = "FILE", requires = "certificate")]
    certificate_key: Option<PathBuf>,
}

impl AccessArgs {
    /// Connects to the service at `address`.
    ///
    /// # Errors
    /// If the service cannot be reached, or a certificate, key or token file cannot be used.
    pub async fn connect(&self, address: &Address) -> anyhow::Result<Client> {
        Box::pin(Client::connect(self.with_credentials(address)?)).await.with_context(|| format!("address {address}"))
    }

    /// Formats the connection options as a user would type them, so that another command can reach the same service.
    pub fn format_connection_options(&self, address: &Address) -> String {
        let files = [
            ("ca", &self.ca),
            ("certificate", &self.certificate.certificate),
            ("certificate-key", &self.certificate.certificate_key),
            ("token-file", &self.token.token_file),
        ];
        let options =
            files.into_iter().filter_map(|(name, path)| Some(format!(" --{name} {}", shell_quote(path.as_ref()?))));
        format!("--connect {address}{}", options.collect::<String>())
    }

    /// Returns `address` with the token file attached, and with the TLS settings if the service uses TLS.
    ///
    /// # Errors
    /// If a certificate or key file cannot be used.
    pub fn with_credentials(&self, address: &Address) -> anyhow::Result<Address> {
        Ok(self.build_target(address)?.address)
    }

    /// Connects, and checks the connection options immediately. Use this for commands that continue after a failed
    /// call, because they would otherwise never report a wrong option.
    pub(in crate::cli) async fn connect_and_check_options(&self, address: &Address) -> anyhow::Result<Client> {
        let target = self.build_target(address)?;
        let client = Box::pin(Client::connect(target.address.clone())).await;
        let client = client.with_context(|| format!("address {address}"))?;
        check_target_connections(&[target]).await?;
        Ok(client)
    }

    pub(in crate::cli) fn build_target(&self, address: &Address) -> anyhow::Result<Target> {
        let address = address.clone().with_token(self.token.token_file.clone());
        let tls = if address.has_tls() || self.ca.is_some() {
            let ca = self.ca.as_deref().map(read).transpose()?;
            Some(Tls { ca, ..self.certificate.read_tls_files()? })
        } else {
            None
        };
        Target::configure_as_current(address, tls, ConnectionOptionSet::Standard)
    }
}

impl CertificateArgs {
    /// Returns TLS settings that contain the client certificate, if one was given.
    ///
    /// # Errors
    /// If a file cannot be read.
    pub fn read_tls_files(&self) -> anyhow::Result<Tls> {
        let files = self.certificate.as_deref().zip(self.certificate_key.as_deref());
        let read = |(certificate, key)| anyhow::Ok((read(certificate)?, read(key)?));
        Ok(Tls { identity: files.map(read).transpose()?, ..Tls::default() })
    }
}

fn read(path: &Path) -> anyhow::Result<Vec<u8>> {
    input::read_and_decode_file(path).with_context(|| path.display().to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn generated_command_line_quotes_file_paths() {
        let certificate = CertificateArgs { certificate: None, certificate_key: None };
        let token = TokenConfig { token_file: Some("ada's token".into()) };
        let access = AccessArgs { ca: Some("ca.pem".into()), certificate, token };
        let line = access.format_connection_options(&"https://dealer:50051".parse().expect("an address"));

        let (ca, token) =
            if cfg!(windows) { (r#""ca.pem""#, r#""ada's token""#) } else { ("'ca.pem'", r"'ada'\''s token'") };
        assert_eq!(line, format!("--connect https://dealer:50051 --ca {ca} --token-file {token}"));
    }
}

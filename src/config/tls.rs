//! TLS options for the service's listener.

use std::path::PathBuf;

/// TLS options for client connections. All files are in PEM format. They are reloaded when they change, so a renewed
/// certificate needs no restart.
#[derive(Clone, Debug, clap::Args)]
pub struct TlsConfig {
    /// Accept only TLS, with this PEM certificate chain, leaf first. A renewed file is used within seconds, without a
    /// restart.
    #[arg(long, env = "RAZZ_TLS_CERTIFICATE", value_name = "FILE")]
    pub tls_certificate: Option<PathBuf>,

    /// The private key of the certificate in --tls-certificate.
    #[arg(long, env = "RAZZ_TLS_KEY", value_name = "FILE")]
    pub tls_key: Option<PathBuf>,

    /// Require a client certificate (mutual TLS) signed by a CA in this file. The certificate identifies the caller by
    /// a URI such as `razz://platform/NAME`. A client without a certificate is rejected, unless --token-keys allows it
    /// to send a token instead.
    #[arg(long, env = "RAZZ_CLIENT_CA", value_name = "FILE")]
    pub client_ca: Option<PathBuf>,
}

impl TlsConfig {
    /// Returns an error message if a required TLS option is missing. `clap` cannot check this, because it sees options
    /// from the configuration file as defaults.
    pub fn missing(&self) -> Option<&'static str> {
        match (&self.tls_certificate, &self.tls_key, &self.client_ca) {
            (Some(_), None, _) => Some("--tls-certificate also needs --tls-key, the file with its private key"),
            (None, Some(_), _) => Some("--tls-key also needs --tls-certificate"),
            (None, None, Some(_)) => Some("--client-ca also needs --tls-certificate and --tls-key"),
            _ => None,
        }
    }
}

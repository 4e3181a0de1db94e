//! Parses the TLS parameters, and builds a rustls configuration that enforces them as libpq does.

use std::path::{Path, PathBuf};
use std::sync::Arc;

use rustls_pki_types::pem::PemObject;
use rustls_pki_types::{CertificateDer, CertificateRevocationListDer, PrivateKeyDer};
use sqlx::postgres::PgSslMode;
use tokio_rustls::rustls::crypto::CryptoProvider;
use tokio_rustls::rustls::sign::{CertifiedKey, SingleCertAndKey};
use tokio_rustls::rustls::version::{TLS12, TLS13};
use tokio_rustls::rustls::{ClientConfig, Error, InconsistentKeys, SupportedProtocolVersion};

use super::address::Address;
use crate::network::postgres_url::Parameters;
use crate::network::trust::{self, Verifier, crypto_provider};
use crate::os::input;

/// The CAs that are trusted to sign the server's certificate.
#[derive(Clone)]
enum TrustedRoots {
    /// Any issuer is accepted, because the certificate is not verified.
    Any,
    /// The public CAs. sqlx has a built-in list of them, and a tunnel uses the system's list.
    Public,
    System,
    File(PathBuf),
}

impl TrustedRoots {
    fn for_mode(mode: PgSslMode, root_file: Option<PathBuf>) -> Result<TrustedRoots, String> {
        match (mode, root_file) {
            (PgSslMode::Allow | PgSslMode::Prefer, Some(path)) if !path.exists() => Ok(TrustedRoots::Any),
            (_, Some(path)) => Ok(TrustedRoots::File(path)),
            (PgSslMode::VerifyFull, None) => Ok(TrustedRoots::Public),
            (PgSslMode::VerifyCa, None) => {
                let advice = "Set it to your CA's certificate file, or use sslmode=verify-full";
                Err(format!("sslmode=verify-ca needs sslrootcert: anybody can get a public certificate. {advice}"))
            }
            (_, None) => Ok(TrustedRoots::Any),
        }
    }
}

#[derive(Clone)]
pub(super) struct TlsSettings {
    pub mode: PgSslMode,
    roots: TrustedRoots,
    crl_file: Option<PathBuf>,
    /// The paths of the client certificate and its key.
    identity: Option<(PathBuf, PathBuf)>,
    versions: Vec<&'static SupportedProtocolVersion>,
    has_sni: bool,
    /// Whether sqlx can enforce all of these settings without a tunnel.
    pub is_supported_by_driver: bool,
}

impl TlsSettings {
    pub fn root_file(parameters: &Parameters) -> Option<PathBuf> {
        parameters.path_or_default("sslrootcert", "root.crt")
    }

    /// Parses the TLS parameters. As in libpq, a Unix socket never uses TLS.
    ///
    /// Unlike in libpq, the default mode for another machine is `verify-full`. With `prefer`, whoever intercepts the
    /// connection can decline TLS and ask for the password.
    pub fn new(parameters: &Parameters, root_file: Option<PathBuf>, server: &Address) -> Result<TlsSettings, String> {
        let uses_system_roots = parameters.has_value("sslrootcert", "system");
        let default_mode = if server.is_local() && !uses_system_roots { "prefer" } else { "verify-full" };
        let mode_name = parameters.get("sslmode").unwrap_or(default_mode);
        if uses_system_roots && mode_name != "verify-full" {
            return Err("sslrootcert=system needs sslmode=verify-full: anybody can get a public certificate".to_owned());
        }
        let mode = if server.is_socket() {
            PgSslMode::Disable
        } else {
            mode_name.parse().map_err(|_| "sslmode is not valid")?
        };

        let roots = if uses_system_roots { TrustedRoots::System } else { TrustedRoots::for_mode(mode, root_file)? };
        let crl_file =
            if matches!(roots, TrustedRoots::Any) { None } else { parameters.path_or_default("sslcrl", "root.crl") };

        let certificate = parameters.path_or_default("sslcert", "postgresql.crt");
        let key = parameters.path_or_default("sslkey", "postgresql.key");
        let has_certificate_or_key = certificate.is_some() || key.is_some();
        let is_off = matches!(mode, PgSslMode::Disable);
        let identity = match (certificate, key) {
            _ if is_off || parameters.has_value("sslcertmode", "disable") => None,
            (Some(_), None) => return Err("a client certificate needs its key in sslkey".to_owned()),
            (certificate, key) => certificate.zip(key),
        };

        let versions = allowed_versions(parameters)?;
        let has_sni = !parameters.has_value("sslsni", "0");
        let allows_both_versions = versions.len() == 2;
        let has_default_options = !has_certificate_or_key && crl_file.is_none() && allows_both_versions && has_sni;
        let is_supported_by_driver =
            is_off || (has_default_options && matches!(roots, TrustedRoots::Any | TrustedRoots::Public));
        Ok(TlsSettings { mode, roots, crl_file, identity, versions, has_sni, is_supported_by_driver })
    }

    /// Builds the rustls configuration. The files are reread for each connection, to pick up renewed certificates.
    pub fn build_config(&self) -> Result<ClientConfig, String> {
        let provider = crypto_provider();
        let roots = match &self.roots {
            TrustedRoots::Any => None,
            TrustedRoots::Public | TrustedRoots::System => Some(trust::native_ca_certificates()),
            TrustedRoots::File(path) => Some(read_pem_objects("sslrootcert", path)?),
        };
        let revoked =
            self.crl_file.as_ref().map(|path| read_pem_objects::<CertificateRevocationListDer>("sslcrl", path));
        let checks_name = matches!(self.mode, PgSslMode::VerifyFull);
        let verifier = Verifier::with_libpq_rules(roots, revoked.transpose()?.unwrap_or_default(), checks_name)?;

        let config = ClientConfig::builder_with_provider(Arc::clone(&provider)).with_protocol_versions(&self.versions);
        let config = config.map_err(|error| error.to_string())?;
        let config = config.dangerous().with_custom_certificate_verifier(Arc::new(verifier));
        let mut config = match &self.identity {
            Some((certificate, key)) => {
                config.with_client_cert_resolver(load_client_identity(&provider, certificate, key)?)
            }
            None => config.with_no_client_auth(),
        };
        config.enable_sni = self.has_sni;
        Ok(config)
    }
}

/// Returns the TLS versions that the parameters allow, newest first.
fn allowed_versions(parameters: &Parameters) -> Result<Vec<&'static SupportedProtocolVersion>, String> {
    let mut versions = Vec::new();
    if !parameters.has_value("ssl_max_protocol_version", "TLSv1.2") {
        versions.push(&TLS13);
    }
    if !parameters.has_value("ssl_min_protocol_version", "TLSv1.3") {
        versions.push(&TLS12);
    }
    if versions.is_empty() {
        return Err("ssl_min_protocol_version is above ssl_max_protocol_version".to_owned());
    }
    Ok(versions)
}

/// Loads the client certificate and its key. An X.509 version 1 certificate is allowed, because only the server has to
/// parse it.
fn load_client_identity(
    provider: &CryptoProvider,
    certificate: &Path,
    key: &Path,
) -> Result<Arc<SingleCertAndKey>, String> {
    let (chain, key): (Vec<CertificateDer<'static>>, _) =
        (read_pem_objects("sslcert", certificate)?, read_parameter_file("sslkey", key)?);

    // Decode a copy of the file as text for the PEM parser. Keep the original bytes, because a DER key is binary.
    let pem = input::decode_parts(&key).unwrap_or_default();
    let key = PrivateKeyDer::from_pem_slice(&pem).ok().or_else(|| PrivateKeyDer::try_from(key).ok());
    let key = key.and_then(|key| provider.key_provider.load_private_key(key).ok());
    let key = key.ok_or("sslkey has no usable key. If it is encrypted, decrypt it with `openssl pkey`")?;

    let certified = CertifiedKey::new(chain, key);
    if certified.keys_match() == Err(Error::InconsistentKeys(InconsistentKeys::KeyMismatch)) {
        return Err("the key in sslkey does not belong to the certificate in sslcert".to_owned());
    }
    Ok(Arc::new(certified.into()))
}

/// Reads the file that a parameter specifies. As in sqlx, the value may also be the PEM text itself.
fn read_parameter_file(parameter: &str, path: &Path) -> Result<Vec<u8>, String> {
    let text = path.to_string_lossy();
    if text.contains("-----BEGIN") {
        return Ok(text.as_bytes().to_vec());
    }
    input::read_raw_file(path).map_err(|error| format!("{parameter} {text}: {error}"))
}

fn read_pem_objects<T: PemObject>(parameter: &str, path: &Path) -> Result<Vec<T>, String> {
    let pem = input::decode_parts(&read_parameter_file(parameter, path)?).unwrap_or_default();
    let all = T::pem_slice_iter(&pem).collect::<Result<Vec<T>, _>>().unwrap_or_default();
    if all.is_empty() {
        Err(format!("the file in {parameter} is not in the PEM format, or has the wrong type of content"))
    } else {
        Ok(all)
    }
}

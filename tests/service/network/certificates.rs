//! Generates test certificates for 127.0.0.1 with openssl.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::Arc;

use razz_dealer::internal::client::{Address, Client, Tls};
use razz_dealer::internal::trust::crypto_provider;
use support::command::OutputWithTimeout;
use tokio_rustls::TlsConnector;
use tokio_rustls::rustls::pki_types::CertificateDer;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::{ClientConfig, RootCertStore};

/// A certificate authority for tests.
pub struct Authority(CertificatePair);

/// A certificate and its key, as PEM files.
#[derive(Clone)]
pub struct CertificatePair {
    pub certificate: PathBuf,
    pub key: PathBuf,
}

fn openssl(args: &[&str]) {
    let ended = Command::new("openssl").args(args).output_with_timeout().expect("openssl");
    assert!(ended.status.success(), "openssl {args:?}: {}", String::from_utf8_lossy(&ended.stderr));
}

impl CertificatePair {
    /// Runs `openssl req` with `options` to create a new key and a certificate or signing request.
    fn generate(folder: &Path, name: &str, options: &[&str]) -> CertificatePair {
        let pair = CertificatePair {
            certificate: folder.join(format!("{name}.pem")),
            key: folder.join(format!("{name}.key")),
        };
        let out = path_string(&pair.certificate);
        let key = path_string(&pair.key);
        let key_args = ["-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes", "-out", &out];
        let subject = format!("/CN={name}");
        openssl(&[&["req", "-keyout", &key, "-subj", &subject][..], &key_args, options].concat());
        pair
    }

    fn read(&self) -> (Vec<u8>, Vec<u8>) {
        let read = |path| std::fs::read(path).expect("a file");
        (read(&self.certificate), read(&self.key))
    }

    /// Overwrites the files of `other` with this pair's, starting with the certificate.
    pub fn copy_to(&self, other: &CertificatePair) {
        std::fs::copy(&self.certificate, &other.certificate).expect("copied");
        std::fs::copy(&self.key, &other.key).expect("copied");
    }

    /// Returns the `serve` options that select this certificate and key.
    pub fn serve_options(&self) -> [String; 4] {
        ["--tls-certificate".to_owned(), path_string(&self.certificate), "--tls-key".to_owned(), path_string(&self.key)]
    }
}

impl Authority {
    pub fn new(folder: &Path, name: &str) -> Authority {
        Authority(CertificatePair::generate(
            folder,
            name,
            &["-x509", "-days", "2", "-addext", "keyUsage=critical,keyCertSign"],
        ))
    }

    /// Issues a certificate that is valid for `days` days from now.
    pub fn sign(&self, name: &str, days: i32) -> CertificatePair {
        let folder = self.0.certificate.parent().expect("a folder");
        // Include both a URI and an IP address, so that the certificate works for a client or a server.
        let names = format!("subjectAltName=IP:127.0.0.1,URI:razz://platform+operator/{name}");
        let pair = CertificatePair::generate(folder, name, &["-addext", &names]);
        let path = path_string(&pair.certificate);
        let days = days.to_string();
        let signs = ["-CA", &self.certificate(), "-CAkey", &path_string(&self.0.key), "-days", &days];
        openssl(&[&["x509", "-req", "-in", &path, "-out", &path, "-copy_extensions", "copyall"][..], &signs].concat());
        pair
    }

    /// Returns the path of the CA certificate.
    pub fn certificate(&self) -> String {
        path_string(&self.0.certificate)
    }

    /// Connects to a service whose certificate this authority has signed.
    pub async fn client(
        &self,
        address: impl Into<Address>,
        identity: Option<&CertificatePair>,
    ) -> anyhow::Result<Client> {
        let tls = Tls { ca: Some(self.0.read().0), identity: identity.map(CertificatePair::read) };
        Ok(Client::connect(address.into().over(&tls)?).await?)
    }

    /// Returns a TLS connector that trusts this authority, for clients that write raw HTTP/2.
    pub fn connector(&self) -> TlsConnector {
        let mut roots = RootCertStore::empty();
        roots.add(CertificateDer::from_pem_file(&self.0.certificate).expect("a certificate")).expect("an authority");
        let config = ClientConfig::builder_with_provider(crypto_provider());
        let config = config.with_safe_default_protocol_versions().expect("versions of TLS");
        let mut config = config.with_root_certificates(roots).with_no_client_auth();
        config.alpn_protocols = vec![b"h2".to_vec()];
        Arc::new(config).into()
    }
}

fn path_string(path: &Path) -> String {
    path.display().to_string()
}

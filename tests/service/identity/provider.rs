//! A mock identity provider on 127.0.0.1 that publishes a key set over HTTPS and signs tokens with RSA.

use std::path::Path;
use std::process::Command;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Arc, Mutex};

use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::rsa::KeyPair;
use aws_lc_rs::signature::{KeyPair as _, RSA_PKCS1_SHA256};
use razz_dealer::internal::trust::crypto_provider;
use razz_dealer::pb;
use razz_dealer::pb::server_service_client::ServerServiceClient;
use serde_json::{Value, json};
use support::command::{OutputWithTimeout, ServeProcess, command};
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer, PrivatePkcs8KeyDer};
use tonic::{Request, Status};

use super::tokens::{base64, build_jwt};

/// A 2048-bit RSA key pair, as identity providers use for signing.
pub struct RsaKey(KeyPair);

impl RsaKey {
    pub fn new() -> RsaKey {
        let pem = run_openssl(Path::new("."), "genpkey -algorithm RSA -pkeyopt rsa_keygen_bits:2048");
        let key = PrivatePkcs8KeyDer::from_pem_slice(&pem).expect("a key");
        RsaKey(KeyPair::from_pkcs8(key.secret_pkcs8_der()).expect("a key"))
    }

    pub fn public_jwk(&self, id: &str) -> Value {
        // In the DER of a key with 2,048 bits, the modulus and the exponent have these places.
        let der = self.0.public_key().as_ref();
        let (n, e) = (&der[9..265], &der[267..]);
        json!({ "kty": "RSA", "use": "sig", "alg": "RS256", "kid": id, "n": base64(n), "e": base64(e) })
    }

    pub fn sign_token(&self, id: &str, claims: &Value) -> String {
        build_jwt(&json!({ "alg": "RS256", "typ": "JWT", "kid": id }), claims, |message| {
            let mut signature = vec![0; self.0.public_modulus_len()];
            self.0.sign(&RSA_PKCS1_SHA256, &SystemRandom::new(), message, &mut signature).expect("signed");
            signature
        })
    }
}

pub fn run_openssl(folder: &Path, arguments: &str) -> Vec<u8> {
    let ended =
        Command::new("openssl").args(arguments.split(' ')).current_dir(folder).output_with_timeout().expect("openssl");
    assert!(ended.status.success(), "{}", String::from_utf8_lossy(&ended.stderr));
    ended.stdout
}

/// Formats an HTTP response. `head` is the status, optionally followed by extra headers.
pub fn http_response(head: &str, body: &str) -> String {
    format!("HTTP/1.1 {head}\r\ncontent-length: {}\r\n\r\n{body}", body.len())
}

#[derive(Default)]
struct ProviderState {
    /// The queued responses. Each request consumes the first, but the last is reused. If the queue is empty, the
    /// provider hangs.
    responses: Mutex<Vec<String>>,
    requests: AtomicUsize,
}

/// A mock identity provider that runs until the test ends.
pub struct Provider {
    pub url: String,
    folder: TempDir,
    state: Arc<ProviderState>,
}

impl Provider {
    pub async fn start() -> Provider {
        let folder = tempfile::tempdir().expect("a folder");
        run_openssl(
            folder.path(),
            "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=provider \
             -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=critical,CA:FALSE \
             -out tls.crt -keyout tls.key",
        );
        Provider::start_in(folder).await
    }

    /// Starts a provider that uses `tls.crt` and `tls.key` from `folder`.
    pub async fn start_in(folder: TempDir) -> Provider {
        let certificate = CertificateDer::from_pem_file(folder.path().join("tls.crt")).expect("a certificate");
        let key = PrivateKeyDer::from_pem_file(folder.path().join("tls.key")).expect("a key");
        let tls = ServerConfig::builder_with_provider(crypto_provider());
        let tls = tls.with_safe_default_protocol_versions().expect("TLS").with_no_client_auth();
        let tls = TlsAcceptor::from(Arc::new(tls.with_single_cert(vec![certificate], key).expect("TLS")));

        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let url = format!("https://{}/.well-known/jwks.json", listener.local_addr().expect("an address"));
        let state = Arc::<ProviderState>::default();
        let shared = Arc::clone(&state);
        tokio::spawn(async move {
            while let Ok((socket, _)) = listener.accept().await {
                tokio::spawn(respond(tls.clone(), socket, Arc::clone(&shared)));
            }
        });
        Provider { url, folder, state }
    }

    pub fn respond_with(&self, responses: &[String]) {
        *self.state.responses.lock().expect("nobody panics here") = responses.to_vec();
    }

    pub fn publish(&self, keys: &[Value]) {
        self.respond_with(&[http_response("200 OK", &json!({ "keys": keys }).to_string())]);
    }

    pub fn request_count(&self) -> usize {
        self.state.requests.load(Ordering::SeqCst)
    }

    /// Builds a `serve` command that downloads its token keys from this provider.
    pub fn serve_command(&self) -> Command {
        let mut serve = command(&["serve", "--listen", "127.0.0.1:0", "--log-json", "--database", "sqlite:x.db"]);
        serve.current_dir(self.folder.path()).env("RAZZ_TOKEN_KEYS", &self.url).env("RAZZ_TOKEN_ISSUER", "tests");
        serve.env("SSL_CERT_FILE", "tls.crt").env_remove("SSL_CERT_DIR");
        serve
    }
}

async fn respond(tls: TlsAcceptor, socket: TcpStream, state: Arc<ProviderState>) -> std::io::Result<()> {
    let mut socket = BufReader::new(tls.accept(socket).await?);
    while socket.read_line(&mut String::new()).await? > "\r\n".len() {}
    let response = {
        let mut responses = state.responses.lock().expect("nobody panics here");
        if responses.len() > 1 { Some(responses.remove(0)) } else { responses.first().cloned() }
    };
    state.requests.fetch_add(1, Ordering::SeqCst);
    let Some(response) = response else { return std::future::pending().await };
    socket.write_all(response.as_bytes()).await?;
    // Close the connection without a TLS `close_notify`, as many simple servers do.
    socket.flush().await
}

/// Calls `GetServerInfo` with `token`. The response shows the identity that the dealer read from the token.
pub async fn get_server_info(serve: &ServeProcess, token: &str) -> Result<pb::GetServerInfoResponse, Status> {
    let channel = tonic::transport::Endpoint::from_shared(format!("http://{}", serve.addr())).expect("an address");
    let mut client = ServerServiceClient::new(channel.connect().await.expect("serve listens"));
    let mut request = Request::new(pb::GetServerInfoRequest {});
    request.metadata_mut().insert("authorization", format!("Bearer {token}").parse().expect("a header"));
    Ok(client.get_server_info(request).await?.into_inner())
}

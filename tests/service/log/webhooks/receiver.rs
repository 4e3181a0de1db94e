//! A webhook receiver that listens on 127.0.0.1 with TLS. The test receives each post and chooses the response.

use std::collections::BTreeMap;
use std::process::Command;
use std::sync::Arc;

use prost_reflect::{DescriptorPool, DynamicMessage};
use razz_dealer::internal::trust::crypto_provider;
use razz_dealer::pb;
use support::command::{OutputWithTimeout, ServeProcess, command, provide_deck_key};
use support::test_dealer::TestDb;
use support::wait::WithTimeout;
use tempfile::TempDir;
use tokio::io::{AsyncBufReadExt, AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::{TcpListener, TcpStream};
use tokio::sync::{mpsc, oneshot};
use tokio_rustls::TlsAcceptor;
use tokio_rustls::rustls::ServerConfig;
use tokio_rustls::rustls::pki_types::pem::PemObject;
use tokio_rustls::rustls::pki_types::{CertificateDer, PrivateKeyDer};

use super::webhook_secret;

pub const OK: &str = "204 No Content";

static PROTOS: std::sync::LazyLock<DescriptorPool> =
    std::sync::LazyLock::new(|| DescriptorPool::decode(pb::FILE_DESCRIPTOR_SET).expect("the protos"));

#[derive(Clone)]
pub struct Post {
    pub path: String,
    pub headers: BTreeMap<String, String>,
    pub body: String,
}

impl Post {
    pub fn id(&self) -> &str {
        &self.headers["webhook-id"]
    }

    pub fn entries(&self) -> Vec<pb::LogEntry> {
        let kind = PROTOS.get_message_by_name("razz.dealer.v1.WatchLogResponse").expect("a message");
        let message = DynamicMessage::deserialize(kind, &mut serde_json::Deserializer::from_str(&self.body));
        let message: pb::WatchLogResponse = message.expect("protobuf JSON").transcode_to().expect("the same type");
        assert_eq!(message.resume_token, message.entries.last().expect("an entry").resume_token);
        message.entries
    }

    pub fn indexes(&self) -> Vec<i64> {
        self.entries().iter().map(|entry| entry.index).collect()
    }
}

/// Sends the response to a post: an HTTP status, optionally followed by headers. Dropping the sender closes the
/// connection.
pub type Reply = oneshot::Sender<&'static str>;

pub struct Receiver {
    port: u16,
    folder: TempDir,
    posts: mpsc::UnboundedReceiver<(Post, Reply)>,
    received: Vec<Post>,
}

impl Receiver {
    pub async fn start() -> Receiver {
        let folder = tempfile::tempdir().expect("a folder");
        let arguments = "req -x509 -newkey ec -pkeyopt ec_paramgen_curve:prime256v1 -nodes -days 2 -subj /CN=receiver \
                         -addext subjectAltName=IP:127.0.0.1 -addext basicConstraints=critical,CA:FALSE \
                         -out tls.crt -keyout tls.key";
        Command::new("openssl").args(arguments.split(' ')).current_dir(&folder).output_with_timeout().expect("openssl");

        let certificate = CertificateDer::from_pem_file(folder.path().join("tls.crt")).expect("a certificate");
        let key = PrivateKeyDer::from_pem_file(folder.path().join("tls.key")).expect("a key");
        let tls = ServerConfig::builder_with_provider(crypto_provider());
        let tls = tls.with_safe_default_protocol_versions().expect("TLS").with_no_client_auth();
        let tls = TlsAcceptor::from(Arc::new(tls.with_single_cert(vec![certificate], key).expect("TLS")));

        let listener = TcpListener::bind("127.0.0.1:0").await.expect("a port");
        let port = listener.local_addr().expect("an address").port();
        let (sender, posts) = mpsc::unbounded_channel();
        tokio::spawn(async move {
            while let Ok((socket, _)) = listener.accept().await {
                tokio::spawn(serve_connection(tls.clone(), socket, sender.clone()));
            }
        });

        let receiver = Receiver { port, folder, posts, received: Vec::new() };
        receiver.set_secrets(&webhook_secret(1));
        receiver
    }

    pub fn set_secrets(&self, text: &str) {
        std::fs::write(self.folder.path().join("secrets"), text).expect("written");
    }

    pub fn url(&self, path: &str) -> String {
        format!("https://user:hidden%40+&=@127.0.0.1:{}{path}", self.port)
    }

    /// Starts a dealer that posts to `path` on this receiver. Its timeout and lease are longer than any wait in a test.
    pub fn start_dealer(&self, db: &TestDb, path: &str, more: &[&str]) -> ServeProcess {
        let mut serve = command(&["serve", "--listen", "127.0.0.1:0", "--metrics-listen", "127.0.0.1:0", "--log-json"]);
        serve.args(["--database", &db.dealer_url(), "--log", "debug"]).args(more);
        serve.args(["--webhook-url", &self.url(path), "--webhook-secret-file", "secrets"]);
        if let TestDb::Postgres(fleet) = db {
            serve.args(["--key-file", &fleet.key_file()]);
        }
        if let TestDb::Sqlite(folder) = db {
            provide_deck_key(&folder.path().join("x.db"));
        }
        serve.current_dir(&self.folder).env("SSL_CERT_FILE", "tls.crt").env_remove("SSL_CERT_DIR");
        serve.env("RAZZ_WEBHOOK_TIMEOUT_MS", "120000");
        ServeProcess::spawn(serve)
    }

    pub async fn next_post(&mut self) -> (Post, Reply) {
        let next = self.posts.recv().with_timeout("a post").await;
        next.inspect(|(post, _)| self.received.push(post.clone())).expect("the receiver listens")
    }

    pub async fn reply_with(&mut self, response: &'static str) -> Post {
        let (post, reply) = self.next_post().await;
        let _ = reply.send(response);
        post
    }

    pub fn is_idle(&self) -> bool {
        self.posts.is_empty()
    }

    /// Returns, for each post received so far, whether the `standardwebhooks` library accepts its signature with
    /// `secret`.
    pub fn verify_signatures(&self, secret: &str) -> Vec<bool> {
        let tests = support::root().join("tests");
        let file = self.folder.path().join("posts.json");
        let posts: Vec<_> = self.received.iter().map(|post| (&post.headers, &post.body)).collect();
        std::fs::write(&file, serde_json::to_vec(&posts).expect("JSON")).expect("written");
        let mut python = Command::new(tests.join("compat/python"));
        let ended =
            python.arg(tests.join("service/log/webhooks/verify.py")).arg(secret).arg(file).output_with_timeout();
        let ended = ended.expect("it runs");
        assert!(ended.status.success(), "{}", String::from_utf8_lossy(&ended.stderr));
        serde_json::from_slice(&ended.stdout).expect("a list")
    }
}

async fn serve_connection(
    tls: TlsAcceptor,
    socket: TcpStream,
    posts: mpsc::UnboundedSender<(Post, Reply)>,
) -> Option<()> {
    let mut socket = BufReader::new(tls.accept(socket).await.ok()?);
    loop {
        let mut head = String::new();
        while socket.read_line(&mut head).await.ok()? > "\r\n".len() {}
        let path = head.split(' ').nth(1)?.to_owned();
        let headers = head.lines().filter_map(|line| line.split_once(": "));
        let headers: BTreeMap<_, _> = headers.map(|(name, value)| (name.to_owned(), value.to_owned())).collect();
        let mut body = vec![0; headers.get("content-length").map_or(Ok(0), |length| length.parse()).ok()?];
        socket.read_exact(&mut body).await.ok()?;

        let (reply, response) = oneshot::channel();
        posts.send((Post { path, headers, body: String::from_utf8(body).ok()? }, reply)).ok()?;
        let response = format!("HTTP/1.1 {}\r\n\r\n", response.await.ok()?);
        socket.write_all(response.as_bytes()).await.ok()?;
        socket.flush().await.ok()?;
    }
}

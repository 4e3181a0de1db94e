//! Tests that the dealer applies the TLS and authentication settings in the database URL. The expected results match
//! libpq, except where a case says otherwise.

use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::Command;

use razz_dealer::lab::players::Bots;
use razz_dealer::store::Store;
use razz_dealer::store::postgres::{PostgresSettings, PostgresStore};
use support::command::{Ended, OutputInTime, Running, command};
use support::database::{Cluster, run};
use support::fleet::Fleet;
use support::pooler::script;
use support::relay::server_of;
use support::sixes::{AT_ONCE, Sixes, next, seated, sent};
use support::wait::{PATIENCE, eventually, eventually_blocking};

/// A connection string and a substring of the expected error, which is empty if the connection must succeed. The
/// connection string is the URL after `postgres://`, followed by space-separated environment variables.
type Case = (&'static str, &'static str);

const RECIPE: &str = "version 3 certificate that has its host name in subjectAltName";

/// A Postgres server with TLS. Commands run in the folder that holds its certificates.
pub struct Server {
    pub fleet: Fleet,
    pub cluster: Cluster,
}

impl Server {
    pub async fn start() -> Server {
        let cluster = Cluster::start();
        script(&["tls", &cluster.folder().display().to_string()]);
        let fleet = Fleet::over(cluster.database().await);
        let roles = "CREATE ROLE secret LOGIN PASSWORD 'a+b#c'; CREATE ROLE holder LOGIN; CREATE ROLE plain LOGIN; \
                     GRANT razz_dealer TO secret, holder, plain";
        run(cluster.url(), roles).await;
        Server { fleet, cluster }
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.cluster.folder().join("tls").join(name)
    }

    pub fn connect(&self, case: &str) -> Ended {
        let mut words = case.split(' ');
        let (url, address) = (format!("postgres://{}", words.next().expect("a URL")), server_of(self.cluster.url()));
        let mut reconcile = command(&["reconcile", "--database", &url, "--database-wait-ms", "30000"]);
        reconcile.current_dir(self.path("")).env("HOME", self.path("")).env("PGDATABASE", self.fleet.database.name());
        reconcile.env("PGPORT", address.split_once(':').expect("a port").1);
        reconcile.envs(words.map(|variable| variable.split_once('=').expect("a variable")));
        Running::spawn(reconcile).ended(PATIENCE)
    }

    pub fn check(&self, cases: &[Case]) {
        for (case, words) in cases {
            let Ended { code, err, .. } = self.connect(case);
            let expected = if words.is_empty() { 0 } else { 2 };
            assert!(code == Some(expected) && err.contains(words), "{case}: expected {words:?}, got {code:?}: {err}");
        }
    }

    /// Replaces the server's certificate, waits until the first case gives its expected result, and then checks all
    /// cases.
    fn present(&self, name: &str, cases: &[Case]) {
        script(&["present", &self.cluster.folder().display().to_string(), name]);
        let (case, words) = cases[0];
        let shows = |ended: Ended| if words.is_empty() { ended.code == Some(0) } else { ended.err.contains(words) };
        eventually_blocking(PATIENCE, &format!("the certificate {name} in {case}"), || shows(self.connect(case)));
        self.check(cases);
    }

    /// Copies files to `home/.postgresql`, where libpq looks for them by default.
    pub fn install(&self, home: &str, files: &[(&str, &str)]) {
        let folder = self.path(home).join(".postgresql");
        std::fs::create_dir_all(&folder).expect("a folder");
        for (from, to) in files {
            std::fs::copy(self.path(from), folder.join(to)).expect("a copy");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and openssl: tests/run"]
async fn only_the_given_roots_are_trusted() {
    let server = Server::start().await;
    server.install("right", &[("ca.crt", "root.crt")]);
    server.install("wrong", &[("other.crt", "root.crt")]);
    server.check(&[
        ("dealer@127.0.0.1?sslmode=require", ""),
        ("dealer@127.0.0.1?sslmode=allow", ""),
        ("dealer@127.0.0.1?sslmode=disable", "no encryption"),
        ("dealer@localhost?sslmode=require&sslrootcert=ca.crt", ""),
        ("dealer@127.0.0.1?sslmode=require&sslrootcert=other.crt", "UnknownIssuer"),
        ("dealer@127.0.0.1?sslrootcert=other.crt", "UnknownIssuer"),
        ("plain@127.0.0.1?sslrootcert=other.crt", ""),
        ("plain@127.0.0.1", ""),
        ("plain@127.0.0.1?ssl=true", "pg_hba"),
        ("dealer@localhost?sslmode=verify-ca&sslrootcert=ca.crt", ""),
        ("dealer@127.0.0.1?sslmode=verify-ca&sslrootcert=other.crt SSL_CERT_FILE=ca.crt", "UnknownIssuer"),
        ("dealer@127.0.0.1?sslmode=verify-ca", "needs sslrootcert"),
        ("dealer@127.0.0.1?sslmode=verify-full&sslrootcert=ca.crt", ""),
        ("dealer@127.0.0.1?sslmode=verify-full&sslrootcert=other.crt", "UnknownIssuer"),
        ("dealer@localhost?sslmode=verify-full&sslrootcert=ca.crt", "not valid for name"),
        ("dealer@db.test?hostaddr=127.0.0.1&sslmode=verify-full&sslrootcert=ca.crt", ""),
        ("dealer@other.test?hostaddr=127.0.0.1&sslmode=verify-full&sslrootcert=ca.crt", "not valid for name"),
        ("dealer@127.0.0.1?sslmode=verify-full", "UnknownIssuer"),
        ("dealer@127.0.0.1?sslrootcert=system SSL_CERT_FILE=ca.crt", ""),
        ("dealer@localhost?sslrootcert=system SSL_CERT_FILE=ca.crt", "not valid for name"),
        ("dealer@127.0.0.1?sslrootcert=system SSL_CERT_FILE=other.crt", "UnknownIssuer"),
        ("dealer@127.0.0.1?sslrootcert=system&sslmode=require", "needs sslmode=verify-full"),
        ("dealer@127.0.0.1 PGSSLMODE=require PGSSLROOTCERT=other.crt", "UnknownIssuer"),
        ("dealer@127.0.0.1?sslrootcert=ca.crt PGSSLMODE=require PGSSLROOTCERT=other.crt", ""),
        ("dealer@127.0.0.1 PGSSLMODE=verify_full", "PGSSLMODE must be one of"),
        ("dealer@127.0.0.1?sslmode=verify-ca HOME=right", ""),
        ("dealer@127.0.0.1?sslmode=require HOME=wrong", "UnknownIssuer"),
        ("dealer@127.0.0.1?sslmode=require&sslrootcert=ca.crt&sslcrl=empty.crl", ""),
        ("dealer@127.0.0.1?sslmode=require&sslrootcert=ca.crt&sslcrl=revoked.crl", "Revoked"),
        ("dealer@127.0.0.1?sslmode=require&ssl_max_protocol_version=TLSv1.2&sslsni=0", ""),
        ("dealer@127.0.0.1?sslmode=require&sslrootcert=server.key", "PEM"),
        // libpq would connect here without verifying the certificate.
        ("dealer@127.0.0.1?sslmode=require&sslrootcert=missing.crt", "sslrootcert missing.crt"),
    ]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres, openssl and IPv6: tests/run"]
async fn a_server_is_verified_over_ipv6() {
    let server = Server::start().await;
    server.check(&[("dealer@[::1]", ""), ("dealer@[::1]?sslmode=verify-full&sslrootcert=ca.crt", "")]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and openssl: tests/run"]
async fn a_certificate_is_taken_or_the_error_says_how_to_make_one() {
    const FULL: &str = "dealer@localhost?sslmode=verify-full&sslrootcert=ca.crt";
    let server = Server::start().await;
    server.present(
        "own",
        &[
            ("dealer@127.0.0.1?sslmode=verify-full&sslrootcert=own.crt", ""),
            ("dealer@localhost?sslmode=verify-ca&sslrootcert=own.crt", ""),
            ("dealer@localhost?sslmode=verify-full&sslrootcert=own.crt", "not valid for name"),
            ("dealer@127.0.0.1?sslmode=require&sslrootcert=ca.crt", "invalid peer certificate"),
        ],
    );
    server.present("expired", &[("dealer@127.0.0.1?sslmode=require&sslrootcert=ca.crt", "xpired")]);
    // libpq would accept the common name in place of a `subjectAltName`.
    server.present("nameless", &[("dealer@localhost?sslmode=verify-ca&sslrootcert=ca.crt", ""), (FULL, RECIPE)]);
    let text = Command::new("openssl").args(["x509", "-text", "-in"]).arg(server.path("manual.crt")).output_in_time();
    if String::from_utf8_lossy(&text.expect("openssl").stdout).contains("Version: 1") {
        // An unusable certificate must not cause a fallback to an unencrypted connection.
        server.present("manual", &[("dealer@localhost?sslmode=require", RECIPE), ("plain@localhost", RECIPE)]);
    }
    server.check(&[(FULL, RECIPE)]);
    let recipe = server.connect(FULL).err.split('`').nth(1).expect("a command").replace("HOST", "localhost");
    let made = Command::new("sh").args(["-c", &recipe]).current_dir(server.path("")).output_in_time().expect("a shell");
    assert!(made.status.success(), "{}", String::from_utf8_lossy(&made.stderr));
    server.present("server", &[(FULL, "")]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and openssl: tests/run"]
async fn the_login_is_the_one_that_the_url_demands() {
    let server = Server::start().await;
    server.install("holder", &[("holder.crt", "postgresql.crt"), ("holder.key", "postgresql.key")]);
    std::fs::write(server.path("passwords"), "# none\nother:*:*:*:wrong\n127.0.0.1:*:*:secret:a+b\\#c\n")
        .expect("a file");
    std::fs::set_permissions(server.path("passwords"), PermissionsExt::from_mode(0o600)).expect("private");
    for name in ["passwords", "ca.crt", "holder.crt", "holder.key"] {
        let text = std::fs::read_to_string(server.path(name)).expect("a file").replace('\n', "\r\n");
        let utf16: Vec<u8> = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        server.write_private(&format!("wide-{name}"), &utf16);
    }
    server.check(&[
        ("holder@127.0.0.1?sslcert=wide-holder.crt&sslkey=wide-holder.key&sslrootcert=wide-ca.crt", ""),
        ("secret@127.0.0.1?passfile=wide-passwords&sslrootcert=system SSL_CERT_FILE=wide-ca.crt", ""),
        ("holder@127.0.0.1?sslcert=holder.crt&sslkey=holder.key", ""),
        ("holder@127.0.0.1?sslmode=verify-full&sslrootcert=ca.crt HOME=holder", ""),
        ("holder@127.0.0.1?sslcertmode=disable HOME=holder", "client certificate"),
        ("holder@127.0.0.1?sslcert=holder.crt&sslkey=ca.crt", "no usable key"),
        ("holder@127.0.0.1?sslcert=server.crt&sslkey=holder.key", "does not belong"),
        ("secret:a+b#c@127.0.0.1", ""),
        ("secret@127.0.0.1?password=a+b%23c&sslrootcert=ca.crt", ""),
        ("secret@127.0.0.1?passfile=passwords", ""),
        ("secret:a+b%23c@127.0.0.1?sslmode=require&channel_binding=require", ""),
        ("secret@127.0.0.1?channel_binding=require PGPASSFILE=passwords", ""),
        ("secret:wrong@127.0.0.1?channel_binding=require", "password authentication failed"),
        ("dealer@127.0.0.1?channel_binding=require", "channel_binding=require needs"),
        ("plain@127.0.0.1?sslmode=disable PGCHANNELBINDING=require", "channel_binding=require needs"),
        ("secret:a+b%23c@127.0.0.1?require_auth=scram-sha-256", ""),
        ("secret:a+b%23c@127.0.0.1?require_auth=!scram-sha-256,!md5", "require_auth does not allow"),
        ("dealer@127.0.0.1?require_auth=scram-sha-256", "require_auth does not allow"),
    ]);

    // Check that play and notifications work over connections whose certificate the dealer has verified itself.
    let roots = server.path("ca.crt").display().to_string();
    let url = format!("{}?sslmode=verify-full&sslrootcert={roots}&keepalives_idle=30", server.fleet.database.dealer());
    let member = server.fleet.member_by(PostgresSettings::new(&url), 3).await;
    let (mut client, mut table, mut bots) = (member.client.clone(), Sixes::new(1, 20_000, AT_ONCE), Bots::new(3));
    seated(&mut client, &mut table).await;
    let mut last = sent(&mut client, &table.deal(1)).await;
    for _ in 0..30 {
        last = sent(&mut client, &next(&mut table, &mut bots, &last)).await;
    }
    drop(client);
    member.stop().await;
    let store = PostgresStore::open(PostgresSettings::new(&url)).await.expect("a store");
    eventually("a notification", async || store.moved(&[]).await.is_ok() && store.gets_announcements()).await;
    store.close().await;
    server.fleet.reconcile().await;
}

//! Tests that the dealer applies the TLS and authentication settings in the database URL. The expected results match
//! libpq, except where a case says otherwise.

use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::process::Command;

use razz_dealer::internal::lab::players::Bots;
use razz_dealer::internal::store::Store;
use razz_dealer::internal::store::postgres::{PostgresSettings, PostgresStore};
use support::command::{OutputWithTimeout, Process, RunOutput, command};
use support::database::{Cluster, run};
use support::fleet::Fleet;
use support::pooler::run_postgres_script;
use support::relay::host_and_port;
use support::six_max::{NO_DELAY, SixMaxTable, next_request, send_ok, set_up_table};
use support::wait::{TIMEOUT, eventually, eventually_blocking};

/// A connection string and a substring of the expected error, which is empty if the connection must succeed. The
/// connection string is the URL after `postgres://`, followed by space-separated environment variables.
type Case = (&'static str, &'static str);

pub const ADVICE_TO_DISABLE_TLS: &str = "add sslmode=disable to the URL, or set PGSSLMODE=disable";
const CERTIFICATE_HINT: &str = "version 3 certificate that has its host name in subjectAltName";

/// A Postgres server with TLS. Commands run in the folder that holds its certificates.
pub struct TlsPostgres {
    pub fleet: Fleet,
    pub cluster: Cluster,
}

impl TlsPostgres {
    pub async fn start() -> TlsPostgres {
        let cluster = Cluster::start();
        run_postgres_script(&["tls", &cluster.folder().display().to_string()]);
        let fleet = Fleet::with_database(cluster.create_database().await);
        let roles = "CREATE ROLE secret LOGIN PASSWORD 'a+b#c'; CREATE ROLE holder LOGIN; CREATE ROLE plain LOGIN; \
                     GRANT razz_dealer TO secret, holder, plain";
        run(cluster.url(), roles).await;
        TlsPostgres { fleet, cluster }
    }

    /// Starts a server that declines TLS.
    pub async fn start_without_tls() -> TlsPostgres {
        let cluster = Cluster::start();
        std::fs::create_dir(cluster.folder().join("tls")).expect("a folder");
        TlsPostgres { fleet: Fleet::with_database(cluster.create_database().await), cluster }
    }

    pub fn path(&self, name: &str) -> PathBuf {
        self.cluster.folder().join("tls").join(name)
    }

    pub fn connect(&self, case: &str) -> RunOutput {
        let mut words = case.split(' ');
        let url = format!("postgres://{}", words.next().expect("a URL"));
        let address = host_and_port(self.cluster.url());
        let mut reconcile = command(&["reconcile", "--database", &url, "--database-wait-ms", "30000"]);
        reconcile.current_dir(self.path("")).env("HOME", self.path("")).env("PGDATABASE", self.fleet.database.name());
        reconcile.env("PGPORT", address.split_once(':').expect("a port").1);
        reconcile.envs(words.map(|variable| variable.split_once('=').expect("a variable")));
        Process::spawn(reconcile).finish(TIMEOUT)
    }

    pub fn check_cases(&self, cases: &[Case]) {
        for (case, words) in cases {
            let RunOutput { code, err, .. } = self.connect(case);
            let expected = if words.is_empty() { 0 } else { 2 };
            assert!(code == Some(expected) && err.contains(words), "{case}: expected {words:?}, got {code:?}: {err}");

            let asks_for_tls = ["verify-", "require", "ssl=true", "=system"].iter().any(|word| case.contains(word));
            assert!(!(asks_for_tls && err.contains(ADVICE_TO_DISABLE_TLS)), "{case} asks for TLS: {err}");
        }
    }

    /// Replaces the server's certificate, waits until the first case gives its expected result, and then checks all
    /// cases.
    fn switch_certificate(&self, name: &str, cases: &[Case]) {
        run_postgres_script(&["present", &self.cluster.folder().display().to_string(), name]);
        let (case, words) = cases[0];
        let shows = |ended: RunOutput| if words.is_empty() { ended.code == Some(0) } else { ended.err.contains(words) };
        eventually_blocking(TIMEOUT, &format!("the certificate {name} in {case}"), || shows(self.connect(case)));
        self.check_cases(cases);
    }

    /// Copies files to `home/.postgresql`, where libpq looks for them by default.
    pub fn install_in_home(&self, home: &str, files: &[(&str, &str)]) {
        let folder = self.path(home).join(".postgresql");
        std::fs::create_dir_all(&folder).expect("a folder");
        for (from, to) in files {
            std::fs::copy(self.path(from), folder.join(to)).expect("a copy");
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and openssl: tests/run"]
async fn database_tls_trusts_only_configured_roots() {
    let server = TlsPostgres::start().await;
    server.install_in_home("right", &[("ca.crt", "root.crt")]);
    server.install_in_home("wrong", &[("other.crt", "root.crt")]);

    server.check_cases(&[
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
        ("dealer@127.0.0.1?sslmode=require&sslrootcert=ca.crt&ssl_min_protocol_version=TLSv1.3", ""),
        ("dealer@127.0.0.1?ssl_min_protocol_version=TLSv1.3&ssl_max_protocol_version=TLSv1.2", "is above"),
        // Without a root file, nothing is verified, so a list of revoked certificates is not read either.
        ("dealer@127.0.0.1?sslmode=require&sslcrl=missing.crl", ""),
        ("dealer@127.0.0.1?sslmode=require&sslrootcert=ca.crt&sslcrl=missing.crl", "sslcrl missing.crl"),
        // A missing root file counts as none if TLS is optional. The server accepts this role only with TLS.
        ("dealer@127.0.0.1?sslmode=prefer&sslrootcert=missing.crt", ""),
        ("dealer@127.0.0.1?sslmode=allow&sslrootcert=missing.crt", ""),
        ("dealer@127.0.0.1?sslmode=allow&sslrootcert=other.crt", "UnknownIssuer"),
        ("dealer@127.0.0.1?sslmode=verify-ca&sslrootcert=missing.crt", "sslrootcert missing.crt"),
        ("dealer@127.0.0.1?sslmode=verify-full&sslrootcert=missing.crt", "sslrootcert missing.crt"),
        // libpq would connect here without verifying the certificate.
        ("dealer@127.0.0.1?sslmode=require&sslrootcert=missing.crt", "sslrootcert missing.crt"),
    ]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres, openssl and IPv6: tests/run"]
async fn database_certificate_is_verified_over_ipv6() {
    let server = TlsPostgres::start().await;
    server.check_cases(&[("dealer@[::1]", ""), ("dealer@[::1]?sslmode=verify-full&sslrootcert=ca.crt", "")]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and openssl: tests/run"]
async fn unusable_database_certificate_is_rejected_with_a_hint() {
    const FULL: &str = "dealer@localhost?sslmode=verify-full&sslrootcert=ca.crt";
    let server = TlsPostgres::start().await;

    server.switch_certificate(
        "own",
        &[
            ("dealer@127.0.0.1?sslmode=verify-full&sslrootcert=own.crt", ""),
            ("dealer@localhost?sslmode=verify-ca&sslrootcert=own.crt", ""),
            ("dealer@localhost?sslmode=verify-full&sslrootcert=own.crt", "not valid for name"),
            ("dealer@127.0.0.1?sslmode=require&sslrootcert=ca.crt", "invalid peer certificate"),
        ],
    );

    server.switch_certificate("expired", &[("dealer@127.0.0.1?sslmode=require&sslrootcert=ca.crt", "xpired")]);

    // libpq would accept the common name in place of a `subjectAltName`.
    server.switch_certificate(
        "nameless",
        &[("dealer@localhost?sslmode=verify-ca&sslrootcert=ca.crt", ""), (FULL, CERTIFICATE_HINT)],
    );

    // Some versions of openssl make this a version 1 certificate.
    let text =
        Command::new("openssl").args(["x509", "-text", "-in"]).arg(server.path("manual.crt")).output_with_timeout();
    if String::from_utf8_lossy(&text.expect("openssl").stdout).contains("Version: 1") {
        // An unusable certificate must not cause a fallback to an unencrypted connection.
        server.switch_certificate(
            "manual",
            &[("dealer@localhost?sslmode=require", CERTIFICATE_HINT), ("plain@localhost", CERTIFICATE_HINT)],
        );
    }
    server.check_cases(&[(FULL, CERTIFICATE_HINT)]);

    // The command that the hint suggests makes a usable certificate.
    let recipe = server.connect(FULL).err.split('`').nth(1).expect("a command").replace("HOST", "localhost");
    let generated =
        Command::new("sh").args(["-c", &recipe]).current_dir(server.path("")).output_with_timeout().expect("a shell");
    assert!(generated.status.success(), "{}", String::from_utf8_lossy(&generated.stderr));
    server.switch_certificate("server", &[(FULL, "")]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and openssl: tests/run"]
async fn database_login_honours_authentication_settings_in_url() {
    let server = TlsPostgres::start().await;
    server.install_in_home("holder", &[("holder.crt", "postgresql.crt"), ("holder.key", "postgresql.key")]);
    // Write a password file, and a copy of each file in UTF-16 with Windows line endings.
    std::fs::write(server.path("passwords"), "# none\nother:*:*:*:wrong\n127.0.0.1:*:*:secret:a+b\\#c\n")
        .expect("a file");
    std::fs::set_permissions(server.path("passwords"), PermissionsExt::from_mode(0o600)).expect("private");
    for name in ["passwords", "ca.crt", "holder.crt", "holder.key"] {
        let text = std::fs::read_to_string(server.path(name)).expect("a file").replace('\n', "\r\n");
        let utf16: Vec<u8> = format!("\u{feff}{text}").encode_utf16().flat_map(u16::to_le_bytes).collect();
        server.write_private(&format!("wide-{name}"), &utf16);
    }

    server.check_cases(&[
        ("holder@127.0.0.1?sslcert=wide-holder.crt&sslkey=wide-holder.key&sslrootcert=wide-ca.crt", ""),
        ("secret@127.0.0.1?passfile=wide-passwords&sslrootcert=system SSL_CERT_FILE=wide-ca.crt", ""),
        ("holder@127.0.0.1?sslcert=holder.crt&sslkey=holder.key", ""),
        ("holder@127.0.0.1?sslmode=verify-full&sslrootcert=ca.crt HOME=holder", ""),
        ("holder@127.0.0.1?sslcertmode=disable HOME=holder", "client certificate"),
        ("holder@127.0.0.1?sslcert=holder.crt&sslkey=ca.crt", "no usable key"),
        ("holder@127.0.0.1?sslcert=server.crt&sslkey=holder.key", "does not belong"),
        ("holder@127.0.0.1?sslcert=holder.crt", "needs its key in sslkey"),
        ("plain@127.0.0.1?sslmode=disable&sslcert=holder.crt", ""),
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
        ("dealer@127.0.0.1?require_auth=none", ""),
        ("dealer@127.0.0.1?require_auth=!none", "which is none"),
        ("secret:a+b%23c@127.0.0.1?require_auth=!none,!md5", ""),
        ("secret:a+b%23c@127.0.0.1?require_auth=!md5,none", "with ! on all or none"),
    ]);

    // Check that play and notifications work over connections whose certificate the dealer has verified itself.
    let roots = server.path("ca.crt").display().to_string();
    let url =
        format!("{}?sslmode=verify-full&sslrootcert={roots}&keepalives_idle=30", server.fleet.database.dealer_url());
    let member = server.fleet.start_member_with(PostgresSettings::new(&url), 3).await;
    let mut client = member.client.clone();
    let mut table = SixMaxTable::new(1, 20_000, NO_DELAY);
    let mut bots = Bots::new(3);
    set_up_table(&mut client, &mut table).await;
    let mut last = send_ok(&mut client, &table.deal(1)).await;
    for _ in 0..30 {
        last = send_ok(&mut client, &next_request(&mut table, &mut bots, &last)).await;
    }
    drop(client);
    member.stop().await;

    let store = PostgresStore::open(PostgresSettings::new(&url)).await.expect("a store");
    eventually("a notification", async || store.moved(&[]).await.is_ok() && store.gets_announcements()).await;
    store.close().await;
    server.fleet.reconcile().await;
}

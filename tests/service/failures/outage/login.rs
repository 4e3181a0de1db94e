//! Tests that passwords, channel binding and environment variables work as in libpq. psql serves as the reference.

use std::os::unix::fs::PermissionsExt;
use std::process::Command;

use base64::Engine;
use base64::prelude::BASE64_STANDARD;
use support::command::{OutputWithTimeout, Process, ServeProcess, command};
use support::database::{Cluster, run};
use support::relay::host_and_port;
use support::requests::deposit;
use support::wait::{TIMEOUT, eventually};

use super::tls::TlsPostgres;

impl TlsPostgres {
    fn url(&self, login: &str, query: &str) -> String {
        format!("postgres://{login}@{}/{}?{query}", host_and_port(self.cluster.url()), self.fleet.database.name())
    }

    /// Logs in with both psql and the dealer, and checks that they agree. If the login fails, returns the dealer's
    /// error.
    fn try_login(&self, login: &str, query: &str) -> Result<(), String> {
        let mut psql = Command::new("psql");
        psql.args(["-Xw", "-c", "", &self.url(login, query)]).current_dir(self.path(""));
        let psql = psql.output_with_timeout().expect("psql");
        let ended = self.connect(&format!("{login}@127.0.0.1?{query}"));
        assert_eq!(ended.code == Some(0), psql.status.success(), "{login} {query}: {} {psql:?}", ended.err);
        if ended.code == Some(0) { Ok(()) } else { Err(ended.err) }
    }

    fn run_shell(&self, script: &str) {
        let ended = Command::new("sh").args(["-ec", script]).current_dir(self.path("")).output_with_timeout();
        assert!(ended.as_ref().is_ok_and(|ended| ended.status.success()), "{script}: {ended:?}");
    }

    fn restart(&self) {
        self.cluster.crash();
        self.cluster.restart();
    }

    pub(super) fn write_private(&self, name: &str, text: &[u8]) {
        std::fs::write(self.path(name), text).expect("a file");
        std::fs::set_permissions(self.path(name), PermissionsExt::from_mode(0o600)).expect("private");
    }
}

fn percent_encode(text: &str) -> String {
    text.bytes().map(|byte| format!("%{byte:02X}")).collect::<Vec<_>>().concat()
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and openssl: tests/run"]
async fn unusual_database_passwords_are_accepted() {
    let server = TlsPostgres::start().await;
    let methods = "host all admin all trust\nhost all plain all password\nhost all all all md5\n";
    std::fs::write(server.cluster.folder().join("data/pg_hba.conf"), methods).expect("written");
    server.restart();

    // SASLprep (RFC 4013) forbids some passwords and normalises others, and Postgres departs from it for a few.
    let forbidden = ["ace\u{1F0A1}", "tab\there", "\u{5D0}a", &"\u{1F0A1}".repeat(16)];
    let normalized = ["\u{FB01}ve\u{A0}e\u{301}\u{AD}"];
    let unlike_the_rfc = ["\u{AD}", "a\u{340}", "\u{5D0}\u{2122}\u{5D0}", &"\u{1F130}".repeat(17)];
    for password in [&forbidden[..], &normalized, &unlike_the_rfc].concat() {
        run(server.cluster.url(), &format!("ALTER ROLE secret PASSWORD '{password}'")).await;
        for query in ["sslmode=disable", "sslmode=require", "channel_binding=require"] {
            assert_eq!(server.try_login(&format!("secret:{}", percent_encode(password)), query), Ok(()));
        }
    }

    let error_for =
        |password| server.try_login(&format!("secret:{}", percent_encode(password)), "").expect_err("a wrong password");
    assert_eq!(error_for("\u{1F0A1}"), error_for("other"), "an error says nothing about the password");

    // Unusual role names work too, as do cleartext and MD5 passwords, one of which is in Latin-1.
    let roles = "CREATE ROLE \"a,b\" LOGIN PASSWORD 'x'; CREATE ROLE \"\u{5D0}\" LOGIN PASSWORD 'x'; \
                 GRANT razz_dealer TO \"a,b\", \"\u{5D0}\"; ALTER ROLE plain PASSWORD 'x\ty'; DO $$ BEGIN \
                 EXECUTE format('ALTER ROLE holder PASSWORD %L', 'md5' || md5('\\344holder'::bytea)); END $$";
    run(server.cluster.url(), roles).await;
    server.write_private("latin1", b"# \xE4\r\n*:*:*:holder:\xE4\r\n");
    for login in ["a%2Cb:x", "%D7%90:x", "plain:x%09y", "holder:%E4", "holder"] {
        assert_eq!(server.try_login(login, "passfile=latin1"), Ok(()));
    }

    // Those two methods have no channel binding.
    for login in ["plain:x%09y", "holder:%E4"] {
        assert!(server.try_login(login, "channel_binding=require").is_err_and(|error| error.contains("scram-sha-256")));
    }

    // `require_auth` tells the two methods apart.
    for (login, method, other) in [("plain:x%09y", "password", "md5"), ("holder:%E4", "md5", "password")] {
        let case = |allowed| format!("{login}@127.0.0.1?require_auth={allowed}");
        let [allowed, refused] = [method, other].map(|allowed| server.connect(&case(allowed)));
        assert_eq!(allowed.code, Some(0), "{}", allowed.err);
        assert!(refused.code == Some(2) && refused.err.contains(&format!("which is {method}")), "{}", refused.err);
    }
}

/// The stored verifier matches no password. The server says so only after the dealer has answered its challenge, which
/// takes one costly computation, whereas a successful command would repeat it for each of its connections.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and openssl: tests/run"]
async fn only_channel_binding_limits_the_scram_iterations() {
    let server = TlsPostgres::start().await;
    // Before version 16, Postgres has no setting for the iterations. This is its stored form, from RFC 5803.
    let zeros = BASE64_STANDARD.encode([0; 32]);
    let verifier = format!("SCRAM-SHA-256$100001:{zeros}${zeros}:{zeros}");
    run(server.cluster.url(), &format!("ALTER ROLE secret PASSWORD '{verifier}'")).await;

    // Both settings make the dealer take part in the login, rather than leave it to sqlx.
    server.check_cases(&[
        ("secret:x@127.0.0.1?sslmode=verify-full&sslrootcert=ca.crt", "password authentication failed"),
        ("secret:x@127.0.0.1?channel_binding=require", "scram_iterations of at most 100000"),
    ]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and openssl: tests/run"]
async fn channel_binding_supports_rsa_and_ecdsa_certificates() {
    const PSS: &str = "rsa -sigopt rsa_padding_mode:pss -sigopt rsa_pss_saltlen:digest";
    let server = TlsPostgres::start().await;
    server.run_shell(
        "for k in rsa ed25519; do openssl req -x509 -newkey $k -nodes -subj /CN=$k -keyout $k -out $k.crt; done",
    );

    // Each case has the CA's key, the options with which it signs, and more parameters for the URL.
    for (key, options, query) in [
        (PSS, "-sha256", "&sslmode=verify-full&sslrootcert=rsa.crt"),
        (PSS, "-sha384", "&sslmode=verify-full&sslrootcert=rsa.crt"),
        (PSS, "-sha512 -sigopt rsa_mgf1_md:sha256", ""),
        ("rsa", "-sha224", ""),
        ("rsa", "-sha512", ""),
        ("ed25519", "", ""),
    ] {
        let name = key.split(' ').next().expect("a name");
        let sign = "openssl x509 -req -in server.csr -extfile names -out ../data/server.crt";
        server.run_shell(&format!("{sign} -CA {name}.crt -CAkey {key} {options}"));
        server.restart();

        match server.try_login("secret:a+b%23c", &format!("channel_binding=require{query}")) {
            Ok(()) => assert_ne!(key, "ed25519"),
            Err(error) => assert!(key == "ed25519" && error.contains("signed with RSA or ECDSA"), "{options}: {error}"),
        }
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and openssl: tests/run"]
async fn credentials_are_reloaded_for_each_connection() {
    let server = TlsPostgres::start().await;
    server.write_private(".pgpass", b"*:*:*:secret:a+b#c\n");
    run(server.cluster.url(), "GRANT razz_cashier TO secret").await;
    let dealers = ["sslmode=require", "sslmode=require&channel_binding=require"].map(|query| {
        let mut serve = command(&["serve", "--listen", "127.0.0.1:0", "--log-json", "--key-file"]);
        serve.args([&server.fleet.key_file(), "--database", &server.url("secret", query)]).env("HOME", server.path(""));
        ServeProcess::spawn(serve)
    });
    let all_reconnect = async |what| {
        server.restart();
        for dealer in &dealers {
            eventually(what, async || dealer.client().await.wallets.deposit(deposit(1, 5)).await.is_ok()).await;
        }
    };

    run(server.cluster.url(), "ALTER ROLE secret PASSWORD 'new\tone'").await;
    server.write_private(".pgpass", b"*:*:*:secret:new\tone\n");
    all_reconnect("a login with the new password").await;

    let rules = "host all admin all trust\nhostssl all all all scram-sha-256 clientcert=verify-ca\n";
    std::fs::write(server.cluster.folder().join("data/pg_hba.conf"), rules).expect("written");
    server.install_in_home("", &[("holder.key", "postgresql.key"), ("holder.crt", "postgresql.crt")]);
    all_reconnect("a login with a certificate that came after the start").await;

    // A password file that others can read is reported.
    server.run_shell("chmod 644 .pgpass");
    server.restart();
    dealers[0].wait_for_log("only its owner may have access");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn no_libpq_variable_is_silently_ignored() {
    let primary = Cluster::start();
    let database = primary.create_database().await;
    // Rebind `database` so that it is dropped first, because dropping it is a commit that needs the standby.
    let (standby, database) = (primary.start_standby(), database);
    let [primary_port, standby_port] =
        [&primary, &standby].map(|one| host_and_port(one.url()).replace("127.0.0.1:", ""));
    let reconcile = |query: &str, variables: &[(&str, &str)]| {
        let url = format!("postgres://dealer@/{}?{query}", database.name());
        let mut reconcile = command(&["reconcile", "--database", &url, "--database-wait-ms", "30000"]);
        reconcile.env("PGHOST", "127.0.0.1").env("PGPORT", &primary_port).envs(variables.iter().copied());
        Process::spawn(reconcile).finish(TIMEOUT)
    };

    // PGTARGETSESSIONATTRS refuses the standby, unless the URL overrides it.
    for (query, target, is_refused) in [
        ("", "read-write", true),
        ("", "primary", true),
        ("", "any", false),
        ("target_session_attrs=any", "primary", false),
    ] {
        let ended = reconcile(query, &[("PGPORT", &standby_port), ("PGTARGETSESSIONATTRS", target)]);
        assert_eq!(ended.err.contains("no server is the primary"), is_refused, "{query} {target}: {}", ended.err);
    }

    // PGHOST and PGPORT may list several servers.
    let ports = format!("{standby_port},{primary_port}");
    let ended = reconcile("", &[("PGHOST", "127.0.0.1,127.0.0.1"), ("PGPORT", &ports), ("PGTZ", "UTC")]);
    assert!(ended.code == Some(0) && !ended.err.contains("ignored"), "{}", ended.err);

    // A variable that cannot be honoured is named in a warning.
    let ignored = "PGTARGETSESSIONATTRS PGLOADBALANCEHOSTS PGSERVICE PGSERVICEFILE PGSYSCONFDIR PGREQUIRESSL PGTZ \
                   PGSSLNEGOTIATION PGSSLCOMPRESSION PGMINPROTOCOLVERSION PGMAXPROTOCOLVERSION PGKRBSRVNAME PGGSSLIB \
                   PGGSSDELEGATION PGCLIENTENCODING PGDATESTYLE PGGEQO PGLOCALEDIR";
    let ended = reconcile("", &ignored.split(' ').map(|name| (name, "1")).collect::<Vec<_>>());
    for name in ignored.split(' ') {
        assert!(ended.code == Some(0) && ended.err.contains(&format!("{name} is ignored")), "{name}: {}", ended.err);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn hostaddr_overrides_pghostaddr_which_overrides_the_host() {
    // The server listens only on 127.0.0.1.
    let server = TlsPostgres::start_without_tls().await;

    server.check_cases(&[
        ("dealer@127.0.0.2?sslmode=disable PGHOSTADDR=127.0.0.1", ""),
        ("dealer@127.0.0.2?sslmode=disable&hostaddr=127.0.0.1", ""),
        ("dealer@127.0.0.2?sslmode=disable&hostaddr=127.0.0.1 PGHOSTADDR=127.0.0.2", ""),
        ("dealer@?hostaddr=127.0.0.1 PGHOSTADDR=127.0.0.2", ""),
    ]);
}

#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn omitted_role_is_pguser_and_then_the_system_user() {
    let cluster = Cluster::start();
    std::fs::write(cluster.folder().join("data/pg_hba.conf"), "host all all all reject\n").expect("written");
    run(cluster.url(), "SELECT pg_reload_conf()").await;
    let system_user = Command::new("id").arg("-un").output_with_timeout().expect("id").stdout;
    let system_user = str::from_utf8(&system_user).expect("a name").trim();

    for (login, pguser, expected) in
        [("ann@", Some("bob"), "ann"), ("", Some("bob"), "bob"), ("", Some(""), system_user), ("", None, system_user)]
    {
        let url = format!("postgres://{login}{}/postgres", host_and_port(cluster.url()));
        let mut migrate = command(&["migrate", "--database", &url]);
        migrate.env("USER", "cy").env_remove("PGUSER").envs(pguser.map(|role| ("PGUSER", role)));

        // The server names the role that it rejects.
        let ended = Process::spawn(migrate).finish(TIMEOUT);
        assert!(ended.err.contains(&format!("\"{expected}\"")), "{login} {pguser:?}: {}", ended.err);
    }
}

//! Tests the database URLs that psql accepts. Each must either work or produce a message that names the unsupported
//! part.

use std::net::TcpListener;
use std::path::Path;

use razz_dealer::internal::config::{DatabaseUrl, without_password};
use support::command::{Process, RunOutput, ServeProcess, command, run};
use support::database::{Cluster, run as run_sql};
use support::fleet::Fleet;
use support::relay::host_and_port;
use support::wait::TIMEOUT;

/// Each case holds a URL and the expected URL of each server, all without the `postgres://` prefix.
#[test]
fn multi_host_url_is_split_into_servers() {
    let cases: [(&str, &[&str]); 12] = [
        ("me@[::1]:1,[fe80::1%25lo],db:3/razz", &["me@[::1]:1/razz", "me@[fe80::1%25lo]/razz", "me@db:3/razz"]),
        ("me@/razz?host=/run/a%20b", &["me@%2Frun%2Fa%20b/razz"]),
        ("me:a&b@:1/razz", &["/razz?user=me&password=a%26b&port=1"]),
        ("", &[""]),
        ("me@ignored/razz?host=a,::1&port=1", &["me@a:1/razz", "me@[::1]:1/razz"]),
        ("/razz?host=a%2Cb&port=1,2&sslmode=require&", &["a:1/razz?sslmode=require", "b:2/razz?sslmode=require"]),
        ("a,b/razz?hostaddr=127.0.0.1,::1", &["a/razz?hostaddr=127.0.0.1", "b/razz?hostaddr=%3A%3A1"]),
        ("/razz?hostaddr=127.0.0.1,127.0.0.2", &["/razz?hostaddr=127.0.0.1", "/razz?hostaddr=127.0.0.2"]),
        ("db/razz?user=me@example.com&target_session_attrs=any", &["db/razz?user=me%40example.com"]),
        ("me:a?b#c@db/razz", &["me:a%3Fb%23c@db/razz"]),
        ("/razz?host=a,b,c&port=1,2", &[]),
        ("db:65536/razz", &[]),
    ];

    for (given, expected) in cases {
        let servers = match DatabaseUrl::parse(&format!("postgres://{given}")) {
            Ok(DatabaseUrl::Postgres(url)) => {
                assert_eq!(url.needs_primary, expected.len() > 1, "{given}");
                url.servers
            }
            _ => Vec::new(),
        };
        assert_eq!(servers, expected.iter().map(|url| format!("postgres://{url}")).collect::<Vec<_>>(), "{given}");
    }
}

#[test]
fn url_secrets_are_never_printed() {
    for given in [
        "me:geheim@/razz?host=/nowhere",
        "me:geheim@:1/razz?hostaddr=127.0.0.1",
        "me:x#geheim@127.0.0.1:1,127.0.0.1:2/razz",
        "me:1/x?geheim=1@127.0.0.1:1/razz",
        "127.0.0.1:1/razz?password=1&geheim=2",
        "127.0.0.1:1/razz?password=x@geheim",
        "127.0.0.1:1?password=x@geheim",
        "127.0.0.1:1/razz?sslpassword=geheim&oauth_client_secret=geheim",
        "127.0.0.1:1/razz?scram_client_key=geheim",
    ] {
        let url = format!("postgres://{given}");
        let outputs = [run(&["reconcile", "--database", &url]).err, without_password(&url)];
        assert!(outputs.iter().all(|text| !text.is_empty() && !text.contains("geheim")), "{given}: {outputs:?}");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn no_database_url_parameter_is_silently_ignored() {
    let cluster = Cluster::start();
    let fleet = Fleet::with_database(cluster.create_database().await);
    let url = fleet.database.dealer_url();
    let name = fleet.database.name();
    let address = host_and_port(cluster.url());
    let port = address.split_once(':').expect("a port").1;
    let socket = cluster.folder().join("socket");
    let socket = socket.display();
    let silent = TcpListener::bind("127.0.0.1:0").expect("a port");
    let with = |query: &str| format!("{url}?{query}");

    let harmless = "connect_timeout=10&channel_binding=prefer&gssencmode=disable&client_encoding=UTF8&sslcompression=0\
                    &load_balance_hosts=random&krbsrvname=postgres&replication=false&target_session_attrs=any";
    // Each case has a URL, the exit code, and a part of the warning or error. An empty part means no warning.
    let cases = [
        (with(harmless), 0, ""),
        (with("keepalives=1&keepalives_idle=30&keepalives_interval=5&keepalives_count=3&tcp_user_timeout=9000"), 0, ""),
        (with("options=-c%20work_mem%3D8MB+-c+geqo=off"), 0, ""),
        (format!("postgres://dealer@/{name}?host={socket}&port={port}&sslmode=require"), 0, ""),
        (format!("postgres://dealer@:{port}/{name}?host={socket}&require_auth=none"), 0, ""),
        (format!("postgresql:///?host=127.0.0.1,{socket}&port=1,{port}&user=dealer&dbname={name}"), 0, ""),
        (with("sslnegotiation=direct"), 0, "warning: the parameter sslnegotiation is ignored"),
        (with("options=-c%20no_such_setting%3D1"), 2, "no_such_setting"),
        (with("gssencmode=require"), 2, "gssencmode cannot be honoured"),
        (with("service=razz"), 2, "service cannot be honoured"),
        (with("requirepeer=postgres"), 2, "requirepeer cannot be honoured"),
        (with("target_session_attrs=standby"), 2, "target_session_attrs"),
        (with("keepalives_idle=soon"), 2, "keepalives_idle must be a number"),
        (with("sslmode="), 2, "sslmode must be one of"),
        (with("sslmode=require"), 2, "does not support TLS"),
        (with("sslmod=require"), 2, "unknown parameter, sslmod"),
    ];

    for (url, code, words) in cases {
        let ended = run(&["reconcile", "--database", &url, "--database-wait-ms", "30000"]);

        assert!(ended.code == Some(code) && ended.err.contains(words), "{url}: {:?} {}", ended.code, ended.err);
        if code == 0 {
            assert_eq!(ended.err.contains("warning"), !words.is_empty(), "{url}: {}", ended.err);
        }
    }

    // Without `connect_timeout`, `migrate` would wait forever for this unresponsive server.
    let silent = format!("postgres://owner@{}/razz?connect_timeout=2", silent.local_addr().expect("an address"));
    let ended = run(&["migrate", "--database", &silent]);
    assert!(ended.code == Some(3) && ended.err.contains("connect_timeout"), "{}", ended.err);

    // `serve` also passes a parameter on, or logs that it is ignored.
    let serve = fleet.serve_with(&with("application_name=table%20one&sslkeylogfile=keys"), &[]);
    let named = "DO $$ BEGIN ASSERT EXISTS (SELECT FROM pg_stat_activity WHERE application_name = 'table one'); END $$";
    run_sql(cluster.url(), named).await;
    serve.wait_for_log("sslkeylogfile is ignored");
    assert_eq!(serve.terminate(), Some(0));
}

/// Starts and stops a service in `folder`, and returns its log output.
fn start_and_stop_in(folder: &Path, database: &str) -> String {
    let mut serve = command(&["serve", "--listen", "127.0.0.1:0", "--log-json", "--database", database]);
    serve.current_dir(folder);
    let serve = ServeProcess::spawn(serve);
    let log = serve.log();
    assert_eq!(serve.terminate(), Some(0));
    log
}

#[test]
fn new_sqlite_file_name_omits_the_query_string() {
    let folder = tempfile::tempdir().expect("a folder");
    let has = |name: &str| folder.path().join(name).exists();

    assert!(!start_and_stop_in(folder.path(), "sqlite://new.db?mode=rwc").contains("literally"));
    assert!(has("new.db") && has("new.db.key") && !has("new.db?mode=rwc"));

    // An existing file whose name includes the query string is still used, with a warning.
    start_and_stop_in(folder.path(), "other.db");
    for name in ["", ".key"] {
        let [from, to] = [format!("other.db{name}"), format!("old.db?mode=rwc{name}")];
        std::fs::rename(folder.path().join(from), folder.path().join(to)).expect("renamed");
    }
    assert!(start_and_stop_in(folder.path(), "sqlite://old.db?mode=rwc").contains("literally named"));
    assert!(!has("old.db") && !has("old.db.key"));

    // Each case has a URL, the exit code, and a part of the warning or error.
    for (url, expected, words) in [
        ("sqlite://old.db?mode=rwc", 0, "literally named"),
        ("sqlite:new.db?mode=rw&cache=shared", 0, ""),
        ("sqlite:none.db?mode=rw", 2, "needs a file that exists"),
        ("sqlite:new.db?mode=memory", 2, "mode must be"),
        ("sqlite:new.db?vfs=unix-none", 2, "vfs cannot be honoured"),
    ] {
        let mut reconcile = command(&["reconcile", "--database", url]);
        reconcile.current_dir(&folder);
        let RunOutput { code, err, .. } = Process::spawn(reconcile).finish(TIMEOUT);
        assert!(code == Some(expected) && err.contains(words), "{url}: {code:?} {err}");
    }
}

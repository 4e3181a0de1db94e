//! Tests database credentials in `PGUSER` and `PGPASSWORD`. The Helm chart and `compose.yaml` use these variables
//! because their values need no URL encoding.

use std::net::TcpListener;

use support::command::{Process, command};
use support::database::{Cluster, run};
use support::wait::TIMEOUT;

const PASSWORD: &str = "p@ss/w:rd?#%41 ,&=$(x)+";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn database_password_may_contain_special_characters() {
    let cluster = Cluster::start();
    let database = cluster.create_database().await;
    run(cluster.url(), &format!("ALTER ROLE dealer PASSWORD '{PASSWORD}'; ALTER ROLE owner PASSWORD '{PASSWORD}'"))
        .await;
    let rules = "host all admin all trust\nhost all all all scram-sha-256\n";
    std::fs::write(cluster.folder().join("data/pg_hba.conf"), rules).expect("written");
    cluster.crash();
    cluster.restart();
    let host = cluster.url().split(['@', '/']).nth(3).expect("a host");
    let closed_port = TcpListener::bind("127.0.0.1:0").and_then(|free| free.local_addr()).expect("a free port");

    for (name, role, hosts, password) in [
        ("migrate", "owner", host.to_owned(), PASSWORD),
        ("reconcile", "dealer", host.to_owned(), PASSWORD),
        ("reconcile", "dealer", format!("{closed_port},{host}"), PASSWORD),
        ("reconcile", "dealer", host.to_owned(), "wrong"),
    ] {
        let mut command = command(&[name, "--database", &format!("postgres://{hosts}/{}", database.name())]);
        command.env("PGUSER", role).env("PGPASSWORD", password);
        let ended = Process::spawn(command).finish(TIMEOUT);
        assert_eq!(ended.code == Some(0), password == PASSWORD, "{name} at {hosts}: {}", ended.err);
    }
}

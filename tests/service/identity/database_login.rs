//! Tests database credentials in `PGUSER` and `PGPASSWORD`. The Helm chart and `compose.yaml` use these variables
//! because their values need no URL encoding.

use std::net::TcpListener;

use support::command::{Running, command};
use support::database::{Cluster, run};
use support::wait::PATIENCE;

const PASSWORD: &str = "p@ss/w:rd?#%41 ,&=$(x)+";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn the_password_of_the_database_can_have_any_character() {
    let cluster = Cluster::start();
    let database = cluster.database().await;
    run(cluster.url(), &format!("ALTER ROLE dealer PASSWORD '{PASSWORD}'; ALTER ROLE owner PASSWORD '{PASSWORD}'"))
        .await;
    let rules = "host all admin all trust\nhost all all all scram-sha-256\n";
    std::fs::write(cluster.folder().join("data/pg_hba.conf"), rules).expect("written");
    cluster.crash();
    cluster.start_again();
    let host = cluster.url().split(['@', '/']).nth(3).expect("a host");
    let down = TcpListener::bind("127.0.0.1:0").and_then(|free| free.local_addr()).expect("a free port");
    for (name, role, hosts, password) in [
        ("migrate", "owner", host.to_owned(), PASSWORD),
        ("reconcile", "dealer", host.to_owned(), PASSWORD),
        ("reconcile", "dealer", format!("{down},{host}"), PASSWORD),
        ("reconcile", "dealer", host.to_owned(), "wrong"),
    ] {
        let mut command = command(&[name, "--database", &format!("postgres://{hosts}/{}", database.name())]);
        command.env("PGUSER", role).env("PGPASSWORD", password);
        let ended = Running::spawn(command).ended(PATIENCE);
        assert_eq!(ended.code == Some(0), password == PASSWORD, "{name} at {hosts}: {}", ended.err);
    }
}

//! Tests `migrate` on a Postgres server where the owner is not an administrator.

use support::command;
use support::database::{Cluster, run, url};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn suggested_grants_let_the_schema_owner_migrate() {
    let cluster = Cluster::start();
    for sql in ["CREATE ROLE plain LOGIN", "CREATE DATABASE razz"] {
        run(cluster.url(), sql).await;
    }
    let [admin, owner] = [None, Some("plain")].map(|role| url(cluster.url(), role, "razz"));
    // A schema named after the role comes first in the default search path.
    run(&admin, "CREATE SCHEMA plain AUTHORIZATION plain").await;

    // `migrate` fails twice, and each error suggests an SQL statement in backticks.
    for _ in 0..2 {
        let refused = command::run(&["migrate", "--database", &owner]);
        assert_eq!(refused.code, Some(2), "{}", refused.err);
        let advice = refused.err.split('`').nth(1).unwrap_or_else(|| panic!("no advice: {}", refused.err));
        run(&admin, advice).await;
    }

    for verb in ["migrate", "migrate", "reconcile"] {
        let done = command::run(&[verb, "--database", &owner]);
        assert!(done.code == Some(0) && !done.out.contains("--finish"), "{verb}: {}{}", done.out, done.err);
    }
}

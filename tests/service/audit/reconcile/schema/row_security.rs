//! Row security never hides a record from a dealer. Its start or its read fails instead, and names both remedies.

use support::command::{RunOutput, run};
use support::database::{self, Database, url};
use support::errors::{DATABASE_UNAVAILABLE, assert_error};
use support::fleet::Fleet;
use support::pooler::Pooler;
use support::requests::{deposit, withdraw};

use super::keys::assert_retried_payment_is_booked_once;
use super::{assert_passes, create_played_database, reconcile, schema_findings};
use crate::staff::suspend;

const ON_STAFF_RECORDS: &str = "ALTER TABLE staff_records ENABLE ROW LEVEL SECURITY";
const ON_ALL_TABLES: &str = "DO $$ DECLARE name text; BEGIN \
    FOR name IN SELECT tablename FROM pg_tables WHERE schemaname = 'public' LOOP \
        EXECUTE format('ALTER TABLE %I ENABLE ROW LEVEL SECURITY', name); \
    END LOOP; END $$";

pub(super) fn try_to_serve(fleet: &Fleet, url: &str, more: &[&str]) -> RunOutput {
    run(&[&["serve", "--listen", "127.0.0.1:0", "--database", url, "--key-file", &fleet.key_file()], more].concat())
}

/// Creates a dealer's login with `BYPASSRLS`, and returns its URL.
pub(super) async fn create_exempt_login(database: &Database) -> String {
    let server = Database::server_url();
    let login = server.split(['/', '@']).nth(2).expect("a login");
    let password = login.split_once(':').map_or("", |(_, password)| password);
    let create = format!(
        "DO $$ BEGIN CREATE ROLE exempt LOGIN BYPASSRLS PASSWORD '{password}' IN ROLE razz_dealer, razz_cashier; \
         EXCEPTION WHEN duplicate_object OR unique_violation THEN NULL; END $$"
    );
    database::run(&server, &create).await;
    url(&server, Some("exempt"), database.name())
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn row_security_stops_the_start_until_either_remedy_is_applied() {
    for change in [ON_STAFF_RECORDS, ON_ALL_TABLES] {
        let fleet = Fleet::with_database(create_played_database().await);
        let (owner, dealer) = (fleet.database.owner_url(), fleet.database.dealer_url());
        database::run(&owner, change).await;

        let refusal = try_to_serve(&fleet, &dealer, &[]);

        assert_eq!(refusal.code, Some(2), "{}", refusal.err);
        assert!(refusal.err.contains("`ALTER ROLE dealer BYPASSRLS`"), "{}", refusal.err);

        let exempt = fleet.serve_with(&create_exempt_login(&fleet.database).await, &[]);
        assert_retried_payment_is_booked_once(&exempt, 1).await;
        exempt.kill();

        database::run(&owner, &refusal.err.lines().filter(|line| line.ends_with(';')).collect::<String>()).await;
        assert_retried_payment_is_booked_once(&fleet.serve(), 2).await;
        assert_passes(&reconcile(&dealer, &[]), change);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and pgbouncer: tests/run"]
async fn row_security_does_not_lift_a_suspension_for_a_running_dealer() {
    let pooler = Pooler::start();
    for is_pooled in [false, true] {
        let fleet = Fleet::create().await;
        let dealer = fleet.database.dealer_url();
        let serve = if is_pooled {
            fleet.serve_with(&pooler.proxied_url(&dealer), &["--database-pooler"])
        } else {
            fleet.serve()
        };
        let mut client = serve.client().await;
        client.wallets.deposit(deposit(1, 100)).await.expect("deposited");
        let freeze = razz_dealer::pb::SuspendPlayerRequest { block_withdrawals: true, ..suspend(1) };
        client.staff.suspend_player(freeze).await.expect("suspended");

        database::run(&fleet.database.owner_url(), ON_STAFF_RECORDS).await;
        let refusal = client.wallets.withdraw(withdraw(1, 100)).await.expect_err("the chips are frozen");

        assert_error(&refusal, DATABASE_UNAVAILABLE);
        serve.wait_for_log("BYPASSRLS");
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn audit_reports_row_security_and_what_it_could_hide() {
    // A newer schema would excuse the column, but the audit cannot read the version.
    let on_version = "ALTER TABLE _sqlx_migrations ENABLE ROW LEVEL SECURITY; ALTER TABLE hands ADD id uuid";
    for (change, expected) in [
        (ON_STAFF_RECORDS, "the table staff_records has row security"),
        (ON_ALL_TABLES, "the table staff_records has row security"),
        (on_version, "the column \"id\" of hands comes from no migration"),
    ] {
        let database = create_played_database().await;
        database::run(&database.owner_url(), change).await;

        let output = reconcile(&database.dealer_url(), &[]);

        assert_eq!(output.code, Some(1), "{change}: {}", output.err);
        assert!(schema_findings(&output).iter().any(|text| text.starts_with(expected)), "{change}: {}", output.out);
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn other_commands_name_row_security_as_the_cause() {
    let database = create_played_database().await;
    let (owner, dealer) = (database.owner_url(), database.dealer_url());
    database::run(&owner, &format!("{ON_ALL_TABLES}; ALTER TABLE _sqlx_migrations FORCE ROW LEVEL SECURITY")).await;

    let outputs = [
        run(&["export", "--database", &dealer, "--format", "json", "--out", "-"]),
        run(&["keys", "list", "--database", &dealer]),
        run(&["migrate", "--database", &owner]),
    ];

    for RunOutput { code, err, .. } in outputs {
        assert!(code == Some(2) && err.contains("DISABLE ROW LEVEL SECURITY") && err.contains("BYPASSRLS"), "{err}");
    }
}

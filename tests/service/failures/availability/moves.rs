//! Runs the commands in docs/operate/postgres.md that move a database to another server. `RAZZ_TEST_NEWER_POSTGRES` is
//! the folder with the target's Postgres binaries.

use razz_dealer::internal::client::Client;
use razz_dealer::pb;
use sqlx::{Connection, PgConnection};
use support::command::{self, OutputWithTimeout, command_for};
use support::database::{Cluster, run, url};
use support::fleet::{Fleet, assert_never_held};
use support::pooler::run_postgres_script;
use support::requests::{TABLE, create, deal, deposit, get_table, settings, take_seat, void};
use support::wait::eventually;

use super::ReplicatedPair;

/// The number of hands that [`begin_play`] deals. The last one stays open.
const HANDS_DEALT: usize = 4;

/// Runs a block of commands from the manual, and returns its output.
fn run_manual_block(section: &str, block: usize, fleet: &Fleet, [old, new]: [&Cluster; 2]) -> String {
    let manual = std::fs::read_to_string(support::root().join("docs/operate/postgres.md")).expect("the manual");
    let (_, rest) = manual.split_once(&format!("\n### {section}\n")).expect("the section");
    let (commands, _) = rest.split("```sh\n").nth(block).and_then(|it| it.split_once("```")).expect("the block");

    let commands = format!("razz-dealer() {{ \"$PROGRAM\" \"$@\"; }}; PATH=$BIN:$PATH\n{commands}");
    let mut shell = command_for("bash", &["-euo", "pipefail", "-c", &commands]);
    shell.current_dir(fleet.path("")).env("PROGRAM", command::program()).env("BIN", new.bin_dir());
    for (name, cluster) in [("OLD", old), ("NEW", new)] {
        shell.env(name, url(cluster.url(), Some("owner"), fleet.database.name()));
        shell.env(format!("{name}_SUPERUSER"), url(cluster.url(), None, fleet.database.name()));
    }

    let ended = shell.output_with_timeout().expect("bash");
    let [out, err] = [ended.stdout, ended.stderr].map(String::from_utf8_lossy_owned);
    assert!(ended.status.success(), "{section}: {out}{err}");
    out
}

/// Voids three hands, deals a fourth, and returns the ID of that open hand.
async fn begin_play(client: &mut Client) -> String {
    client.tables.create_table(create(TABLE, settings(pb::RulesPreset::Club))).await.expect("a table");
    for number in 1..=2 {
        client.wallets.deposit(deposit(number, 500)).await.expect("a deposit");
        client.tables.take_seat(take_seat(number, 500)).await.expect("a seat");
    }

    let mut hand = String::new();
    for number in 1..=4 {
        if number > 1 {
            client.dealer.void_hand(void(&hand, "a test")).await.expect("voided");
        }
        hand = client.dealer.deal(deal(number)).await.expect("dealt").into_inner().hand.expect("a hand").hand_id;
    }
    hand
}

async fn void_with_retries(client: &mut Client, hand: &str) {
    let request = void(hand, "after the move");
    eventually("the dealer to be back", async || client.dealer.void_hand(request.clone()).await).await;
}

fn count_exported_hands(database: &str) -> usize {
    let ended = command::run(&["export", "--database", database, "--format", "json", "--out", "-"]);
    assert_eq!(ended.code, Some(0), "{}", ended.err);
    ended.out.lines().count()
}

async fn start_empty_target(fleet: &Fleet) -> Cluster {
    let new = Cluster::start_newer();
    run(new.url(), "CREATE ROLE owner LOGIN CREATEROLE; CREATE ROLE dealer LOGIN").await;
    run(new.url(), &format!("CREATE DATABASE {} OWNER owner", fleet.database.name())).await;
    new
}

/// Lists the privileges on the schema's objects that roles other than the owner have.
async fn list_privileges(database: &str) -> Vec<String> {
    let sql = "SELECT concat_ws(' ', name, privilege_type, grantee::regrole) FROM ( \
                   SELECT relnamespace, relname::text, relacl FROM pg_class \
                   UNION ALL SELECT pronamespace, proname, coalesce(proacl, acldefault('f', proowner)) FROM pg_proc \
                   UNION ALL SELECT relnamespace, relname || '.' || attname, attacl \
                   FROM pg_attribute JOIN pg_class ON oid = attrelid \
               ) AS objects (schema, name, acl), aclexplode(acl) \
               WHERE schema = 'public'::regnamespace AND grantee <> 'owner'::regrole ORDER BY 1";
    let mut conn = PgConnection::connect(database).await.expect("the server");
    sqlx::query_scalar(sql).fetch_all(&mut conn).await.expect("the rights")
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn migrate_restores_privileges_that_a_dump_omitted() {
    let old = Cluster::start();
    let fleet = Fleet::with_database(old.create_database().await);
    let serve = fleet.serve();
    let open = begin_play(&mut serve.client().await).await;
    serve.terminate();
    let new = start_empty_target(&fleet).await;
    let on_new = |role| url(new.url(), Some(role), fleet.database.name());
    run_manual_block("With a dump", 1, &fleet, [&old, &new]);

    let admin = url(new.url(), None, fleet.database.name());
    // `migrate` refuses a copy that lacks a trigger or a key.
    for (loss, repair) in [
        ("TABLE wallet_records DISABLE TRIGGER move_chips", "TABLE wallet_records ENABLE TRIGGER move_chips"),
        ("TRIGGER tlog ON tables RENAME TO gone", "TRIGGER gone ON tables RENAME TO tlog"),
        ("TABLE hand_records DROP CONSTRAINT hand_records_pkey", "TABLE hand_records ADD PRIMARY KEY (hand, seq)"),
    ] {
        run(&admin, &format!("ALTER {loss}")).await;
        let refused = command::run(&["migrate", "--database", &on_new("owner")]);
        assert!(refused.code == Some(2) && refused.err.contains("(1 in all)"), "{loss}: {}", refused.err);
        run(&admin, &format!("ALTER {repair}")).await;
    }

    // The first run restores the privileges, and the second finds nothing to do.
    let restores = || run_manual_block("Finish", 1, &fleet, [&old, &new]).contains("They are restored");
    assert_eq!([restores(), restores()], [true, false]);
    assert_eq!(list_privileges(&on_new("owner")).await, list_privileges(&fleet.database.owner_url()).await);

    // A dealer cannot repair a privilege that is too wide. It names the repair, and still serves.
    run(new.url(), "GRANT razz_dealer TO dealer").await;
    run(&on_new("owner"), "GRANT EXECUTE ON FUNCTION razz_move_chips TO PUBLIC").await;
    run(&on_new("owner"), "GRANT CREATE ON SCHEMA public TO dealer").await;
    let refused = command::run(&["migrate", "--database", &on_new("dealer")]);
    assert!(refused.code == Some(2) && refused.err.contains("as the owner"), "{}", refused.err);

    let serve = fleet.serve_with(&on_new("dealer"), &[]);
    serve.wait_for_log("REVOKE EXECUTE ON FUNCTION razz_move_chips() FROM PUBLIC");
    void_with_retries(&mut serve.client().await, &open).await;
    assert_eq!(count_exported_hands(&on_new("dealer")), HANDS_DEALT);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn moving_database_by_logical_replication_loses_no_hands() {
    let old = Cluster::start();
    run(old.url(), "ALTER SYSTEM SET wal_level = logical").await;
    old.crash();
    old.restart();
    let fleet = Fleet::with_database(old.create_database().await);
    let new = start_empty_target(&fleet).await;
    run(new.url(), "CREATE ROLE razz_dealer ROLE dealer; CREATE ROLE razz_cashier ROLE dealer").await;
    let serve = fleet.serve_with(&fleet.database.dealer_url(), &["--tlog-key-file", &fleet.start_log().0]);
    let mut client = serve.client().await;
    client.wallets.deposit(deposit(3, 1)).await.expect("a row for the first copy");

    run_manual_block("With logical replication", 1, &fleet, [&old, &new]);
    let open = begin_play(&mut client).await;
    run_manual_block("With logical replication", 2, &fleet, [&old, &new]);
    assert_eq!(
        count_exported_hands(&url(new.url(), Some("dealer"), fleet.database.name())),
        HANDS_DEALT - 1,
        "before anything is mended"
    );

    // The new server takes over the address of the old one.
    old.crash();
    new.crash();
    std::fs::copy(old.folder().join("port"), new.folder().join("port")).expect("the old address");
    new.restart();
    void_with_retries(&mut client, &open).await;
    assert_eq!(count_exported_hands(&fleet.database.dealer_url()), HANDS_DEALT);
    assert_never_held(&serve);
    fleet.reconcile().await;
    // Drop the database while its server is still running.
    drop(fleet);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn dealer_survives_failover_followed_by_pg_upgrade() {
    let mut pair = ReplicatedPair::start().await;
    let serve = pair.fleet.serve_with(&pair.url_with_both(), &[]);
    let mut client = serve.client().await;
    let open = begin_play(&mut client).await;
    pair.first.crash();
    pair.second.promote();
    pair.fleet.database.move_to(&pair.second);
    eventually("the failover", async || client.tables.get_table(get_table(TABLE)).await).await;
    run_postgres_script(&["upgrade", &pair.second.folder().display().to_string()]);
    void_with_retries(&mut client, &open).await;
    run_manual_block("Finish", 1, &pair.fleet, [&pair.first, &pair.second]);
    assert_eq!(count_exported_hands(&pair.fleet.database.dealer_url()), HANDS_DEALT);
    assert!(!serve.log().contains("former primary"), "{}", serve.log());
    assert_never_held(&serve);
}

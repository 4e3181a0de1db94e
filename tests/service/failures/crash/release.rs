//! A rolling upgrade from a real build of a release, under load (promises 2 and 5). `tests/upgrade/release`
//! builds it and runs this test.

use std::process::Command;
use std::time::Duration;

use sqlx::{Connection, PgConnection};
use support::command::{Ended, Running, Serve, command, command_of, free_address};
use support::database::run;
use support::fleet::Fleet;
use support::journal::{self, Records};
use support::wait::eventually;
use support::witness::{Logged, Witness, start_log};
use tokio::task::block_in_place;

type Version = fn(&[&str]) -> Command;

fn release(args: &[&str]) -> Command {
    command_of(&std::env::var("RAZZ_RELEASED_DEALER").expect("the release"), args)
}

fn as_owner(fleet: &Fleet, version: Version, args: &[&str]) -> Ended {
    let running = Running::spawn(version(&[args, &["--database", &fleet.database.owner()]].concat()));
    block_in_place(|| running.ended(Duration::from_mins(5)))
}

fn succeed(fleet: &Fleet, version: Version, args: &[&str]) {
    let ended = as_owner(fleet, version, args);
    assert_eq!(ended.code, Some(0), "{args:?}: {}{}", ended.out, ended.err);
    print!("{}", ended.out);
}

/// How many hands begin with a record of format 1, and of format 2. The format is the second byte.
async fn hands(fleet: &Fleet) -> (i64, i64) {
    let mut conn = PgConnection::connect(&fleet.database.owner()).await.expect("the server");
    let sql = "SELECT count(*) FILTER (WHERE get_byte(bytes, 1) = 1), count(*) FILTER (WHERE get_byte(bytes, 1) = 2) \
               FROM hand_records WHERE seq = 1";
    let counts = sqlx::query_as(sql).fetch_one(&mut conn).await.expect("the counts");
    conn.close().await.expect("closed");
    counts
}

/// The schema that a dealer must know to serve this database.
async fn oldest_dealer(fleet: &Fleet) -> i64 {
    let mut conn = PgConnection::connect(&fleet.database.owner()).await.expect("the server");
    sqlx::query_scalar("SELECT razz_oldest_dealer()::bigint").fetch_one(&mut conn).await.expect("a number")
}

/// Waits until some more hands are dealt.
async fn play_on(fleet: &Fleet, load: &mut Running) {
    let (old, new) = hands(fleet).await;
    eventually("24 more hands", async || {
        let now = hands(fleet).await;
        let are_dealt = now.0 + now.1 >= old + new + 24;
        assert!(are_dealt || load.is_running(), "the load has ended before the upgrade");
        are_dealt
    })
    .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and a build of a release: tests/upgrade/release"]
async fn no_call_fails_in_an_upgrade_from_the_release() {
    let (fleet, addrs) = (Fleet::fresh().await, [free_address(), free_address()]);
    let empty = "DROP SCHEMA public CASCADE; CREATE SCHEMA public; GRANT USAGE ON SCHEMA public TO PUBLIC";
    run(&fleet.database.owner(), empty).await;
    succeed(&fleet, release, &["migrate"]);
    let of_release = oldest_dealer(&fleet).await;
    let serve = |version: Version, number: usize| {
        let (addr, url, key) = (addrs[number].to_string(), fleet.database.dealer(), fleet.key_file());
        let mut serve = version(&["serve", "--listen", &addr, "--database", &url, "--key-file", &key, "--log-json"]);
        // The first release ignores this variable.
        serve.envs(Some(("RAZZ_TLOG_KEY_FILE", fleet.path("tlog-key"))).filter(|(_, file)| file.exists()));
        Serve::spawn(serve)
    };
    let replace = |old: Serve, version, number| {
        block_in_place(|| {
            assert_eq!(old.terminate(), Some(0));
            serve(version, number)
        })
    };
    let (first, second) = (serve(release, 0), serve(release, 1));
    let (both, written) = (format!("{},{}", addrs[0], addrs[1]), fleet.path("journal").display().to_string());
    let load = ["load", "--connect", &both, "--tables", "8", "--hands", "100", "--rate", "300", "--timed", "--json"];
    let mut load = Running::spawn(release(&[&load[..], &["--journal", &written]].concat()));

    play_on(&fleet, &mut load).await;
    let has_old_rules = hands(&fleet).await.1 == 0;
    succeed(&fleet, command, &["migrate"]);
    start_log(fleet.database.store().await, &fleet.path("tlog-key")).await;
    let witness = Witness::of(&addrs);
    play_on(&fleet, &mut load).await;
    let first = replace(first, command, 0);
    play_on(&fleet, &mut load).await;
    // Until the upgrade is finished, there is a way back, and the release can audit all that was written.
    let first = replace(first, release, 0);
    let (first, second) = (replace(first, command, 0), replace(second, command, 1));
    play_on(&fleet, &mut load).await;
    succeed(&fleet, release, &["reconcile"]);
    let (old, new) = hands(&fleet).await;
    assert_eq!(if has_old_rules { new } else { old }, 0, "the rules of the release stay in force");
    succeed(&fleet, command, &["migrate", "--finish"]);
    play_on(&fleet, &mut load).await;

    let ended = block_in_place(|| load.ended(Duration::from_mins(10)));
    assert_eq!(ended.code, Some(0), "{}{}", ended.out, ended.err);
    let report: serde_json::Value = serde_json::from_str(&ended.out).expect("a report");
    println!(
        "retries: {}, errors: {}, hands by format: {:?}",
        report["retries"],
        report["errors"],
        hands(&fleet).await
    );
    assert_eq!(report["errors"], serde_json::json!({}), "no call fails");
    assert!(hands(&fleet).await.1 >= 16, "the new rules are in force without a restart");
    assert_eq!([first.terminate(), second.terminate()], [Some(0); 2]);
    Records::on_server(&fleet.database.owner()).await.are_all_in(&journal::read(written.as_ref()));
    witness.confirms(&Logged::on_server(&fleet.database.owner()).await);
    succeed(&fleet, command, &["reconcile"]);
    if oldest_dealer(&fleet).await == of_release {
        assert_eq!(serve(release, 0).terminate(), Some(0), "without a new schema, the release can still serve");
    } else {
        let refused = as_owner(&fleet, release, &["serve", "--listen", "127.0.0.1:0", "--key-file", &fleet.key_file()]);
        assert!(refused.code == Some(2) && refused.err.contains("this version knows"), "{}", refused.err);
    }
}

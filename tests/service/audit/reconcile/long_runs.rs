//! Tests what happens while a long audit is under way: the database restarts, or a nightly check runs.

use std::time::Duration;

use razz_dealer::internal::store::Store;
use support::command::{Process, RunOutput, run};
use support::database::{Cluster, Database};
use support::model::Model;
use support::relay::{Relay, host_and_port};

use super::command_and_rpc::assert_exit;
use super::owner::{DbOwner, history, step};

const TIMEOUT: Duration = Duration::from_mins(5);

/// A part of the statement with which an audit reads the records of a range of hands.
const RANGE_OF_RECORDS: &[u8] = b"FROM hand_records WHERE hand BETWEEN";

/// A `reconcile` that has lost its database in the middle of the hands.
struct InterruptedAudit {
    relay: Relay,
    process: Process,
}

impl InterruptedAudit {
    async fn start(url: &str, options: &[&str]) -> InterruptedAudit {
        let relay = Relay::start(host_and_port(url)).await;
        relay.stop_at(RANGE_OF_RECORDS);
        let process = Process::start(&[&["reconcile", "--database", &relay.proxied_url(url)], options].concat());
        support::wait::eventually("the read of the hands", async || relay.has_stopped()).await;
        relay.cut();
        InterruptedAudit { relay, process }
    }

    /// Lets the audit reach the server of this URL.
    fn resume_at(self, url: &str) -> RunOutput {
        self.relay.restore_towards(host_and_port(url));
        self.process.finish(TIMEOUT)
    }
}

async fn play_some_hands(database: &Database) {
    let store = database.connect().await;
    let mut model = Model::with_players(&store, 1, &[1_000; 2]).await;
    for _ in 0..60 {
        model.commit(&store, model.deal("deal")).await.expect("dealt");
        model.commit(&store, model.void("void")).await.expect("voided");
    }
    store.close().await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn audit_goes_on_after_a_restart_but_not_after_a_failover() {
    let primary = Cluster::start();
    let mut database = primary.create_database().await;
    play_some_hands(&database).await;
    let standby = primary.start_standby();
    let on_primary = database.dealer_url();
    database.move_to(&standby);
    let on_standby = database.dealer_url();

    for (server, url) in [(&standby, &on_standby), (&primary, &on_primary)] {
        let audit = InterruptedAudit::start(url, &[]).await;
        server.crash();
        server.restart();
        assert_exit(&audit.resume_at(url), 0, &["1 table, 60 hands", ": 0 findings"]);
    }

    let impatient = InterruptedAudit::start(&on_primary, &["--database-outage-seconds", "0"]).await;
    let ended = impatient.process.finish(TIMEOUT);
    assert_exit(&ended, 3, &["not finished"]);
    assert!(!ended.err.contains("waits"), "{}", ended.err);
    let in_vain = InterruptedAudit::start(&on_primary, &["--database-outage-seconds", "2"]).await;
    assert_exit(&in_vain.process.finish(TIMEOUT), 3, &["waits for it for up to 2 seconds", "not finished"]);

    let audit = InterruptedAudit::start(&on_primary, &[]).await;
    primary.crash();
    standby.promote();
    assert_exit(&audit.resume_at(&on_standby), 3, &["another server has taken over", "Run the command again"]);
    // The database must be dropped while its server still runs.
    drop(database);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn nightly_check_runs_during_a_full_one_and_neither_loses_a_finding() {
    let mut owner = DbOwner::postgres().await;
    let (url, folder) = (owner.url(), tempfile::tempdir().expect("a folder"));
    let state = folder.path().join("audit.state");
    let state = ["--state", state.to_str().expect("a path")];
    let check = |more: &[&str]| run(&[&["reconcile", "--database", &url], &state[..], more].concat());

    owner.write_and_sign(&owner.books(&history()[..=step::HAND_AT_SECOND_TABLE])).await;
    assert_exit(&check(&["--full"]), 0, &[]);

    // Only a full check sees this old hand.
    let full = InterruptedAudit::start(&url, &[&state[..], &["--full"]].concat()).await;
    owner.write_and_sign(&owner.books(&history())).await;
    owner.run("UPDATE hand_players SET won = won + 1 WHERE ended = (SELECT min(ended) FROM hand_players)").await;

    // Only the nightly check sees this balance, which is right again before the full one reads it.
    owner.run("UPDATE wallets SET balance = balance + 1 WHERE player = 'cy'").await;
    assert_exit(&check(&[]), 1, &["only grew, from 17 to 21 leaves", "wallet of cy"]);
    owner.run("UPDATE wallets SET balance = balance - 1 WHERE player = 'cy'").await;

    let both = ["the result is", "wallet of cy"];
    assert_exit(&full.resume_at(&url), 1, &both);
    assert_exit(&check(&[]), 1, &[&both[..], &["only grew, from 21 to 21 leaves"]].concat());
}

//! Tests webhooks when the database's clock jumps. The tests simulate setting the clock back by moving all stored times
//! forward.

use support::test_dealer::TestDb;
use support::wait::eventually;

use super::add_entries;
use super::delivery::wait_for_metric;
use super::receiver::{OK, Receiver};
use crate::log::feed::tamper;

support::on_both_stores! {
    webhook_delivery_recovers_from_invalid_stored_state:
        ["needs openssl: tests/run", "needs Postgres and openssl: tests/run"],
}

const LAG_METRIC: &str = "razz_webhook_lag_seconds";

/// SQL assignments that set up the webhook's row before the dealer starts, and a check of the lag that the dealer must
/// report.
type Case = (&'static str, fn(u64) -> bool);

const CASES: [Case; 7] = [
    ("not_before = NOW + 3 * MINUTE", |_| true),
    // The corrected times keep their distance, so the lag is about 10 minutes here, and starts from zero below.
    ("failures = 1, not_before = NOW + 60 * MINUTE, behind_since = NOW + 50 * MINUTE", |lag| (590..900).contains(&lag)),
    ("failures = 1, not_before = NOW + 5 * MINUTE, behind_since = NOW + 5 * MINUTE", |lag| (1..200).contains(&lag)),
    ("failures = 1, not_before = NEVER, behind_since = NEVER", |_| true),
    ("post_end = size + 50", |_| true),
    ("post_end = size + 4096", |_| true),
    // Only Postgres has leases.
    ("holder = 'killed', not_before = NOW + 60 * MINUTE", |lag| lag >= 1),
];

async fn webhook_delivery_recovers_from_invalid_stored_state(db: &TestDb) {
    let (cases, [now, minute, never]) = match db {
        TestDb::Sqlite(_) => (&CASES[..CASES.len() - 1], ["unixepoch()", "60", "9e999"]),
        TestDb::Postgres(_) => (&CASES[..], ["now()", "interval '1 minute'", "'infinity'"]),
    };
    assert_eq!(Receiver::start().await.start_dealer(db, "/", &["--webhook-from-now"]).terminate(), Some(0));

    for (case, is_expected_lag) in cases {
        println!("{case}");
        let reset = "UPDATE webhooks SET failures = 0, post_end = NULL, behind_since = NULL, not_before = NOW";
        let sql = format!("{reset}; UPDATE webhooks SET {case}");
        tamper(db, &sql.replace("NOW", now).replace("MINUTE", minute).replace("NEVER", never)).await;

        let mut receiver = Receiver::start().await;
        let serve = receiver.start_dealer(db, "/", &["--webhook-timeout-ms", "1000"]);
        add_entries(&serve, 1).await;

        assert_eq!(receiver.next_post().await.0.indexes()[0], 0);
        wait_for_metric(&serve, LAG_METRIC, *is_expected_lag).await;
        assert_eq!(serve.terminate(), Some(0));
    }
}

/// Runs only on Postgres, because an SQLite file cannot be modified while its dealer is running.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and openssl: tests/run"]
async fn webhook_backoff_and_lag_are_unaffected_by_clock_jump() {
    let db = TestDb::postgres().await;
    let mut receiver = Receiver::start().await;
    let serve = receiver.start_dealer(&db, "/", &[]);
    let set_back = async |minutes: i32| {
        let step = format!("interval '{minutes} minutes'");
        let sql = format!("UPDATE webhooks SET not_before = not_before + {step}, behind_since = behind_since + {step}");
        tamper(&db, &sql).await;
    };

    // The receiver asks for a pause of ten minutes.
    add_entries(&serve, 1).await;
    let first = receiver.reply_with("503 Later\r\nretry-after: 600\r\ncontent-length: 0").await;
    wait_for_metric(&serve, LAG_METRIC, |lag| lag >= 3).await;

    // The lag keeps counting seconds after the clock is set back by an hour.
    set_back(60).await;
    eventually("a correction", async || serve.log().contains("clock has jumped")).await;
    wait_for_metric(&serve, LAG_METRIC, |lag| lag >= 6).await;
    assert!(receiver.is_idle(), "Retry-After still holds");

    // Setting the clock forward again ends the pause, but adds no hour to the lag.
    set_back(-60).await;
    let (_, reply) = receiver.next_post().await;
    wait_for_metric(&serve, LAG_METRIC, |lag| (6..600).contains(&lag)).await;
    reply.send("503 Later\r\nretry-after: 3\r\ncontent-length: 0").expect("sent");
    wait_for_metric(&serve, LAG_METRIC, |lag| lag >= 8).await;

    // The receiver could have requested a pause of this length, so the stored row alone does not reveal the jump.
    set_back(5).await;
    assert_eq!(receiver.reply_with(OK).await.id(), first.id());
    wait_for_metric(&serve, LAG_METRIC, |lag| lag == 0).await;
}

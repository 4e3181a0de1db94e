//! Tests that the dealer sends smaller posts to a receiver that rejects large ones.

use std::collections::BTreeMap;

use support::test_dealer::TestDb;
use support::wait::{WithTimeout, eventually};

use super::delivery::wait_for_metric;
use super::receiver::{OK, Receiver};
use crate::log::feed::{append_leaves_sql, tamper, unknown_leaves};

const BACKLOG: u8 = 150;
const RECEIVER_LIMIT_BYTES: usize = 3_000;

support::on_both_stores! {
    backlog_is_split_into_smaller_posts_after_413:
        ["needs openssl: tests/run", "needs Postgres and openssl: tests/run"],
    oversized_single_entry_is_retried_instead_of_skipped:
        ["needs openssl: tests/run", "needs Postgres and openssl: tests/run"],
}

const TOO_LARGE: &str = "413 Content Too Large\r\ncontent-length: 0";

async fn add_backlog(db: &TestDb, count: u64) {
    db.store().await.close().await;
    tamper(db, &append_leaves_sql(db, &unknown_leaves(count))).await;
}

async fn backlog_is_split_into_smaller_posts_after_413(db: &TestDb) {
    add_backlog(db, BACKLOG.into()).await;
    let mut receiver = Receiver::start().await;
    let _serve = receiver.start_dealer(db, "/", &[]);

    // The receiver may have booked a post that got no response, so the dealer must retry it unchanged.
    let unanswered = receiver.next_post().await.0;
    assert_eq!(receiver.reply_with(TOO_LARGE).await.id(), unanswered.id());

    let mut booked = Vec::new();
    let mut bodies = BTreeMap::new();
    let receive = async {
        while booked.len() < usize::from(BACKLOG) {
            let (post, reply) = receiver.next_post().await;
            let earlier = bodies.insert(post.id().to_owned(), post.body.clone());
            let fits = post.body.len() <= RECEIVER_LIMIT_BYTES;
            assert!(earlier.as_ref().is_none_or(|body| *body == post.body), "an id has one body");
            if fits && earlier.is_none() {
                booked.extend(post.indexes());
            }
            _ = reply.send(if fits { OK } else { TOO_LARGE });
        }
    };
    receive.with_timeout("the backlog").await;

    assert_eq!(booked, (0..i64::from(BACKLOG)).collect::<Vec<i64>>());
}

async fn oversized_single_entry_is_retried_instead_of_skipped(db: &TestDb) {
    add_backlog(db, 3).await;
    let mut receiver = Receiver::start().await;
    let serve = receiver.start_dealer(db, "/", &[]);

    assert_eq!(receiver.reply_with(TOO_LARGE).await.indexes(), [0, 1, 2]);
    let single = receiver.reply_with(TOO_LARGE).await;
    assert_eq!(single.indexes(), [0]);

    let advice = format!("configure the receiver to accept {} bytes", single.body.len());
    eventually("advice", async || serve.log().contains(&advice)).await;
    let _hanging = receiver.next_post().await;
    wait_for_metric(&serve, "razz_webhook_lag_seconds", |seconds| seconds >= 1).await;

    assert_eq!(serve.terminate(), Some(0));
    let _serve = receiver.start_dealer(db, "/", &[]);
    assert_eq!(receiver.reply_with(OK).await.id(), single.id(), "the split outlives a restart");
    assert_eq!(receiver.reply_with(OK).await.indexes(), [1, 2]);
}

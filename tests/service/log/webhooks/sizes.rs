//! Tests that the dealer sends smaller posts to a receiver that rejects large ones.

use std::collections::BTreeMap;

use support::house::Ground;
use support::wait::{InTime, eventually};

use super::delivery::shows;
use super::receiver::{OK, Receiver};
use crate::log::feed::{append, tamper, unknown_leaves};

support::on_both! {
    a_backlog_arrives_in_smaller_posts: ["needs openssl: tests/run", "needs Postgres and openssl: tests/run"],
    a_single_entry_is_never_skipped: ["needs openssl: tests/run", "needs Postgres and openssl: tests/run"],
}

const TOO_LARGE: &str = "413 Content Too Large\r\ncontent-length: 0";

async fn add_backlog(ground: &Ground, count: u64) {
    ground.store().await.close().await;
    tamper(ground, &append(ground, &unknown_leaves(count))).await;
}

async fn a_backlog_arrives_in_smaller_posts(ground: &Ground) {
    add_backlog(ground, 150).await;
    let mut receiver = Receiver::start().await;
    let _serve = receiver.dealer(ground, "/", &[]);
    // The receiver may have booked a post that got no response, so the dealer must retry it unchanged.
    let unanswered = receiver.next().await.0;
    assert_eq!(receiver.answer(TOO_LARGE).await.id(), unanswered.id());
    let (mut booked, mut bodies) = (Vec::new(), BTreeMap::new());
    let receive = async {
        while booked.len() < 150 {
            let (post, reply) = receiver.next().await;
            let (earlier, fits) = (bodies.insert(post.id().to_owned(), post.body.clone()), post.body.len() <= 3_000);
            assert!(earlier.as_ref().is_none_or(|body| *body == post.body), "an id has one body");
            booked.extend(post.indexes().into_iter().filter(|_| fits && earlier.is_none()));
            _ = reply.send(if fits { OK } else { TOO_LARGE });
        }
    };
    receive.in_time("the backlog").await;
    assert_eq!(booked, (0..150).collect::<Vec<i64>>());
}

async fn a_single_entry_is_never_skipped(ground: &Ground) {
    add_backlog(ground, 3).await;
    let mut receiver = Receiver::start().await;
    let serve = receiver.dealer(ground, "/", &[]);
    assert_eq!(receiver.answer(TOO_LARGE).await.indexes(), [0, 1, 2]);
    let single = receiver.answer(TOO_LARGE).await;
    assert_eq!(single.indexes(), [0]);
    let advice = format!("configure the receiver to accept {} bytes", single.body.len());
    eventually("advice", async || serve.log().contains(&advice)).await;
    let _hanging = receiver.next().await;
    shows(&serve, "razz_webhook_lag_seconds", |seconds| seconds >= 1).await;
    assert_eq!(serve.terminate(), Some(0));
    let _serve = receiver.dealer(ground, "/", &[]);
    assert_eq!(receiver.answer(OK).await.id(), single.id(), "the split outlives a restart");
    assert_eq!(receiver.answer(OK).await.indexes(), [1, 2]);
}

//! A receiver that cannot take large posts gets smaller ones.

use std::collections::BTreeMap;

use support::house::Ground;
use support::wait::{InTime, eventually};

use super::delivery::shows;
use super::receiver::{OK, Receiver};
use crate::log::feed::{append, tamper, unknown_leaves};

support::on_both!(a_backlog_arrives_in_smaller_posts, a_single_entry_is_never_skipped);

const TOO_LARGE: &str = "413 Content Too Large\r\ncontent-length: 0";

async fn add_backlog(ground: &Ground, count: u64) {
    ground.store().await.close().await;
    tamper(ground, &append(ground, &unknown_leaves(count))).await;
}

async fn a_backlog_arrives_in_smaller_posts(ground: &Ground) {
    add_backlog(ground, 150).await;
    // What the receiver does with a large post, and how often the first one must come unchanged.
    for (habit, attempts) in [("refuses", 1), ("closes", 5), ("hangs", 5)] {
        tamper(ground, "DELETE FROM webhooks").await;
        let mut receiver = Receiver::start().await;
        let options: &[&str] = if habit == "hangs" { &["--webhook-timeout-ms", "1000"] } else { &[] };
        let serve = receiver.dealer(ground, "/", options);
        let (mut booked, mut bodies, mut whole, mut hanging) = (Vec::new(), BTreeMap::new(), 0, Vec::new());
        let receive = async {
            while booked.len() < 150 {
                let (post, reply) = receiver.next().await;
                let earlier = bodies.insert(post.id().to_owned(), post.body.clone());
                assert!(earlier.as_ref().is_none_or(|body| *body == post.body), "an id has one body");
                whole += usize::from(post.indexes().len() == 100);
                match habit {
                    _ if post.body.len() <= 3_000 => {
                        booked.extend(post.indexes().into_iter().filter(|_| earlier.is_none()));
                        _ = reply.send(OK);
                    }
                    "refuses" => _ = reply.send(TOO_LARGE),
                    "closes" => drop(reply),
                    _ => hanging.push(reply),
                }
            }
        };
        receive.in_time(habit).await;
        assert_eq!((booked, whole), ((0..150).collect::<Vec<i64>>(), attempts), "{habit}");
        assert_eq!(serve.terminate(), Some(0));
    }
}

async fn a_single_entry_is_never_skipped(ground: &Ground) {
    add_backlog(ground, 3).await;
    let mut receiver = Receiver::start().await;
    let serve = receiver.dealer(ground, "/", &[]);
    assert_eq!(receiver.answer(TOO_LARGE).await.indexes(), [0, 1, 2]);
    let single = receiver.answer(TOO_LARGE).await;
    assert_eq!(single.indexes(), [0]);
    let advice = format!("let the receiver take {} bytes", single.body.len());
    eventually("advice", async || serve.log().contains(&advice)).await;
    let _hanging = receiver.next().await;
    shows(&serve, "razz_webhook_lag_seconds", |seconds| seconds >= 1).await;
    assert_eq!(serve.terminate(), Some(0));
    let _serve = receiver.dealer(ground, "/", &[]);
    assert_eq!(receiver.answer(OK).await.id(), single.id(), "the split outlives a restart");
    assert_eq!(receiver.answer(OK).await.indexes(), [1, 2]);
}

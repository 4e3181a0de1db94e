//! Tests that a randomly failing receiver gets every entry in order, even when dealers are killed.

use std::collections::BTreeMap;

use razz_dealer::pb;
use razz_dealer::world::World;
use support::command::Serve;
use support::house::Ground;
use support::wait::InTime;

use super::receiver::{OK, Receiver};
use super::{add_entries, secret};

support::on_both! {
    every_entry_arrives_in_order:
        ["needs openssl and Python: tests/run", "needs Postgres, openssl and Python: tests/run"],
}

#[derive(Clone, Copy)]
enum Fate {
    Accepted,
    Refused,
    Disconnected,
    TimedOut,
    /// The receiver books the post, but the dealer is killed before it gets a response.
    KilledBeforeAnswer,
    KilledAfterAnswer,
}

/// Returns each outcome at least twice, in random order. There are enough successes to keep the backoff short.
fn fates(seed: u64) -> Vec<Fate> {
    use Fate::{Accepted, Disconnected, KilledAfterAnswer, KilledBeforeAnswer, Refused, TimedOut};
    let mut fates =
        [Accepted, Accepted, Refused, Disconnected, TimedOut, KilledBeforeAnswer, KilledAfterAnswer].repeat(2);
    let world = World::scripted(0, 0, seed);
    fates.sort_by_cached_key(|_| world.random::<4>().expect("scripted"));
    fates
}

async fn every_entry_arrives_in_order(ground: &Ground) {
    let seed = u64::from_be_bytes(World::system().random().expect("a seed"));
    println!("seed {seed}");
    let mut receiver = Receiver::start().await;
    let start = |receiver: &Receiver, path: &str| receiver.dealer(ground, path, &["--webhook-timeout-ms", "1000"]);
    let paths: &[&str] = if matches!(ground, Ground::Server(_)) { &["/a", "/b"] } else { &["/a"] };
    let mut dealers: BTreeMap<_, _> = paths.iter().map(|path| ((*path).to_owned(), start(&receiver, path))).collect();
    let (mut fates, mut total) = (fates(seed), 0);
    let (mut booked, mut bodies, mut unanswered) = (Vec::new(), BTreeMap::new(), Vec::new());
    while !fates.is_empty() || booked.len() < total {
        if !fates.is_empty() {
            add_entries(&dealers[paths[fates.len() % paths.len()]], 5).await;
            total += 5;
        }
        let (post, reply) = receiver.next().await;
        let (entries, fate) = (post.entries(), fates.pop().unwrap_or(Fate::Accepted));
        let is_next = usize::try_from(entries[0].index) == Ok(booked.len());
        match bodies.insert(post.id().to_owned(), post.body.clone()) {
            Some(earlier) => assert_eq!(earlier, post.body, "a retry has the same body"),
            None => assert!(is_next, "a new id has exactly the next entries"),
        }
        if is_next && matches!(fate, Fate::Accepted | Fate::KilledBeforeAnswer | Fate::KilledAfterAnswer) {
            booked.extend(entries);
        }
        match fate {
            Fate::Accepted | Fate::KilledAfterAnswer => _ = reply.send(OK),
            Fate::Refused => _ = reply.send("500 Oops\r\ncontent-length: 0"),
            Fate::Disconnected => drop(reply),
            Fate::TimedOut | Fate::KilledBeforeAnswer => unanswered.push(reply),
        }
        if matches!(fate, Fate::KilledBeforeAnswer | Fate::KilledAfterAnswer) {
            dealers.remove(&post.path).expect("the dealer that has posted").kill();
            dealers.insert(post.path.clone(), start(&receiver, &post.path));
        }
    }
    assert_eq!(booked, crate::log::feed::without_actors(feed(&dealers["/a"], total).await));
    let verified = receiver.verified(&secret(1));
    assert!(verified.len() > bodies.len() && !verified.contains(&false), "{verified:?}");
}

async fn feed(serve: &Serve, size: usize) -> Vec<pb::LogEntry> {
    let stream = serve.client().await.log.watch_log(pb::WatchLogRequest::default()).await;
    let (mut stream, mut entries) = (stream.expect("a stream").into_inner(), Vec::new());
    let wait = async {
        while entries.len() < size {
            entries.extend(stream.message().await.expect("no error").expect("a message").entries);
        }
    };
    wait.in_time("all entries").await;
    entries
}

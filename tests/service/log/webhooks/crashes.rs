//! Tests that a randomly failing receiver gets every entry in order, even when dealers are killed.

use std::collections::BTreeMap;

use razz_dealer::internal::world::World;
use razz_dealer::pb;
use support::command::ServeProcess;
use support::test_dealer::TestDb;
use support::wait::WithTimeout;

use super::receiver::{OK, Receiver};
use super::{add_entries, webhook_secret};

const ENTRIES_PER_ROUND: usize = 5;

support::on_both_stores! {
    webhook_delivers_entries_in_order_despite_failures:
        ["needs openssl and Python: tests/run", "needs Postgres, openssl and Python: tests/run"],
}

#[derive(Clone, Copy)]
enum PostOutcome {
    Accepted,
    Refused,
    Disconnected,
    TimedOut,
    /// The receiver books the post, but the dealer is killed before it gets a response.
    KilledBeforeResponse,
    KilledAfterResponse,
}

/// Returns each outcome at least twice, in random order. There are enough successes to keep the backoff short.
fn shuffled_outcomes(seed: u64) -> Vec<PostOutcome> {
    use PostOutcome::{Accepted, Disconnected, KilledAfterResponse, KilledBeforeResponse, Refused, TimedOut};
    let mut outcomes =
        [Accepted, Accepted, Refused, Disconnected, TimedOut, KilledBeforeResponse, KilledAfterResponse].repeat(2);
    let world = World::scripted(0, 0, seed);
    outcomes.sort_by_cached_key(|_| world.random::<4>().expect("scripted"));
    outcomes
}

async fn webhook_delivers_entries_in_order_despite_failures(db: &TestDb) {
    let seed = u64::from_be_bytes(World::system().random().expect("a seed"));
    println!("seed {seed}");
    let mut receiver = Receiver::start().await;
    let start = |receiver: &Receiver, path: &str| receiver.start_dealer(db, path, &["--webhook-timeout-ms", "1000"]);
    let paths: &[&str] = if matches!(db, TestDb::Postgres(_)) { &["/a", "/b"] } else { &["/a"] };
    let mut dealers: BTreeMap<_, _> = paths.iter().map(|path| ((*path).to_owned(), start(&receiver, path))).collect();

    let mut outcomes = shuffled_outcomes(seed);
    let mut total = 0;
    let mut booked = Vec::new();
    let mut bodies = BTreeMap::new();
    let mut unanswered = Vec::new();

    while !outcomes.is_empty() || booked.len() < total {
        if !outcomes.is_empty() {
            add_entries(&dealers[paths[outcomes.len() % paths.len()]], ENTRIES_PER_ROUND).await;
            total += ENTRIES_PER_ROUND;
        }

        let (post, reply) = receiver.next_post().await;
        let entries = post.entries();
        let outcome = outcomes.pop().unwrap_or(PostOutcome::Accepted);
        let is_next = usize::try_from(entries[0].index) == Ok(booked.len());
        match bodies.insert(post.id().to_owned(), post.body.clone()) {
            Some(earlier) => assert_eq!(earlier, post.body, "a retry has the same body"),
            None => assert!(is_next, "a new id has exactly the next entries"),
        }

        let is_booked = matches!(
            outcome,
            PostOutcome::Accepted | PostOutcome::KilledBeforeResponse | PostOutcome::KilledAfterResponse
        );
        if is_next && is_booked {
            booked.extend(entries);
        }
        match outcome {
            PostOutcome::Accepted | PostOutcome::KilledAfterResponse => _ = reply.send(OK),
            PostOutcome::Refused => _ = reply.send("500 Oops\r\ncontent-length: 0"),
            PostOutcome::Disconnected => drop(reply),
            PostOutcome::TimedOut | PostOutcome::KilledBeforeResponse => unanswered.push(reply),
        }
        if matches!(outcome, PostOutcome::KilledBeforeResponse | PostOutcome::KilledAfterResponse) {
            dealers.remove(&post.path).expect("the dealer that has posted").kill();
            dealers.insert(post.path.clone(), start(&receiver, &post.path));
        }
    }

    assert_eq!(booked, crate::log::feed::without_actors(read_feed(&dealers["/a"], total).await));
    let verified = receiver.verify_signatures(&webhook_secret(1));
    assert!(verified.len() > bodies.len() && !verified.contains(&false), "{verified:?}");
}

async fn read_feed(serve: &ServeProcess, size: usize) -> Vec<pb::LogEntry> {
    let stream = serve.client().await.log.watch_log(pb::WatchLogRequest::default()).await;
    let mut stream = stream.expect("a stream").into_inner();
    let mut entries = Vec::new();
    let wait = async {
        while entries.len() < size {
            entries.extend(stream.message().await.expect("no error").expect("a message").entries);
        }
    };
    wait.with_timeout("all entries").await;
    entries
}

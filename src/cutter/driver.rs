//! Runs a [`Cutter`]: watches the table, passes each message to the cutter, and applies the resulting effects.

use std::time::Duration;

use anyhow::{Result, bail};
use tokio::sync::mpsc;
use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use super::machine::{Cutter, CutterCall, MAX_NOT_SHOWN, StopReason};
use super::notice::Notice;
use crate::client::{Client, FailedCall, follow};
use crate::engine::{Cut, PlayerId};
use crate::ledger::TableId;
use crate::pb;
use crate::pb::ErrorReason;
use crate::world::World;

/// How long a stream may be silent before it counts as lost. This equals three heartbeat intervals.
const SILENCE_TIMEOUT: Duration = Duration::from_secs(45);
/// The error reasons after which a stream must restart without its resume token. Restarting loses no hand, because a
/// resumed stream would also show only the latest hand.
const UNRESUMABLE_REASONS: [ErrorReason; 2] = [ErrorReason::ResumeTokenInvalid, ErrorReason::HandArchived];
/// The timeout for each attempt of a call.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(2);
/// The delay before the first retry. It doubles after each failure, up to `MAX_BACKOFF`.
const INITIAL_BACKOFF: Duration = Duration::from_millis(25);
const MAX_BACKOFF: Duration = Duration::from_secs(1);

/// Cuts decks until the table closes. `save` must sync its lines to disk, and `on_notice` must not block.
pub(crate) async fn run_cutter(
    client: Client,
    mut cutter: Cutter,
    mut save: impl FnMut(&str) -> Result<()>,
    mut on_notice: impl FnMut(Notice),
) -> Result<()> {
    let world = World::system();
    let table_id = cutter.table.to_string();
    let player_id = cutter.player.as_str().to_owned();

    let mut stream = TableStream::open(&client, &table_id, &player_id);
    // Calls run concurrently with the stream, so that a hanging call cannot cause a missed hand.
    let mut calls: JoinSet<Option<Notice>> = JoinSet::new();

    loop {
        let message = tokio::select! {
            message = stream.next_message(&mut on_notice) => message?,
            Some(finished_call) = calls.join_next() => {
                if let Ok(Some(refusal)) = finished_call {
                    on_notice(refusal);
                }
                continue;
            }
        };

        let effects = cutter.handle_message(&message, Cut(world.random()?));
        if !effects.lines.is_empty() {
            save(&effects.lines)?;
        }

        if let Some(call) = effects.call {
            let request_id = hex::encode(world.random::<16>()?);
            let ids = [table_id.clone(), player_id.clone(), request_id];
            // The new call supersedes any call that is still in flight.
            calls.abort_all();
            calls.spawn(send_with_retries(client.clone(), call, ids));
        }
        effects.notices.into_iter().for_each(&mut on_notice);

        match effects.end {
            Some(StopReason::TableClosed) => return Ok(()),
            Some(StopReason::TooManyNotShown) => {
                bail!("the house has skipped more than {MAX_NOT_SHOWN} hand numbers at once")
            }
            None => {}
        }
    }
}

/// A table's stream, which restarts itself if it ends, goes silent or cannot be resumed.
struct TableStream<'a> {
    client: &'a Client,
    table_id: &'a str,
    player_id: &'a str,
    updates: mpsc::Receiver<Result<pb::WatchTableResponse, FailedCall>>,
    has_resume_token: bool,
    is_connected: bool,
}

impl<'a> TableStream<'a> {
    fn open(client: &'a Client, table_id: &'a str, player_id: &'a str) -> Self {
        let updates = follow(client, table_id, player_id);
        TableStream { client, table_id, player_id, updates, has_resume_token: false, is_connected: true }
    }

    /// Waits for the next message, and reports when the connection is lost or regained. Cancelling loses no message.
    async fn next_message(&mut self, on_notice: &mut impl FnMut(Notice)) -> Result<pb::WatchTableResponse> {
        loop {
            let received = timeout(SILENCE_TIMEOUT, self.updates.recv()).await;
            let Ok(Some(update)) = received else {
                // The stream has ended or gone silent.
                self.restart();
                self.mark_disconnected(format!("the service has sent nothing for {SILENCE_TIMEOUT:?}"), on_notice);
                continue;
            };

            match update {
                Ok(message) => {
                    self.has_resume_token = true;
                    self.mark_connected(on_notice);
                    return Ok(message);
                }
                Err(lost) if lost.again => self.mark_disconnected(lost.message, on_notice),
                Err(refused) if self.has_resume_token && UNRESUMABLE_REASONS.contains(&refused.reason.stated()) => {
                    self.restart();
                }
                Err(refused) => return Err(refused.into()),
            }
        }
    }

    fn restart(&mut self) {
        self.updates = follow(self.client, self.table_id, self.player_id);
        self.has_resume_token = false;
    }

    fn mark_connected(&mut self, on_notice: &mut impl FnMut(Notice)) {
        if !self.is_connected {
            self.is_connected = true;
            on_notice(Notice::Connected);
        }
    }

    fn mark_disconnected(&mut self, why: String, on_notice: &mut impl FnMut(Notice)) {
        if self.is_connected {
            self.is_connected = false;
            on_notice(Notice::Disconnected(why));
        }
    }
}

/// Spawns tasks that cut for `players` until the returned set is dropped. The tasks save no receipts.
pub(crate) fn spawn_bot_cutters(client: &Client, table: TableId, players: Vec<PlayerId>) -> JoinSet<Result<()>> {
    players.into_iter().map(|player| run_cutter(client.clone(), Cutter::new(table, player), |_| Ok(()), drop)).collect()
}

/// Sends a call until it succeeds or is rejected with an error that a retry cannot fix. Returns a notice if it is
/// rejected. `ids` holds the table, player and request IDs.
async fn send_with_retries(mut client: Client, call: CutterCall, ids: [String; 3]) -> Option<Notice> {
    let mut backoff = INITIAL_BACKOFF;
    let reason = loop {
        match timeout(ATTEMPT_TIMEOUT, Box::pin(send_once(&mut client, &call, ids.clone()))).await {
            Ok(Ok(())) => return None,
            // Retry after an authentication error, because an expired token may be renewed soon. For other rejections,
            // report only the error reason, because the error message could contain the cut.
            Ok(Err(failed)) if !failed.again && failed.reason != ErrorReason::NotAuthenticated => {
                break failed.reason.to_string();
            }
            _ => sleep(backoff).await,
        }
        backoff = MAX_BACKOFF.min(backoff * 2);
    };
    Some(match call {
        CutterCall::Pledge(_) => Notice::PledgeRefused(reason),
        CutterCall::Cut { number, .. } => Notice::CutRefused(number, reason),
    })
}

async fn send_once(
    client: &mut Client,
    call: &CutterCall,
    [table_id, player_id, request_id]: [String; 3],
) -> Result<(), FailedCall> {
    match call {
        CutterCall::Pledge(pledge) => {
            let pledge = pledge.bytes().to_vec();
            client.fairness.pledge_cut(pb::PledgeCutRequest { table_id, player_id, pledge, request_id }).await?;
        }
        CutterCall::Cut { hand, cut, next_pledge, .. } => {
            let hand_id = hand.to_string();
            let cut = cut.0.to_vec();
            let next_pledge = next_pledge.bytes().to_vec();
            client.fairness.cut(pb::CutRequest { hand_id, player_id, cut, next_pledge, request_id }).await?;
        }
    }
    Ok(())
}

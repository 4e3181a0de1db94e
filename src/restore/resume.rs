//! Makes a restored database safe to serve, and ends its hold.
//!
//! The hold ends with the last write, and every earlier write can be repeated. So a run can be killed at any time.

use std::sync::Arc;

use anyhow::{Context, anyhow, bail};
use serde_json::json;

use super::calls::Call;
use super::frame::Origin;
use super::hands::{Plan, VOID_REASON, read_open_hands};
use super::lines::{Action, Line, List};
use super::{LISTED_PREFIX, LOST_HANDS_WARNING, Outcome, Output, hold, repeat, stop};
use crate::client::Client;
use crate::dealer::{Dealer, DealerError, Decks, PendingStep};
use crate::evidence::Signer;
use crate::fairness::SealingKeys;
use crate::grpc::{LocalCaller, serve_in_process};
use crate::history::rfc3339;
use crate::ledger::HandId;
use crate::pb;
use crate::record::Micros;
use crate::store::audit::schema::require_complete_schema;
use crate::store::restore_lock::RestoreLock;
use crate::store::{Store, StoreError};
use crate::text::escape_line;
use crate::tlog::hold::{Guard, Witness, read_first_leaf};
use crate::tlog::{LogError, VerifiedLog, keys_for_release};
use crate::world::World;

const STILL_HELD: &str = "the room is still held";

/// The keys in the log's key files.
pub(crate) trait LogKeys: Sync {
    /// Returns the keys that may have signed the backup's log.
    fn roots(&self) -> &[Signer];

    /// Returns the roots that no rotation has replaced. A replaced key may have been stolen, so it signs nothing.
    fn current(&self) -> &[Signer];

    /// Saves the verifier keys of the new log.
    fn publish(&self, keys: &[Signer]) -> anyhow::Result<()>;
}

/// The stored log contradicts its checkpoint.
#[derive(Debug, thiserror::Error)]
#[error(
    "the log is not the one that was signed, so the room is still held: {}. Find out why with `razz-dealer reconcile`, \
     or load another backup. To accept the log as it is, run `razz-dealer tlog start --repair`, which signs it under a \
     new name, and then this command again",
    escape_line(.0)
)]
pub(crate) struct ForkedLog(String);

/// Everything that is read before the database is opened.
pub(crate) struct Restore<'a> {
    pub list: List,
    pub deck_keys: SealingKeys,
    pub log_keys: &'a dyn LogKeys,
    pub witness: Option<Witness>,
}

impl Restore<'_> {
    /// `lock` keeps a second run from changing a room whose hold the first has ended.
    pub async fn run(self, store: Arc<dyn Store>, lock: &mut RestoreLock, out: &dyn Output) -> anyhow::Result<Outcome> {
        let Restore { list, deck_keys, log_keys, witness } = self;

        let stamps = store.parts().stamps.read_stamps().await?;
        if Guard::new(Arc::clone(&store), witness.clone(), None).inspect().await?.is_none() {
            bail!(describe_missing_hold(stamps.last_release()));
        }
        check_origins(&list.origins, &*store, stamps.last_release(), witness.as_ref()).await?;
        let missing_keys = store.parts().schema.missing_keys().await.context("cannot check the unique keys")?;
        require_complete_schema(&[], &missing_keys)?;
        let log = verify_log(&*store, log_keys.roots()).await?;

        // A hold that is only a suspicion could be ended with `--moved`, and does not stop the other dealers.
        lock.check().await?;
        if stamps.lost.is_none() {
            hold::store_hold(&*store).await?;
        }

        let dealer = Arc::new(Dealer::new(Arc::clone(&store), World::system(), deck_keys, Decks::OsEntropy));
        let outcome = Box::pin(repair(&dealer, &list.lines, lock, out)).await?;
        if outcome != Outcome::Done {
            return Ok(outcome);
        }

        let witnessed = witness.and_then(|witness| witness.release);
        let earlier = [stamps.last_release(), witnessed, log.as_ref().and_then(|log| log.release)];
        let time = choose_time(dealer.time(), earlier.into_iter().flatten().max(), World::system().random()?);
        if let Some(log) = log {
            lock.check().await?;
            start_new_log(&store, &log, log_keys, time, out).await?;
        }
        lock.check().await?;
        store.parts().stamps.replace_stamps(Some(time)).await?;

        out.say("the hold has ended, and play is stopped");
        out.say(
            "Start the dealers, unless they are waiting. When your platform is ready, run `razz-dealer resume-play`.",
        );
        Ok(Outcome::Done)
    }
}

fn describe_missing_hold(last_release: Option<Micros>) -> String {
    let ended = last_release.map(|time| format!(" A restore ended its last hold at {}.", rfc3339(time)));
    format!(
        "the room is not held, so nothing was changed.{} To begin a restore, run `razz-dealer recover --hold`",
        ended.unwrap_or_default()
    )
}

/// Checks that the list was written for this room, this restore and this backup.
async fn check_origins(
    origins: &[Origin],
    store: &dyn Store,
    last_release: Option<Micros>,
    witness: Option<&Witness>,
) -> anyhow::Result<()> {
    if origins.is_empty() {
        return Ok(());
    }

    let log = store.parts().log;
    let room = read_first_leaf(log).await?;
    // If one backup is restored twice, only the witness knows of the first restore.
    let witnessed = witness.filter(|witness| witness.is_of(room)).and_then(|witness| witness.release);
    let now = Origin::new(room, last_release.max(witnessed), log.read_log_state().await?.leaves);
    origins.iter().try_for_each(|origin| origin.check_fits(&now)).context("nothing was changed")
}

/// Stops play, voids the unfinished hands, and repeats the list.
async fn repair(
    dealer: &Arc<Dealer>,
    lines: &[Line],
    lock: &mut RestoreLock,
    out: &dyn Output,
) -> anyhow::Result<Outcome> {
    if lines.iter().any(Line::is_seizure) {
        out.warn(LOST_HANDS_WARNING);
    }

    // Each run makes a new stop, because the backup may have an earlier restore's stop, which was lifted.
    stop::stop_play(dealer, &stop::build_request(None, None)?, out).await?;

    let voids: Vec<_> = lines.iter().filter_map(as_void).collect();
    let mut plan = Plan::list(dealer, Some(Micros(i64::MAX)), out).await?;
    // Staff may have voided a played-out hand for collusion, and its winner must then not be paid.
    plan.keep_open(|hand| voids.iter().any(|(id, _)| *id == hand));
    lock.check().await?;
    if plan.carry_out(dealer, out).await? == Outcome::Busy {
        out.warn(&format!("{STILL_HELD}: run this command again"));
        return Ok(Outcome::Busy);
    }

    // Only a line that the operator has written shows that a missing deck key is lost for good.
    let mut playable = find_playable_hands(dealer, out).await?;
    playable.retain(|hand| !voids.iter().any(|(id, void)| id == hand && !void.request_id.starts_with(LISTED_PREFIX)));
    if !playable.is_empty() {
        advise_on_playable_hands(&playable, out);
        return Ok(Outcome::Unfinished);
    }

    let client = Client::in_process(serve_in_process(dealer, LocalCaller::Restore));
    let done = repeat::repeat_lines(&client, lines, lock, out).await?;
    say!(out, "{done} of {} requests are done", lines.len());
    if done < lines.len() {
        out.warn(&format!("{STILL_HELD}: correct the list, and run this command again"));
        return Ok(Outcome::Unfinished);
    }
    Ok(Outcome::Done)
}

fn as_void(line: &Line) -> Option<(HandId, &pb::VoidHandRequest)> {
    let Action::Call(Call::VoidHand(request)) = &line.action else { return None };
    Some((HandId(uuid::Uuid::try_parse(&request.hand_id).ok()?.into_bytes()), request))
}

/// Returns the hands that a dealer could continue with cards that the players may know.
async fn find_playable_hands(dealer: &Dealer, out: &dyn Output) -> Result<Vec<HandId>, DealerError> {
    let mut playable = Vec::new();
    for hand in read_open_hands(dealer).await? {
        match hand.waits {
            Ok(PendingStep::Player(_) | PendingStep::Cuts(_)) => playable.push(hand.id),
            Ok(PendingStep::Settle(_)) => {}
            // No dealer can load this hand either, and one damaged table must not keep the whole room closed.
            Err(
                DealerError::Corrupt(_)
                | DealerError::Store(
                    StoreError::Corrupt(_) | StoreError::MissingMonth(_) | StoreError::RejectedChange(_),
                ),
            ) => out.warn(&format!(
                "warning: hand {} is damaged, so it stays open, and nobody can play it. Its cards may be known: if you \
                 repair it, void it before play resumes",
                hand.id
            )),
            Err(error) => return Err(error),
        }
    }
    Ok(playable)
}

/// A hand is not voided without its key unless the operator asks for it, because the key may only have been forgotten.
fn advise_on_playable_hands(hands: &[HandId], out: &dyn Output) {
    out.say(
        "Name the missing deck keys with --key-file. Only if they are lost for good, insert the following at the top \
         of the list. The evidence of these hands can then never prove their cards.",
    );
    for hand in hands {
        let (id, reason) = (json!(hand.to_string()), json!(VOID_REASON));
        say!(out, r#"{{"call": "VoidHand", "handId": {id}, "reason": {reason}, "requestId": "void-after-restore"}}"#);
    }
    out.warn(&format!("{STILL_HELD}, because hands whose cards may be known are not voided"));
}

/// Checks that the log is one that these keys have signed. Returns `None` for a room that does not sign its log.
async fn verify_log(store: &dyn Store, roots: &[Signer]) -> anyhow::Result<Option<VerifiedLog>> {
    if !roots.is_empty() {
        return VerifiedLog::read(store, roots).await.map(Some).map_err(explain_log_error);
    }
    if store.parts().log.read_log_state().await?.checkpoint.is_some() {
        bail!(
            "the log is signed, but no log key was given, so nothing was changed. Add --tlog-key-file, or the dealer's \
             --config. If the key is lost, run `razz-dealer recover --hold`, create a key with a new name with \
             `razz-dealer tlog new-key`, and run `razz-dealer tlog start` with it"
        );
    }
    Ok(None)
}

/// Starts the log that follows a restore. It needs a new name, because the old log has lost signed entries. The new
/// verifier keys are published before anything is signed with them.
async fn start_new_log(
    store: &Arc<dyn Store>,
    old: &VerifiedLog,
    log_keys: &dyn LogKeys,
    time: Micros,
    out: &dyn Output,
) -> anyhow::Result<()> {
    let keys = keys_for_release(log_keys.current(), time);
    log_keys.publish(&keys)?;
    for key in &keys {
        say!(out, "new verifier key: {}", key.verifier());
    }

    old.sign_successor(Arc::clone(store), keys).await.map_err(explain_log_error)?;
    out.say("The new log is started. Publish its verifier key beside the older ones, and tell the watchers.");
    Ok(())
}

fn explain_log_error(error: LogError) -> anyhow::Error {
    match error {
        // The `StoreError` determines the exit code, and `LogError::Store` would hide it from the error chain.
        LogError::Store(error) => error.into(),
        LogError::Forked(why) => ForkedLog(why).into(),
        _ => anyhow!(
            "the database has no checkpoint that these log keys have signed, so nothing was changed. If you have \
             rotated the key since the backup, name the key file and then its .old file, each with --tlog-key-file. \
             Otherwise, check the database with `razz-dealer reconcile`. To accept its log as it is, run `razz-dealer \
             tlog start`, which signs it under a new name, and then this command again"
        ),
    }
}

/// Returns the time of a release, which names the new log. If the clock is behind an earlier release, the time is
/// random, because two restores of one backup would otherwise choose the same name.
fn choose_time(now: Micros, latest: Option<Micros>, random: [u8; 3]) -> Micros {
    let [high, middle, low] = random;
    let offset = 1 + i64::from(u32::from_be_bytes([0, high, middle, low]));
    latest.filter(|latest| *latest >= now).map_or(now, |latest| Micros(latest.0.saturating_add(offset)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn release_is_later_than_all_earlier_ones_even_if_the_clock_is_behind() {
        let choose = |latest: Option<i64>, random| choose_time(Micros(100), latest.map(Micros), [0, 0, random]).0;

        assert_eq!([choose(None, 7), choose(Some(99), 7)], [100, 100]);
        assert_eq!([choose(Some(100), 0), choose(Some(500), 0), choose(Some(500), 7)], [101, 501, 508]);
    }
}

//! `recover --resume`: makes a restored database safe to serve, and ends its hold.
//!
//! The hold ends with the last write, and every earlier write can be repeated. So a run can be killed at any time.

use std::path::Path;
use std::sync::Arc;

use anyhow::bail;
use serde_json::json;

use super::hands::{VOID_REASON, read_open_hands, recover_hands};
use super::lines::{Action, Line, read_list};
use super::release::LogKeyFiles;
use super::shared::LOST_HANDS_WARNING;
use super::{CALLER, RecoverArgs, hold, load_deck_keys, release, repeat, stop};
use crate::cli::args::database::require_unique_keys;
use crate::cli::exit::{CLEAN, FINDING, UNAVAILABLE};
use crate::cli::output::warn;
use crate::config::DatabaseUrl;
use crate::dealer::{Dealer, DealerError, Decks, PendingStep};
use crate::fairness::SealingKeys;
use crate::grpc::{Call, StaffClient};
use crate::history::rfc3339;
use crate::ledger::HandId;
use crate::record::Micros;
use crate::store::{Store, StoreError};
use crate::tlog::hold::{Guard, Witness};
use crate::world::World;

const STILL_HELD: &str = "the room is still held";

/// Everything that the command reads before it opens the database.
pub(super) struct Restore {
    lines: Vec<Line>,
    deck_keys: SealingKeys,
    log_keys: LogKeyFiles,
    witness: Option<Witness>,
}

impl Restore {
    pub fn read_inputs(args: &RecoverArgs, url: &DatabaseUrl, list: &Path) -> anyhow::Result<Restore> {
        Ok(Restore {
            lines: read_list(list)?,
            deck_keys: load_deck_keys(url, &args.keys)?,
            log_keys: LogKeyFiles::load(url, &args.log_keys)?,
            witness: args.load_witness(url),
        })
    }

    pub async fn run(self, store: Arc<dyn Store>) -> anyhow::Result<u8> {
        let Restore { lines, deck_keys, log_keys, witness } = self;
        let witnessed_release = witness.as_ref().and_then(|witness| witness.release);

        let stamps = store.parts().stamps.read_stamps().await?;
        if Guard::new(Arc::clone(&store), witness, None).inspect().await?.is_none() {
            bail!(describe_missing_hold(stamps.last_release()));
        }
        hold::require_finished_upgrade(&*store).await?;
        require_unique_keys(&*store).await?;
        let log = log_keys.verify_log(&store).await?;

        // A hold that is only a suspicion could be ended with `--moved`, and does not stop the other dealers.
        if stamps.lost.is_none() {
            hold::store_hold(&*store).await?;
        }

        let dealer = Arc::new(Dealer::new(Arc::clone(&store), World::system(), deck_keys, Decks::OsEntropy));
        let code = Box::pin(repair(&dealer, &lines)).await?;
        if code != CLEAN {
            return Ok(code);
        }

        let earlier = [stamps.last_release(), witnessed_release, log.as_ref().and_then(|log| log.release)];
        let time = release::choose_time(dealer.time(), earlier.into_iter().flatten().max(), World::system().random()?);
        if let Some(log) = log {
            log_keys.start_new_log(&store, &log, time).await?;
        }
        store.parts().stamps.replace_stamps(Some(time)).await?;

        say!("the hold has ended, and play is stopped");
        say!("Start the dealers, unless they are waiting. When your platform is ready, run `razz-dealer resume-play`.");
        Ok(CLEAN)
    }
}

fn describe_missing_hold(last_release: Option<Micros>) -> String {
    let ended = last_release.map(|time| format!(" A restore ended its last hold at {}.", rfc3339(time)));
    format!(
        "the room is not held, so nothing was changed.{} To begin a restore, run `razz-dealer recover --hold`",
        ended.unwrap_or_default()
    )
}

/// Stops play, voids the unfinished hands, and repeats the list. Returns the exit code.
async fn repair(dealer: &Arc<Dealer>, lines: &[Line]) -> anyhow::Result<u8> {
    if lines.iter().any(Line::is_seizure) {
        warn(LOST_HANDS_WARNING);
    }

    // Each run makes a new stop, because the backup may have an earlier restore's stop, which was lifted.
    stop::stop_play(dealer, &stop::build_request(None, None)?).await?;

    if recover_hands(dealer, false, Some(Micros(i64::MAX))).await? == UNAVAILABLE {
        warn(&format!("{STILL_HELD}: run this command again"));
        return Ok(UNAVAILABLE);
    }
    let mut playable = find_playable_hands(dealer).await?;
    playable.retain(|hand| !lines.iter().any(|line| is_void_of(line, *hand)));
    if !playable.is_empty() {
        advise_on_playable_hands(&playable);
        return Ok(FINDING);
    }

    let client = StaffClient::new(Arc::clone(dealer), CALLER);
    let done = repeat::repeat_lines(&client, lines).await?;
    say!("{done} of {} requests are done", lines.len());
    if done < lines.len() {
        warn(&format!("{STILL_HELD}: correct the list, and run this command again"));
        return Ok(FINDING);
    }
    Ok(CLEAN)
}

/// Returns the hands that a dealer could continue with cards that the players may know.
async fn find_playable_hands(dealer: &Dealer) -> Result<Vec<HandId>, DealerError> {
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
            ) => warn(&format!(
                "warning: hand {} is damaged, so it stays open, and nobody can play it. Its cards may be known: if you \
                 repair it, void it before play resumes",
                hand.id
            )),
            Err(error) => return Err(error),
        }
    }
    Ok(playable)
}

fn is_void_of(line: &Line, hand: HandId) -> bool {
    matches!(&line.action, Action::Call(Call::VoidHand(request)) if request.hand_id == hand.to_string())
}

/// A hand is not voided without its key unless the operator asks for it, because the key may only have been forgotten.
fn advise_on_playable_hands(hands: &[HandId]) {
    say!(
        "Name the missing deck keys with --key-file. Only if they are lost for good, insert the following at the top \
         of the list. The evidence of these hands can then never prove their cards."
    );
    for hand in hands {
        let (id, reason) = (json!(hand.to_string()), json!(VOID_REASON));
        say!(r#"{{"call": "VoidHand", "handId": {id}, "reason": {reason}, "requestId": "void-after-restore"}}"#);
    }
    warn(&format!("{STILL_HELD}, because hands whose cards may be known are not voided"));
}

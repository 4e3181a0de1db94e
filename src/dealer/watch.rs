//! Streams of what happens at a table or in a hand, as one viewer may see it.

use std::mem;
use std::sync::{Arc, OnceLock};

use super::follow::Follower;
use super::place::TablePlace;
use super::step::{Step, known};
use super::{Dealer, DealerError, HandAnswer, TableAnswer};
use crate::engine::Viewer;
use crate::history::{GameEvent, KnownCards};
use crate::ledger::{HandId, TableId};
use crate::record::Tip;

/// What has happened at a table, and the table after it.
#[derive(Clone, Debug)]
pub struct TableUpdate {
    /// The table.
    pub table: TableAnswer,
    /// What has happened since the update before.
    pub events: Vec<GameEvent>,
    /// The down cards of the events that the viewer may see.
    pub known: KnownCards,
    /// Where to go on after a break.
    pub place: TablePlace,
    /// The update as a message. Many spectators get the same update, so the first of them keeps its message here.
    pub message: OnceLock<Arc<[u8]>>,
}

/// What has happened in a hand, and the hand after it.
#[derive(Clone, Debug)]
pub struct HandUpdate {
    /// The hand.
    pub hand: HandAnswer,
    /// What has happened since the update before.
    pub events: Vec<GameEvent>,
    /// The down cards that the viewer may see.
    pub known: KnownCards,
}

/// A stream of a table.
pub struct TableWatch {
    follower: Follower,
    /// The end of the last step, for heartbeats. Keeping the whole step would also keep its update in memory.
    last: Step,
    /// Whether the table is shown before somebody hears of the next step.
    shows_start: bool,
    /// The last update, if the latest hand was kept from this viewer. To make it again can take many reads.
    late: Option<Arc<TableUpdate>>,
}

/// A stream of a hand.
pub struct HandWatch {
    follower: Follower,
    hand: HandId,
    /// The last record that was sent.
    told: Tip,
    last: Option<Arc<Step>>,
    is_over: bool,
}

impl Dealer {
    /// Watches a table from now on, or from the place of an earlier update. For spectators who see the table late, it
    /// begins before the first hand that is still kept from them.
    ///
    /// # Errors
    /// If there is no such table, or its record does not lead to this place.
    pub async fn watch_table(
        self: &Arc<Dealer>,
        table: TableId,
        viewer: &Viewer,
        from: Option<TablePlace>,
    ) -> Result<TableWatch, DealerError> {
        let (mut follower, now) = self.follow(table, viewer, |now| from.unwrap_or(now)).await?;
        let backlog = &mut follower.backlog;
        let late = if from.is_none() { Box::pin(self.late_place(&now, viewer, backlog)).await? } else { None };
        if let Some(late) = late {
            follower.go_back(late, &now);
        } else if from.is_none_or(|from| from == TablePlace::of(&now)) {
            follower.begin_with(Arc::clone(&now), None);
        }
        let place = follower.place;
        let last = Step::new(place, place, now, None, Vec::new());
        Ok(TableWatch { follower, last, shows_start: late.is_some(), late: None })
    }

    /// Watches a hand from now on, or from the last record of an earlier update, until it is settled or voided.
    ///
    /// # Errors
    /// If there is no such hand, or it does not have this record.
    pub async fn watch_hand(
        self: &Arc<Dealer>,
        hand: HandId,
        viewer: &Viewer,
        from: Option<Tip>,
    ) -> Result<HandWatch, DealerError> {
        let earlier = {
            let _place = self.begin_read().await?;
            self.stored_hand(hand).await?
        };
        let (table, number, tip) = (earlier.get().table, earlier.get().hand.number(), earlier.get().cached.log.tip);
        let told = from.unwrap_or(tip);
        let begin = |now| TablePlace { hands: number, hand: Some(hand), hand_tip: told, ..now };
        let (mut follower, now) = self.follow(table, viewer, begin).await?;
        if told == tip {
            // The table also knows the clock of its latest hand.
            let is_latest = now.latest().is_some_and(|latest| latest.cached.log.tip == tip);
            follower.begin_with(now, (!is_latest).then_some(earlier));
        }
        Ok(HandWatch { follower, hand, told, last: None, is_over: false })
    }
}

impl TableWatch {
    /// Waits for the next update. If nothing happens for a while, the last one comes again without events.
    ///
    /// # Errors
    /// If the stream cannot go on.
    pub async fn next(&mut self) -> Result<Arc<TableUpdate>, DealerError> {
        let shows_start = mem::take(&mut self.shows_start);
        let news = if shows_start { None } else { self.follower.next().await? };
        let is_new = news.is_some();
        let Follower { dealer, viewer, backlog, .. } = &mut self.follower;
        if let (false, Some(late)) = (is_new, &self.late) {
            let (events, message) = (Vec::new(), OnceLock::new());
            return Ok(Arc::new(TableUpdate { events, message, ..TableUpdate::clone(late) }));
        }
        let step = news.as_deref().unwrap_or(&self.last);
        // The first step belongs to this watcher alone, and nothing has happened in it.
        let update = if is_new && step.from != step.to && step.is_public_for(viewer) {
            step.public_update(dealer, backlog).await?
        } else {
            Arc::new(Box::pin(step.update(dealer, viewer, is_new, backlog)).await?)
        };
        let is_late = step.table.is_spectator(viewer) && dealer.hides_latest(&step.table);
        self.late = is_late.then(|| Arc::clone(&update));
        self.last = step.end();
        Ok(update)
    }
}

impl HandWatch {
    /// Waits for the next update. If nothing happens for a while, the last one comes again without events. `None` after
    /// the end of the hand.
    ///
    /// # Errors
    /// If the stream cannot go on.
    pub async fn next(&mut self) -> Result<Option<HandUpdate>, DealerError> {
        let (dealer, viewer) = (Arc::clone(&self.follower.dealer), self.follower.viewer.clone());
        while !self.is_over {
            let (step, events) = match (self.follower.next().await?, &self.last) {
                (Some(step), last) if last.is_some() && step.to.hand_tip == self.told => continue,
                (Some(step), _) => {
                    let events = step.events().iter().filter(|event| event.what.is_in_hand()).cloned().collect();
                    (step, events)
                }
                (None, Some(last)) => (Arc::clone(last), Vec::new()),
                (None, None) => continue,
            };
            let Some(of) = step.hand().filter(|of| of.cached.log.id == self.hand) else { break };
            let hand = dealer.show(of, &viewer).await?;
            let known = known(Some(of), &viewer);
            self.is_over = hand.ended_at.is_some();
            self.told = hand.tip;
            self.last = Some(step);
            return Ok(Some(HandUpdate { hand, events, known }));
        }
        Ok(None)
    }
}

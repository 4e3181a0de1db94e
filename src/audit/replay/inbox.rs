//! Passes the hands of one table from a sweep to that table's replay.

use std::collections::VecDeque;
use std::sync::{Arc, OnceLock};

use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};
use tokio::sync::{OwnedSemaphorePermit, Semaphore, SemaphorePermit};

use crate::ledger::HandId;
use crate::store::{StoreError, SweptHand};

/// The permit for one range of a sweep. The sweep reads only a few ranges ahead of the slowest holder.
pub type RangePermit = Arc<OwnedSemaphorePermit>;

/// A table's hands in one range, in the order of their IDs.
pub struct Delivery {
    pub hands: VecDeque<SweptHand>,
    pub _range: RangePermit,
}

/// The answer to a replay that asks for a hand.
pub enum Arrival {
    Hand(Box<SweptHand>),
    /// The sweep has passed the hand without delivering it. It delivers no hand before this ID, or none at all.
    Passed(Option<HandId>),
}

pub struct Inbox<'a> {
    deliveries: UnboundedReceiver<Delivery>,
    current: Option<Delivery>,
    /// Thousands of replays can be under way, but only those with a turn may read, so that none waits long for a
    /// connection.
    turns: &'a Semaphore,
    turn: Option<SemaphorePermit<'a>>,
    /// The error that has ended the sweep.
    failure: &'a OnceLock<StoreError>,
}

impl<'a> Inbox<'a> {
    pub fn new(turns: &'a Semaphore, failure: &'a OnceLock<StoreError>) -> (UnboundedSender<Delivery>, Inbox<'a>) {
        let (sender, deliveries) = unbounded_channel();
        (sender, Inbox { deliveries, current: None, turns, turn: None, failure })
    }

    /// Waits until the replay may read. Fails if the sweep has failed, so that the replay ends with its findings so
    /// far.
    pub async fn wait_for_turn(&mut self) -> Result<(), StoreError> {
        if self.turn.is_none() {
            // The semaphore is never closed.
            self.turn = self.turns.acquire().await.ok();
        }
        self.failure.get().cloned().map_or(Ok(()), Err)
    }

    /// Waits until the sweep reaches a hand, and discards the hands before it.
    pub async fn take(&mut self, id: HandId) -> Result<Arrival, StoreError> {
        loop {
            if let Some(Delivery { hands, .. }) = &mut self.current {
                while hands.pop_front_if(|hand| hand.stored.id < id).is_some() {}
                if let Some(hand) = hands.pop_front_if(|hand| hand.stored.id == id) {
                    return Ok(Arrival::Hand(Box::new(hand)));
                }
                if let Some(later) = hands.front() {
                    return Ok(Arrival::Passed(Some(later.stored.id)));
                }
            }

            // A replay that waits must hold neither a range nor a turn, or the sweep could not go on.
            self.current = self.deliveries.try_recv().ok();
            if self.current.is_none() {
                self.turn = None;
                self.current = self.deliveries.recv().await;
            }
            self.wait_for_turn().await?;
            if self.current.is_none() {
                return Ok(Arrival::Passed(None));
            }
        }
    }

    /// Declines all further hands. The replay keeps its turn.
    pub fn close(&mut self) {
        self.deliveries.close();
        self.current = None;
        while self.deliveries.try_recv().is_ok() {}
    }
}

//! Queries for hand histories and lists of hands.

use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;

use tokio::task::yield_now;

use super::attribution::{Attribution, HandActors};
use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::view::{HandResponse, delay, show};
use crate::engine::{Hand, View, Viewer};
use crate::history::{GameEvent, KnownCards, replay_with_events};
use crate::ledger::{HandId, PlayerResult, results};
use crate::record::ChainedRecord;
use crate::replay::PlayedHand;
use crate::store::HandQuery;
use crate::telemetry::LineClass;

/// A hand with its full list of events.
#[derive(Clone, Debug)]
pub struct HandHistory {
    /// The current state of the hand.
    pub hand: HandResponse,
    /// The hand's events, in order.
    pub events: Vec<GameEvent>,
    /// The cards in `events` that the viewer may see.
    pub known: KnownCards,
    /// The engine's state of the hand, for looking up further details. It contains no down cards.
    pub played: Hand,
    /// The table's name when the hand was dealt. Only exports fill this in.
    pub table_name: Arc<str>,
}

/// An entry in a list of hands.
#[derive(Clone, Debug)]
pub struct ListedHand {
    /// The public view of the hand.
    pub hand: HandResponse,
    /// Each player's result, in seat order.
    pub results: Vec<PlayerResult>,
}

impl ListedHand {
    /// Creates the list entry for a finished hand.
    pub(crate) fn from_finished(played: &PlayedHand) -> ListedHand {
        let PlayedHand { start, hand, log } = played;
        let response = HandResponse {
            id: log.id,
            table: start.table,
            tip: log.tip,
            began_at: log.began_at,
            ended_at: Some(log.at),
            settles_at: None,
            clock: None,
            view: View::of(hand, &Viewer::Public, None),
            sealed: None,
            cut: None,
        };
        ListedHand { hand: response, results: results(hand) }
    }
}

/// A page of a list of hands.
#[derive(Clone, Debug)]
pub struct HandPage {
    /// The hands, newest first.
    pub hands: Vec<ListedHand>,
    /// The hand after which the next page begins, or `None` on the last page.
    pub next: Option<HandId>,
}

/// The number of hands read per batch when listing. Other calls get to run between batches.
const BATCH: usize = 20;

#[doc(hidden)]
impl Dealer {
    /// Returns a page of the hands that match `query`, including hands still in play.
    ///
    /// A hand with damaged records is logged and omitted, so that it does not block the rest of the list.
    /// [`Dealer::hand_history`] returns the error for such a hand.
    ///
    /// # Errors
    /// If the store fails.
    pub async fn list_hands(
        &self,
        query: &HandQuery,
        after: Option<HandId>,
        limit: u32,
    ) -> Result<HandPage, DealerError> {
        Ok(self.hand_page(query, after, limit).await?.0)
    }

    /// Like [`Dealer::list_hands`], but also returns the omitted damaged hands and, for each voided hand, who voided
    /// it.
    pub(crate) async fn hand_page(
        &self,
        query: &HandQuery,
        after: Option<HandId>,
        limit: u32,
    ) -> Result<(HandPage, Vec<HandId>, BTreeMap<HandId, Attribution>), DealerError> {
        let ids = {
            let _permit = self.state.permits.acquire_list().await?;
            self.state.store.hands(query, after, limit).await?
        };
        let next = if ids.len() >= limit as usize { ids.last().copied() } else { None };

        let mut hands = Vec::with_capacity(ids.len());
        let mut damaged = Vec::new();
        let mut voids = BTreeMap::new();
        for ids in ids.chunks(BATCH) {
            let read = {
                let _permit = self.state.permits.acquire_list().await?;
                self.read_hand_records(ids).await?
            };

            // Replaying is slow, so let other calls run first.
            yield_now().await;
            for (&id, records) in ids.iter().zip(read) {
                let last = records.as_ref().ok().and_then(|records| records.last());
                if let Some(actor) = last.and_then(Attribution::from_void_record) {
                    voids.insert(id, actor);
                }
                match records.and_then(|records| self.build_list_entry(id, &records)) {
                    Ok(listed) => hands.push(listed),
                    Err(error) => {
                        if LineClass::Storage.admit("HAND_UNREADABLE", &id.to_string()) {
                            tracing::error!(hand = %id, %error, "omitting an unreadable hand from the list");
                        }
                        damaged.push(id);
                    }
                }
            }
        }

        // For open hands, the store checks only whether the player is seated at the table. Drop the hands in which they
        // were not dealt in.
        if let Some(player) = &query.player {
            hands.retain(|listed| listed.results.iter().any(|result| result.player == *player));
        }
        Ok((HandPage { hands, next }, damaged, voids))
    }

    /// Returns the records of each hand. A damaged hand gets an error in place of its records.
    pub(super) async fn read_hand_records(
        &self,
        ids: &[HandId],
    ) -> Result<Vec<Result<Vec<ChainedRecord>, DealerError>>, DealerError> {
        let store = &self.state.store;
        let mut all: Option<BTreeMap<_, _>> = match store.records_of(ids).await {
            // One damaged row fails the whole read, so fall back to reading each hand separately.
            Err(error) if error.is_damage() => None,
            records => Some(records?.into_iter().collect()),
        };

        let mut each = Vec::with_capacity(ids.len());
        for &id in ids {
            let records = match &mut all {
                Some(all) => Ok(all.remove(&id)),
                None => store.records_of(&[id]).await.map(|mut one| one.pop().map(|(_, records)| records)),
            };
            each.push(match records {
                Err(damage) if damage.is_damage() => Err(damage.into()),
                records => records?.ok_or_else(|| DealerError::Corrupt(format!("hand {id}: its records are missing"))),
            });
        }
        Ok(each)
    }

    fn build_list_entry(&self, id: HandId, records: &[ChainedRecord]) -> Result<ListedHand, DealerError> {
        let loaded = self.state.replay_hand(id, records, Duration::ZERO)?;
        let hand = loaded.as_borrowed();
        Ok(ListedHand { results: results(&hand), hand: HandResponse::for_viewer(hand, &Viewer::Public, None) })
    }

    /// Returns the history of a hand from start to settlement, as this viewer may see it.
    ///
    /// # Errors
    /// If there is no such hand, or it cannot be read.
    pub async fn hand_history(&self, id: HandId, viewer: &Viewer) -> Result<HandHistory, DealerError> {
        let _permit = self.state.permits.acquire_hand_read(id, self.state.store.now()).await?;
        // Always use the stored records, so that the events and the hand state describe the same moment.
        let stored = self.state.read_hand_records(id).await?;
        match self.build_history(id, &stored.records, stored.idle, viewer).await {
            // A spectator gets only the part of the hand whose delay has passed.
            Err(DealerError::HandUnknown(_)) => {
                let whole = self.state.replay_hand(id, &stored.records, stored.idle)?;
                let part = delay::load_visible_records(&self.state, whole.as_borrowed(), viewer).await?;
                self.build_history(id, &part.unwrap_or(stored.records), Duration::ZERO, viewer).await
            }
            history => history,
        }
    }

    /// Returns the public history of a hand, and who is responsible for each event.
    pub(crate) async fn history_with_actors(&self, id: HandId) -> Result<(HandHistory, HandActors), DealerError> {
        let _permit = self.state.permits.acquire_hand_read(id, self.state.store.now()).await?;
        let stored = self.state.read_hand_records(id).await?;
        let history = self.build_history(id, &stored.records, stored.idle, &Viewer::Public).await?;
        Ok((history, Box::pin(self.attribute_hand_records(&stored.records)).await?))
    }

    /// Builds a hand's history from its records.
    pub(super) async fn build_history(
        &self,
        id: HandId,
        records: &[ChainedRecord],
        idle: Duration,
        viewer: &Viewer,
    ) -> Result<HandHistory, DealerError> {
        let (played, events) = replay_with_events(id, records).map_err(|why| DealerError::from_hand_error(id, &why))?;
        let loaded = self.state.wrap_replayed_hand(played, idle);
        let played = loaded.as_borrowed();
        delay::check_hand_visible(&self.state, played, viewer).await?;
        let hand = show::hand_view(&self.state, played, viewer).await?;
        let known = show::known_cards(played, viewer);
        Ok(HandHistory { hand, events, known, played: Hand::clone(&played), table_name: Arc::default() })
    }
}

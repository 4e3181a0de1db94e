//! Queries for the current state of hands.

use std::time::Duration;

use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::state::{BorrowedHand, LoadedHand};
use crate::dealer::view::{HandResponse, delay, show};
use crate::engine::{Seat, SeatSet, Viewer};
use crate::ledger::{HandId, TableId};
use crate::record::Micros;

/// The number of open hands read per page.
const PAGE: u32 = 100;

/// An entry in the list of hands that are not yet settled or voided.
#[derive(Debug)]
pub struct OpenHand {
    /// The ID of the hand's table.
    pub table: TableId,
    /// The ID of the hand.
    pub id: HandId,
    /// The hand's number at its table.
    pub hand: u64,
    /// The next step that the hand is waiting for, or the error from loading its records.
    pub waits: Result<PendingStep, DealerError>,
    /// Whether this dealer lacks the deck key that it needs to reveal the deck at settlement.
    pub needs_key: bool,
}

/// The next step that an open hand is waiting for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum PendingStep {
    /// The hand is waiting for the player in this seat to act.
    Player(Seat),
    /// The hand is waiting for a `Settle` call. Holds the time at which the dealer will settle it automatically.
    Settle(Micros),
    /// The hand is waiting for these seats to cut.
    Cuts(SeatSet),
}

#[doc(hidden)]
impl Dealer {
    /// Returns the ID of a hand's table, and the hand's number at that table.
    ///
    /// # Errors
    /// [`DealerError::HandUnknown`] if there is no such hand.
    pub async fn locate(&self, hand: HandId) -> Result<(TableId, u64), DealerError> {
        if let Some(found) = self.state.cache.locate_hand(hand) {
            return Ok(found);
        }
        let _permit = self.state.permits.acquire_hand_read(hand, self.state.store.now()).await?;
        let stored = self.state.load_hand(hand).await?;
        Ok((stored.as_borrowed().table, stored.as_borrowed().number()))
    }

    /// Returns the current state of a hand, or its final state if it has ended.
    ///
    /// # Errors
    /// If there is no such hand.
    pub async fn hand(&self, hand: HandId, viewer: &Viewer) -> Result<HandResponse, DealerError> {
        let _permit = self.state.permits.acquire_hand_read(hand, self.state.store.now()).await?;
        let mut cached = self.state.snapshot_with_hand(hand).await?;
        let stored = if cached.is_none() { Some(self.state.load_hand(hand).await?) } else { None };
        let stored = stored.as_ref().map(LoadedHand::as_borrowed);
        if let Some(open) = stored.filter(|stored| stored.is_open()) {
            // Also load the table, because an open hand's clock depends on it.
            cached = Some(self.state.snapshot(open.table).await?);
        }

        let latest = cached.as_ref().and_then(|cached| cached.latest_hand()).filter(|latest| latest.log.id == hand);
        let found = latest.or(stored).ok_or(DealerError::HandUnknown(hand))?;
        if let Some(table) = &cached {
            self.state.take_over_expired_turn(table);
        }

        if let Some(part) = delay::load_visible_records(&self.state, found, viewer).await? {
            let table = self.state.snapshot(found.table).await?;
            let released = self.state.replay_hand(hand, &part, Duration::ZERO)?;
            return show::delayed_hand_view(&self.state, &table, released.as_borrowed(), viewer).await;
        }

        match found.latest_of.filter(|table| delay::delays_unary_calls(table, viewer)) {
            Some(table) => show::delayed_hand_view(&self.state, table, found, viewer).await,
            None => show::hand_view(&self.state, found, viewer).await,
        }
    }

    /// Whether this dealer lacks the key with which a hand's deck is encrypted.
    pub(crate) async fn lacks_deck_key(&self, hand: HandId) -> Result<bool, DealerError> {
        Ok(self.state.store.deck(hand).await?.is_some_and(|deck| !self.has_key(&deck.key_id)))
    }

    /// Returns a page of open hands ordered by table, and the table after which the next page begins.
    ///
    /// # Errors
    /// If the store fails. If a table's records are damaged, the error is returned in its [`OpenHand`] instead.
    pub async fn open_hands(&self, after: Option<TableId>) -> Result<(Vec<OpenHand>, Option<TableId>), DealerError> {
        let page = self.state.store.open_hands(after, PAGE).await?;
        let next = page.last().map(|open| open.table);

        let mut hands = Vec::with_capacity(page.len());
        for open in page {
            let table = open.table;
            let id = open.hand;
            let hand = open.number;
            match self.state.load_hand_by_number(table, hand).await {
                Ok(loaded) => {
                    let needs_key =
                        loaded.as_borrowed().opening().settings.open_decks && self.lacks_deck_key(id).await?;
                    let waits = pending_step(loaded.as_borrowed());
                    hands.extend(waits.map(|waits| OpenHand { table, id, hand, waits: Ok(waits), needs_key }));
                }
                Err(error) if error.is_outage() => return Err(error),
                Err(error) => hands.push(OpenHand { table, id, hand, waits: Err(error), needs_key: false }),
            }
        }

        Ok((hands, next))
    }
}

/// Returns what the hand is waiting for, or `None` if it has ended in the meantime.
fn pending_step(hand: BorrowedHand<'_>) -> Option<PendingStep> {
    let cuts = hand.cut_deadline().map(|_| PendingStep::Cuts(hand.missing_cuts()));
    hand.waits_for().map(PendingStep::Player).or(cuts).or_else(|| hand.settles_at().map(PendingStep::Settle))
}

//! The present state of hands.

use std::time::Duration;

use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::state::{HandAt, LoadedHand};
use crate::dealer::view::{HandAnswer, delay, show};
use crate::engine::{Seat, SeatSet, Viewer};
use crate::ledger::{HandId, TableId};
use crate::record::Micros;

/// How many open hands are read at once.
const PAGE: u32 = 100;

/// An open hand.
#[derive(Debug)]
pub struct OpenHand {
    /// Its table.
    pub table: TableId,
    /// Its id.
    pub id: HandId,
    /// Its number.
    pub hand: u64,
    /// What it waits for, or what is wrong with its records.
    pub waits: Result<Waits, DealerError>,
    /// The settlement should open the deck, and this dealer does not have its key.
    pub needs_key: bool,
}

/// What an open hand waits for.
#[derive(Clone, Copy, PartialEq, Eq, Debug)]
pub enum Waits {
    /// For a player's action.
    Player(Seat),
    /// For Settle, or until this time, when the dealer settles it.
    Settle(Micros),
    /// For the cuts of these seats.
    Cuts(SeatSet),
}

impl Dealer {
    /// The table of a hand, and the hand's number there.
    ///
    /// # Errors
    /// [`DealerError::HandUnknown`] if there is no such hand.
    pub async fn locate(&self, hand: HandId) -> Result<(TableId, u64), DealerError> {
        if let Some(found) = self.state.cache.locate(hand) {
            return Ok(found);
        }
        let _permit = self.state.permits.hand(hand, self.state.store.now()).await?;
        let stored = self.state.load_hand(hand).await?;
        Ok((stored.get().table, stored.get().number()))
    }

    /// The present state of a hand, or how it ended.
    ///
    /// # Errors
    /// If there is no such hand.
    pub async fn hand(&self, hand: HandId, viewer: &Viewer) -> Result<HandAnswer, DealerError> {
        let _permit = self.state.permits.hand(hand, self.state.store.now()).await?;
        let mut cached = self.state.snapshot_with_hand(hand).await?;
        let stored = if cached.is_none() { Some(self.state.load_hand(hand).await?) } else { None };
        let stored = stored.as_ref().map(LoadedHand::get);
        if let Some(open) = stored.filter(|stored| stored.is_open()) {
            // The clock of an open hand also depends on its table.
            cached = Some(self.state.snapshot(open.table).await?);
        }
        let latest = cached.as_ref().and_then(|cached| cached.latest()).filter(|latest| latest.log.id == hand);
        let found = latest.or(stored).ok_or(DealerError::HandUnknown(hand))?;
        let Some(part) = delay::visible_part(&self.state, found, viewer).await? else {
            return show::hand(&self.state, found, viewer).await;
        };
        show::hand(&self.state, self.state.replay_hand(hand, &part, Duration::ZERO)?.get(), viewer).await
    }

    /// A page of open hands, in the order of their tables, and the table after which the next page begins.
    ///
    /// # Errors
    /// If the store fails. Damaged records of one table are reported in its [`OpenHand`].
    pub async fn open_hands(&self, after: Option<TableId>) -> Result<(Vec<OpenHand>, Option<TableId>), DealerError> {
        let page = self.state.store.open_hands(after, PAGE).await?;
        let next = page.last().map(|open| open.table);
        let mut hands = Vec::with_capacity(page.len());
        for open in page {
            let (table, id, hand) = (open.table, open.hand, open.number);
            match self.state.load_hand_number(table, hand).await {
                Ok(loaded) => {
                    let needs_key = loaded.get().opening().settings.open_decks
                        && self.state.store.deck(id).await?.is_some_and(|deck| !self.has_key(&deck.key_id));
                    let waits = waits(loaded.get());
                    hands.extend(waits.map(|waits| OpenHand { table, id, hand, waits: Ok(waits), needs_key }));
                }
                Err(error) if error.is_outage() => return Err(error),
                Err(error) => hands.push(OpenHand { table, id, hand, waits: Err(error), needs_key: false }),
            }
        }
        Ok((hands, next))
    }
}

/// `None` if the hand has ended since.
fn waits(hand: HandAt<'_>) -> Option<Waits> {
    let cuts = hand.cut_deadline().map(|_| Waits::Cuts(hand.missing_cuts()));
    hand.waits_for().map(Waits::Player).or(cuts).or_else(|| hand.settles_at().map(Waits::Settle))
}

//! Builds the response for one viewer. The engine decides which cards the viewer may see. The deck is loaded only if
//! the viewer may see down cards.

use zeroize::Zeroizing;

use super::delay;
use super::response::{HandResponse, OpenedHand, TableResponse};
use crate::dealer::error::DealerError;
use crate::dealer::state::{BorrowedHand, CachedTable, LoadedHand, State};
use crate::dealer::turn::TurnClock;
use crate::engine::{CardVisibility, Micros, PerSeat, Seat, Viewer};
use crate::fairness::{HandRef, SaltedDeck, hand_over};
use crate::history::KnownCards;

/// Returns a hand as this viewer may see it. The caller must already have checked `spectator_delay`.
pub(crate) async fn hand_view(
    state: &State,
    hand: BorrowedHand<'_>,
    viewer: &Viewer,
) -> Result<HandResponse, DealerError> {
    let needs_deck = hand
        .players()
        .any(|(seat, _)| matches!(hand.sight(viewer, seat), CardVisibility::Clear | CardVisibility::Sealed(_)));
    let deck = if needs_deck {
        match state.deck_of(hand).await {
            // The deck is public, but this dealer cannot read it. Omit the down cards, so that the table remains
            // usable.
            Err(DealerError::DeckUnreadable { .. }) if *viewer == Viewer::Public => None,
            deck => Some(deck?),
        }
    } else {
        None
    };

    let sealed = match &deck {
        Some(deck) => sealed_cards(state, hand, viewer, deck)?,
        None => None,
    };
    let clock = hand.latest_of.and_then(|table| state.shown_turn_clock(table));
    Ok(HandResponse {
        clock,
        sealed,
        ..HandResponse::for_viewer(hand, viewer, deck.as_ref().map(|salted| &salted.deck))
    })
}

/// Like [`hand_view`], but for a spectator. `hand` has only released records.
///
/// The clock is delayed like the actions. The real clock would run out before the spectator sees the player act, and
/// its absence would reveal a hidden action.
///
/// The delayed clock can be wrong by `reconnect_time` if the player has since disconnected or left.
pub(crate) async fn delayed_hand_view(
    state: &State,
    table: &CachedTable,
    hand: BorrowedHand<'_>,
    viewer: &Viewer,
) -> Result<HandResponse, DealerError> {
    let mut view = hand_view(state, hand, viewer).await?;
    view.view.compare_terms(&hand, table.table.settings());

    let delay = i64::from(hand.opening().settings.spectator_delay_ms) * 1000;
    if delay > 0 {
        let began = hand.log.at;
        let delayed_now = state.countdown_time(Micros(state.now().0.saturating_sub(delay)));
        view.clock = table.table.turn_time_in(&hand, began).map(|time| TurnClock::new(began, time, delayed_now));
    }
    Ok(view)
}

/// Returns the down cards that the viewer may see. Call [`hand_view`] first, which loads the deck if necessary.
pub(crate) fn known_cards(hand: BorrowedHand<'_>, viewer: &Viewer) -> KnownCards {
    KnownCards::of(&hand, viewer, hand.deck.get().map(|salted| &salted.deck))
}

/// Returns the viewer's seat and their down cards sealed to their card key, or `None` if they have no sealed cards.
pub(crate) fn sealed_cards(
    state: &State,
    hand: BorrowedHand<'_>,
    viewer: &Viewer,
    deck: &SaltedDeck,
) -> Result<Option<(Seat, Vec<u8>)>, DealerError> {
    let own = hand.players().find_map(|(seat, player)| match hand.sight(viewer, seat) {
        CardVisibility::Sealed(key) => Some((seat, player, key)),
        CardVisibility::Open | CardVisibility::Clear | CardVisibility::Nothing => None,
    });
    let Some((seat, player, key)) = own.filter(|(_, player, _)| player.down().next().is_some()) else {
        return Ok(None);
    };

    let entropy = Zeroizing::new(state.world.random::<32>()?);
    let cards = deck.reveal(&player.down().collect::<Vec<_>>());
    let text = hand_over(&key, &entropy, HandRef(hand.log.id.0), seat, &cards);
    // A failure here means corrupt data, because `SetCardKey` rejects keys that cannot be used for sealing.
    Ok(Some((seat, text.map_err(|why| DealerError::Corrupt(format!("seat {seat}: {why}")))?)))
}

/// Returns a hand with its entire deck. Call this only for an auditor, and only after the opening has been recorded.
pub(crate) async fn load_hand_with_deck(
    state: &State,
    table: &CachedTable,
    number: u64,
) -> Result<OpenedHand, DealerError> {
    let earlier;
    let hand = if let Some(latest) = table.latest_hand().filter(|latest| latest.number() == number) {
        latest
    } else {
        earlier = state.load_hand_by_number(table.id, number).await?;
        earlier.as_borrowed()
    };

    let (secret, committed) = state.load_deck(hand).await?;
    let deck = committed.deck.clone();
    Ok(OpenedHand {
        hand: HandResponse::for_viewer(hand, &Viewer::Auditor, Some(&deck)),
        bond: hand.opening().bond,
        deck,
        secret,
        positions: hand.positions().cloned(),
    })
}

/// Returns a table as this viewer may see it: delayed for a player who is spectating, and live for everyone else.
pub(crate) async fn table_view(
    state: &State,
    table: &CachedTable,
    viewer: &Viewer,
) -> Result<TableResponse, DealerError> {
    if !delay::delays_unary_calls(table, viewer) {
        return table_view_with_hand(state, table, table.latest_hand(), viewer).await;
    }

    let mut response = Box::pin(delayed_table_view(state, table, viewer)).await?;

    // Show chips that were added during a hand only after the hand ends. Otherwise they would vanish from the view
    // whenever a new action is still delayed.
    if let Some(open) = table.latest_hand()
        && open.is_open()
        && response.hand.as_ref().is_some_and(|shown| shown.tip == open.log.tip)
        && delay::delay_ms(table, Some(&open)) > 0
    {
        delay::copy_stacks_from_hand(&mut response.chips, table, open);
    }
    Ok(response)
}

/// Returns the state of a table as spectators may see it after the delay.
///
/// Pledges are omitted whenever there is a delay. Each pledge is for one hand, so seeing it appear or disappear would
/// reveal a hidden deal.
pub(crate) async fn delayed_table_view(
    state: &State,
    table: &CachedTable,
    viewer: &Viewer,
) -> Result<TableResponse, DealerError> {
    let past = delay::spectator_state(state, table).await?;
    let shown = match past.as_ref().map_or(table.latest_hand(), |past| past.last.as_ref().map(LoadedHand::as_borrowed))
    {
        Some(hand) => Some(delayed_hand_view(state, table, hand, viewer).await?),
        None => None,
    };
    let mut response = TableResponse::from_cached(state, table, shown);

    let Some(past) = past else {
        let open = table.latest_hand().filter(|latest| latest.is_open());
        if delay::delay_ms(table, None).max(delay::delay_ms(table, open.as_ref())) > 0 {
            response.pledges = PerSeat::default();
        }
        return Ok(response);
    };
    Ok(TableResponse { chips: past.chips, next_hand: past.hands + 1, pledges: PerSeat::default(), ..response })
}

/// Returns a view of the table with `shown` as its hand. The caller must already have checked `spectator_delay`.
pub(crate) async fn table_view_with_hand(
    state: &State,
    table: &CachedTable,
    shown: Option<BorrowedHand<'_>>,
    viewer: &Viewer,
) -> Result<TableResponse, DealerError> {
    let shown = match shown {
        Some(shown) => {
            let mut response = hand_view(state, shown, viewer).await?;
            response.view.compare_terms(&shown, table.table.settings());
            Some(response)
        }
        None => None,
    };
    Ok(TableResponse::from_cached(state, table, shown))
}

//! Turns the effect of a command into a commit, and computes the resulting table.

use std::sync::Arc;

use super::context::RequestContext;
use crate::dealer::error::DealerError;
use crate::dealer::state::{BorrowedHand, CachedHand, CachedTable, NextDeck, State};
use crate::engine::{Chips, Event, PlayerId, TableEvent};
use crate::fairness::{DeckSecret, Node};
use crate::ledger::{HandId, Transfer, results, transfer_of};
use crate::record::{ChainedRecord, HandRecord, HandStart, OpenDeck, Origin, Proof, Stream, TableRecord, WalletRecord};
use crate::store::{Act, Commit, Deal, End, LatestHand, NewTransfer, StoredWallet, TableChange, idle_check_delay_ms};

/// A commit and the resulting table. A table is large, so it is built on the heap and never moved.
pub(super) type Prepared = (Commit, Arc<CachedTable>);

/// Prepares the commit that deals the next hand.
pub(super) async fn prepare_deal(
    state: &State,
    cached: &CachedTable,
    origin: Origin,
    events: Vec<Event>,
    deck: NextDeck,
) -> Result<Prepared, DealerError> {
    let mut after = Arc::new(cached.clone());
    let next = Arc::make_mut(&mut after);
    let id = deck.hand;
    next.latest = Some(CachedHand::new(id, deck.deck));
    next.stored = Some(LatestHand { id, is_open: true });

    let start = HandStart { table: cached.id, table_tip: cached.tip, previous_hand: cached.last_hand };
    // If the antes put all players all-in, the hand ends before anyone can act. Its settlement still gets a separate
    // record.
    let (settlement, events): (Vec<Event>, Vec<Event>) =
        events.into_iter().partition(|event| matches!(event, Event::HandSettled { .. }));
    let record = append_hand_record(state, next, events, Some(start), &origin, None).await?;

    let end = if settlement.is_empty() {
        None
    } else {
        let origin = RequestContext::for_settlement().build_origin(origin.request_hash, origin.at);
        let record = append_hand_record(state, next, settlement, None, &origin, Some(&deck.secret)).await?;
        Some(end_hand(next, id, record))
    };

    let deal = Deal {
        table: cached.id,
        table_hash: cached.tip.hash,
        number: next.table.hand().number(),
        hand: id,
        record,
        deck: deck.sealed,
        wake_after_ms: idle_check_delay_ms(next.table.hand().opening()),
        end,
    };
    Ok((Commit::Deal(Box::new(deal)), after))
}

/// Prepares the commit that adds events to the latest hand.
pub(super) async fn prepare_hand_commit(
    state: &State,
    cached: &CachedTable,
    origin: Origin,
    events: Vec<Event>,
) -> Result<Prepared, DealerError> {
    let mut after = Arc::new(cached.clone());
    let next = Arc::make_mut(&mut after);
    let record = append_hand_record(state, next, events, None, &origin, None).await?;

    let Some(latest) = &next.latest else {
        return Err(DealerError::HandArchived { table: cached.id, hand: cached.table.hand().number() });
    };
    let hand = latest.log.id;
    let commit = if next.table.hand().is_open() {
        Commit::Act(Act { hand, record })
    } else {
        Commit::End(Box::new(end_hand(next, hand, record)))
    };
    Ok((commit, after))
}

/// Applies events to the latest hand, and appends their record to its hash chain.
async fn append_hand_record(
    state: &State,
    next: &mut CachedTable,
    events: Vec<Event>,
    start: Option<HandStart>,
    origin: &Origin,
    new_deck: Option<&DeckSecret>,
) -> Result<ChainedRecord, DealerError> {
    let was_over = start.is_none() && next.table.hand().is_played_out();
    for event in &events {
        next.table.apply_to_hand(event).map_err(DealerError::Broken)?;
    }

    let Some(hand) = next.latest_hand() else {
        return Err(DealerError::HandArchived { table: next.id, hand: next.table.hand().number() });
    };
    let proof = build_proof(state, hand, was_over, &events, new_deck).await?;
    let record = HandRecord { origin: origin.clone(), start, events, proof };

    let latest = next.latest.as_mut().ok_or(DealerError::Busy)?;
    let sealed = state.chain(&Stream::Hand(latest.log.id), latest.log.tip, &record).await?;
    latest.log.add(sealed.tip(), origin, &record.events);
    latest.moved_at = origin.at;
    Ok(sealed)
}

/// Prepares the commit for a table event, including the wallet transfer if chips move.
pub(super) async fn prepare_table_commit(
    state: &State,
    cached: &CachedTable,
    context: &RequestContext,
    origin: Origin,
    event: TableEvent,
    transfer: Option<(Transfer, &StoredWallet)>,
) -> Result<Prepared, DealerError> {
    let mut after = Arc::new(cached.clone());
    let next = Arc::make_mut(&mut after);
    next.table.apply(&event, origin.at).map_err(DealerError::Broken)?;
    next.changed_at = origin.at;

    let record = TableRecord { origin, event, state: next.table.state().clone() };
    let chained = state.chain(&Stream::Table(cached.id), cached.tip, &record).await?;
    let transfer = match transfer {
        Some((transfer, wallet)) => Some(prepare_transfer(state, transfer, wallet, context, record.origin).await?),
        None => None,
    };

    next.tip = chained.tip();
    if !record.event.is_quiet_deck_opening() {
        next.public_tip = next.tip;
    }

    let change = build_table_change(next, cached, chained, context, transfer);
    Ok((Commit::Table(Box::new(change)), after))
}

/// Builds the `TableChange` from `before` to `next`. For a new table, pass the same state as both.
pub(super) fn build_table_change(
    next: &CachedTable,
    before: &CachedTable,
    record: ChainedRecord,
    context: &RequestContext,
    transfer: Option<NewTransfer>,
) -> TableChange {
    let mut players = crate::engine::PerSeat::<Option<PlayerId>>::default();
    for (seat, occupant) in next.table.occupants() {
        players[seat] = Some(occupant.player.clone());
    }

    TableChange {
        table: next.id,
        previous: before.tip.hash,
        latest: before.stored,
        record,
        request: context.key(),
        players,
        small_bet: next.table.settings().stakes.small_bet().units(),
        seat_count: next.table.state().settings.seat_count,
        closed: next.table.is_closed(),
        deal_after_ms: next.table.state().settings.deal_after_ms,
        leaving: next.table.state().has_leavers(),
        transfer,
        currency: next.table.state().settings.currency.clone(),
        frees_seats: next.table.state().frees_seats(),
        guests: next.table.state().settings.guests.clone(),
    }
}

/// Marks the latest hand as finished in `next`, and returns the `End` to commit.
fn end_hand(next: &mut CachedTable, hand: HandId, record: ChainedRecord) -> End {
    next.stored = Some(LatestHand { id: hand, is_open: false });
    next.last_hand = record.hash;
    End { table: next.id, hand, record, results: results(next.table.hand()) }
}

/// Returns the wallet transfer that a table event causes, if any.
pub(super) fn transfer_for_event(cached: &CachedTable, event: &TableEvent) -> Option<Transfer> {
    transfer_of(&cached.table.state().settings.currency, cached.id, cached.tip.seq.next(), event)
}

/// Builds the wallet record for a transfer. Fails if the new balance would be out of range.
pub(super) async fn prepare_transfer(
    state: &State,
    transfer: Transfer,
    wallet: &StoredWallet,
    context: &RequestContext,
    origin: Origin,
) -> Result<NewTransfer, DealerError> {
    let stream = Stream::Wallet(wallet.key.clone());
    let Some(before) = Chips::new(wallet.balance) else {
        return Err(DealerError::Corrupt(format!("the {stream} holds {}", wallet.balance)));
    };
    let balance = transfer.balance_after(before);

    // Call `chain`, which checks the record format, before checking the balance. During an upgrade, a wallet in a new
    // currency cannot be funded, so an error about its balance would mislead.
    let record = WalletRecord { origin, transfer, balance: balance.unwrap_or(Chips::ZERO) };
    let chained = state.chain(&stream, wallet.tip, &record).await?;

    let WalletRecord { transfer, .. } = record;
    match balance {
        Some(_) => Ok(NewTransfer { previous: wallet.tip.hash, record: chained, transfer, request: context.key() }),
        None if transfer.kind.is_gain() => Err(DealerError::ChipLimit),
        None => {
            Err(DealerError::BalanceTooLow { key: wallet.key.clone(), balance: wallet.balance, needed: transfer.chips })
        }
    }
}

/// Builds the proof for `events`, which have already been applied to `hand`. `was_over` is whether play had ended
/// before these events. `new_deck` is the deck of a hand that is not stored yet.
///
/// A hand can be settled or voided without the key to its deck, so a lost key never locks up chips. The record then
/// only lacks its proof. An action does need the key, because it needs the deck itself.
pub(super) async fn build_proof(
    state: &State,
    hand: BorrowedHand<'_>,
    was_over: bool,
    events: &[Event],
    new_deck: Option<&DeckSecret>,
) -> Result<Proof, DealerError> {
    let revealed: Vec<u8> = events.iter().flat_map(Event::iter_revealed).map(|(position, _)| position).collect();
    let salts = if revealed.is_empty() { Vec::new() } else { state.deck_of(hand).await?.salts(&revealed) };

    let is_over = hand.is_played_out() || !hand.is_open();
    let nodes = if is_over && !was_over { Box::pin(multiproof_nodes(state, hand)).await? } else { Vec::new() };

    let opens =
        hand.opening().settings.open_decks && events.iter().any(|event| matches!(event, Event::HandSettled { .. }));
    let deck = match new_deck {
        _ if !opens => None,
        Some(secret) => Some(reveal_secret(secret)),
        None => Box::pin(load_open_deck(state, hand)).await?,
    };
    Ok(Proof { salts, nodes, deck })
}

/// Returns the Merkle nodes that link the leaves of all revealed cards to the deck root.
async fn multiproof_nodes(state: &State, hand: BorrowedHand<'_>) -> Result<Vec<Node>, DealerError> {
    let Some(deck) = none_if_unreadable(state.deck_of(hand).await)? else { return Ok(Vec::new()) };
    let positions: Vec<u8> = hand.revealed().collect();
    // This fails only if no card was revealed.
    Ok(deck.multiproof_nodes(&positions).unwrap_or_default())
}

async fn load_open_deck(state: &State, hand: BorrowedHand<'_>) -> Result<Option<OpenDeck>, DealerError> {
    let loaded = none_if_unreadable(state.load_deck(hand).await)?;
    Ok(loaded.map(|(secret, _)| reveal_secret(&secret)))
}

fn reveal_secret(secret: &DeckSecret) -> OpenDeck {
    match secret {
        DeckSecret::Seed(seed) => OpenDeck::Seed(*seed.bytes()),
        DeckSecret::Script { deck, salts } => {
            OpenDeck::Script { order: deck.order().to_vec(), salts_key: *salts.bytes() }
        }
    }
}

/// Converts an unreadable deck into `None` and logs a warning. The record then has no proof.
fn none_if_unreadable<T>(read: Result<T, DealerError>) -> Result<Option<T>, DealerError> {
    match read {
        Ok(read) => Ok(Some(read)),
        Err(error @ DealerError::DeckUnreadable { .. }) => {
            tracing::warn!(%error, "ending a hand without a proof of its cards, because its deck cannot be read");
            Ok(None)
        }
        Err(error) => Err(error),
    }
}

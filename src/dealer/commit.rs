//! From a request to a committed record. Each request is carried out once, whoever repeats it or competes with it.

use std::sync::Arc;

use super::cache::{Committing, Slot};
use super::cached_table::{CachedTable, HandAt};
use super::caller::check_caller;
use super::context::{DEALER, RequestContext};
use super::limits::{AT_ONE_TABLE, Crowd, enter};
use super::prepare::{Prepared, prepare_table, transfer};
use super::table_request::{Effect, TableRequest};
use super::{ATTEMPTS, Dealer, DealerError, ending};
use crate::engine::{Event, TableEvent};
use crate::ledger::{Seq, TableId};
use crate::record::{HandRecord, Origin, RequestHash, TableRecord};
use crate::store::{Commit, Epoch, StoreError};
use crate::telemetry::{self, Step};

/// A command that was carried out.
pub(super) struct Done {
    /// The table now.
    pub table: Arc<CachedTable>,
    /// Whether this very call did it, and not an earlier one or another dealer.
    pub is_new: bool,
    /// What happened at the table itself, now or when the request came first.
    pub event: Option<TableEvent>,
}

impl Dealer {
    /// Carries out a request, once for its request id. A repeat changes nothing.
    pub(super) async fn carry_out(
        &self,
        table: TableId,
        context: &RequestContext,
        request: &TableRequest,
    ) -> Result<Done, DealerError> {
        telemetry::describe_call(|call| call.table = Some(table.0));
        let slot = self.cache.slot(table);
        // What the dealer itself must do is never refused. Otherwise players could stop the clock with many calls.
        let _places = if context.actor == DEALER {
            None
        } else {
            Some((self.begin_command()?, enter(&slot.commands, Crowd::Table, AT_ONE_TABLE)?))
        };
        let hash = request.hash();
        let _turn = slot.turn().await?;
        check_caller()?;
        for _ in 0..ATTEMPTS {
            let attempt = self.attempt(table, &slot, context, request, hash).await;
            let Some(done) = attempt.inspect_err(|error| self.note_outage(error))? else { continue };
            if !done.is_new {
                Box::pin(self.confirm(done.table.epoch)).await?;
            }
            return Ok(done);
        }
        Err(DealerError::Busy)
    }

    /// Carries out a request on the table as it is known here. `None` if that was not the latest state: then the next
    /// attempt loads it. Everything that is rare is boxed, because it would make the future of every command larger.
    async fn attempt(
        &self,
        table: TableId,
        slot: &Arc<Slot>,
        context: &RequestContext,
        request: &TableRequest,
        hash: RequestHash,
    ) -> Result<Option<Done>, DealerError> {
        let cached = match slot.latest() {
            Some(cached) => cached,
            None => Box::pin(self.load_into(table, slot)).await?,
        };
        let deciding = Step::decide();
        telemetry::describe_call(|call| request.describe(&cached, call));
        if let Some(latest) = cached.latest()
            && request.hand() == Some(latest.hand.number())
            && let Err(other) = context.check_hand(latest.cached.log.id)
        {
            let current = Box::pin(self.current(table, slot)).await?;
            return if Arc::ptr_eq(&current, &cached) { Err(other) } else { Ok(None) };
        }
        if let Some(latest) = cached.latest()
            && request.hand() == Some(latest.hand.number())
            && let Some(seq) = latest.cached.log.requests.find(&context.actor, context.request_id.as_str())
        {
            // After a failover, the store may have lost what is cached here. Then the request is carried out again.
            let current = Box::pin(self.current(table, slot)).await?;
            if !Arc::ptr_eq(&current, &cached) {
                return Ok(None);
            }
            Box::pin(self.check_repeat(latest, seq, hash)).await?;
            return Ok(Some(Done { table: current, is_new: false, event: None }));
        }
        let effect = match self.decide(&cached, request).await {
            Ok(Some(effect)) => effect,
            unchanged => {
                // A legal action must not be refused because another dealer's action is not known here yet.
                if !Arc::ptr_eq(&Box::pin(self.current(table, slot)).await?, &cached) {
                    return Ok(None);
                }
                let event = Box::pin(self.earlier_event(table, context, request, hash)).await?;
                return match unchanged {
                    Err(refused) if event.is_none() => Err(refused.at(&cached, request, self.turn_clock(&cached))),
                    _ => Ok(Some(Done { table: cached, is_new: false, event })),
                };
            }
        };
        // An action does not conflict with changes of the table. But another dealer may have recorded a lost
        // connection, and `reconnect_time` is used before the time bank (R38).
        if matches!(&effect, Effect::Hand(events) if matches!(events[..], [Event::TimeBankUsed { .. }, ..]))
            && cached.table.hand().opening().settings.clock.reconnect_ms > 0
            && !Arc::ptr_eq(&Box::pin(self.current(table, slot)).await?, &cached)
        {
            return Ok(None);
        }
        let event = if let Effect::Table(event) = &effect { Some(event.clone()) } else { None };
        let error = match self.apply(slot, &cached, context, hash, effect, deciding).await {
            Ok(next) => return Ok(Some(Done { table: next, is_new: true, event })),
            Err(error) => error,
        };
        match error {
            DealerError::Store(StoreError::Conflict) => {
                telemetry::count_conflict();
                Ok(None)
            }
            // Another dealer has taken chips from the wallet. The next attempt says how many are left.
            DealerError::Store(StoreError::BalanceTooLow) => Ok(None),
            DealerError::Store(StoreError::ChipLimit) => Err(DealerError::ChipLimit),
            // Perhaps this very request has moved the chips before.
            DealerError::BalanceTooLow { .. }
            | DealerError::ChipLimit
            | DealerError::Store(StoreError::DuplicateRequest) => {
                let current = Box::pin(self.current(table, slot)).await?;
                let event = Box::pin(self.earlier_event(table, context, request, hash)).await?;
                if event.is_none() {
                    return Err(error);
                }
                Ok(Some(Done { table: current, is_new: false, event }))
            }
            error => Err(error),
        }
    }

    /// Commits the effect of a command, and gives the table after it.
    async fn apply(
        &self,
        slot: &Arc<Slot>,
        cached: &Arc<CachedTable>,
        context: &RequestContext,
        hash: RequestHash,
        effect: Effect,
        deciding: Step,
    ) -> Result<Arc<CachedTable>, DealerError> {
        let at = if let Effect::Deal(_, next) = &effect { next.at } else { self.now() };
        let origin = context.origin(hash, at);
        let (prepared, _turn) = match effect {
            Effect::Hand(events) => (self.prepare_hand(cached, origin, events).await?, None),
            Effect::Deal(events, deck) => (Box::pin(self.prepare_deal(cached, origin, events, *deck)).await?, None),
            Effect::Table(event) => match transfer(cached, &event) {
                None => (prepare_table(cached, context, origin, event, None)?, None),
                Some(transfer) => {
                    let turn = Box::pin(self.wallets.turn(&transfer.player)).await?;
                    let (_, wallet) = Box::pin(self.store.wallet(&transfer.player)).await?;
                    let transfer = Some((transfer, &wallet));
                    // The wait for the wallet can take seconds.
                    let origin = Origin { at: self.now(), ..origin };
                    (prepare_table(cached, context, origin, event, transfer)?, Some(turn))
                }
            },
        };
        drop(deciding);
        Ok(self.commit(slot, cached, prepared).await?)
    }

    /// Commits a command, and makes the table after it the current snapshot.
    async fn commit(
        &self,
        slot: &Arc<Slot>,
        before: &Arc<CachedTable>,
        (commit, after): Prepared,
    ) -> Result<Arc<CachedTable>, StoreError> {
        let (is_deal, is_action) = (matches!(commit, Commit::Deal(_)), matches!(commit, Commit::Act(_)));
        let news = self.feed.news_of(after.id, &commit);
        let (store, epoch, after) = (Arc::clone(&self.store), before.epoch, Arc::new(after));
        let ends_hand = ending::ends_hand(before, &after);
        let committing = Committing::begin(slot, before, Some(news), &self.timers);
        let committed = Arc::clone(&after);
        let work = async move {
            store.commit(epoch, commit).await?;
            if ends_hand {
                ending::report_finished_hand(&committed);
            }
            store.announce(committed.id);
            committing.succeed(&committed);
            Ok::<(), StoreError>(())
        };
        let done = if ends_hand {
            // In its own task, so that the hand is counted and logged even if the caller stops waiting. The task fails
            // only if the runtime stops.
            tokio::spawn(telemetry::in_current_call(work)).await.unwrap_or(Err(StoreError::OutcomeUnknown))
        } else {
            work.await
        };
        if is_action && done == Err(StoreError::Busy) {
            // The player has acted in time, and must not be timed out for it.
            self.interruptions.note(self.now());
        }
        done?;
        if is_deal {
            self.cache.weigh(&after);
        }
        Ok(after)
    }

    /// Must succeed before a repeat is answered on the strength of what was read at this epoch.
    pub(super) async fn confirm(&self, epoch: Epoch) -> Result<(), DealerError> {
        match self.store.confirm(epoch).await {
            // Another server has taken over in this moment.
            Err(StoreError::Conflict) => Err(DealerError::Busy),
            confirmed => Ok(confirmed?),
        }
    }

    /// Checks that a record of the hand comes from the same request.
    pub(super) async fn check_repeat(&self, hand: HandAt<'_>, seq: Seq, hash: RequestHash) -> Result<(), DealerError> {
        let records = self.store.hand(hand.cached.log.id).await?.records;
        // It was there a moment ago. Only a failover can take it away, and the next attempt finds out.
        let record = records.into_iter().find(|record| record.seq == seq).ok_or(DealerError::Busy)?;
        check_same(HandRecord::decode(&record.bytes)?.origin.request_hash, hash)
    }

    /// What this request has done to the table before. Requests to a hand are found in the hand.
    async fn earlier_event(
        &self,
        table: TableId,
        context: &RequestContext,
        request: &TableRequest,
        hash: RequestHash,
    ) -> Result<Option<TableEvent>, DealerError> {
        if request.hand().is_some() {
            return Ok(None);
        }
        let Some(earlier) = self.store.table_request(table, &context.key()).await? else { return Ok(None) };
        let TableRecord { origin, event, .. } = TableRecord::decode(&earlier.bytes)?;
        check_same(origin.request_hash, hash).map(|()| Some(event))
    }
}

/// A request id that was used for another request cannot be used again.
pub(super) fn check_same(earlier: RequestHash, hash: RequestHash) -> Result<(), DealerError> {
    if earlier == hash { Ok(()) } else { Err(DealerError::RequestIdReused) }
}

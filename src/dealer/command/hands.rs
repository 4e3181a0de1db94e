//! Commands that deal, play, settle or void a hand, or set the cards of a future one in a sandbox.

use super::auto_commands::execute_after_eliminations;
use super::context::RequestContext;
use super::execute;
use super::execute::{CommandResult, RequestIdScope};
use super::request::TableRequest;
use super::timely_actions::deferred_settlement;
use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::limits::lock_with_timeout;
use crate::dealer::state::{Script, Task};
use crate::dealer::view::commands::{AccessCheck, check_command_access};
use crate::dealer::view::{HandResponse, delay, guests, show};
use crate::engine::{Outcome, PlayStatus, Rejection, Viewer};
use crate::ledger::TableId;

#[doc(hidden)]
impl Dealer {
    /// Executes a request to a hand: a deal, an action and its consequences, a settlement or a void. Nothing changes if
    /// the hand is already in the requested state, or if the request is a retry. The response always shows the current
    /// state of the hand.
    ///
    /// # Errors
    /// Fails if the rules reject the request, the caller's view of the hand is stale, or no entropy is available.
    pub async fn play(
        &self,
        table: TableId,
        context: &RequestContext,
        request: &TableRequest,
        viewer: &Viewer,
    ) -> Result<HandResponse, DealerError> {
        let check = |access: AccessCheck| check_command_access(&self.state, table, context.hand, viewer, access);
        check(AccessCheck::GuestListAndDelay).await?;

        let done = match self.execute_and_settle(table, context, request).await {
            Err(DealerError::Rejected {
                why: Rejection::HandOver { hand } | Rejection::AlreadyDealt { hand }, ..
            }) => {
                return Box::pin(self.respond_for_ended_hand(table, hand, context, request, viewer)).await;
            }
            Err(refusal) if guests::leaks_table_details(&refusal) => {
                check(AccessCheck::GuestList).await?;
                return Err(refusal);
            }
            done => done?,
        };

        match done.table.latest_hand() {
            Some(latest) if request.hand() == Some(latest.number()) => {
                guests::check_hand_access(&done.table, latest, viewer).map_err(DealerError::after_commit)?;
                show::hand_view(&self.state, latest, viewer).await.map_err(DealerError::after_commit)
            }
            // The request is a retry, and another dealer has since dealt the next hand.
            _ => {
                let hand = request.hand().unwrap_or_default();
                Box::pin(self.respond_for_ended_hand(table, hand, context, request, viewer)).await
            }
        }
    }

    /// Executes a request, and then settles the hand if the settlement was deferred. At a table that settles
    /// immediately, the response to the last action must show a settled hand. This holds even if the settlement needs a
    /// separate commit, or the request is a retry.
    async fn execute_and_settle(
        &self,
        table: TableId,
        context: &RequestContext,
        request: &TableRequest,
    ) -> Result<CommandResult, DealerError> {
        let done = match request {
            TableRequest::Deal { .. } | TableRequest::DealInPause { .. } => {
                Box::pin(execute_after_eliminations(self, table, context, request)).await?
            }
            _ => execute(self, table, context, request).await?,
        };

        let Some(hand) = deferred_settlement(&done.table) else { return Ok(done) };
        let is_action_in_hand = matches!(request, TableRequest::Act { .. }) && request.hand() == Some(hand);
        if !is_action_in_hand {
            return Ok(done);
        }

        let context = RequestContext::for_settlement();
        let settle = TableRequest::Settle { hand };
        match Box::pin(execute(self, table, &context, &settle)).await {
            // Another command has voided the hand or dealt the next one.
            Err(DealerError::Rejected { .. }) => {
                Box::pin(self.state.snapshot(table)).await.map(|table| CommandResult { table, ..done })
            }
            settled => settled,
        }
        .map_err(DealerError::after_commit)
    }

    /// Handles a request for a hand in which play has ended. A retry succeeds. So does a request to settle a hand that
    /// is already settled, or to void one that is already voided.
    async fn respond_for_ended_hand(
        &self,
        table: TableId,
        hand: u64,
        context: &RequestContext,
        request: &TableRequest,
        viewer: &Viewer,
    ) -> Result<HandResponse, DealerError> {
        let epoch = self.state.snapshot(table).await?.epoch;
        let loaded = self.state.load_hand_by_number(table, hand).await?;
        let ended = loaded.as_borrowed();
        context.check_hand_id_matches(ended.log.id)?;
        delay::check_hand_visible(&self.state, ended, viewer).await?;

        if let Some(original) =
            execute::find_original_request(&self.state, RequestIdScope::Hand(ended), context, request.hash()).await?
        {
            original.confirm_durable(&self.state, epoch).await?;
            return show::hand_view(&self.state, ended, viewer).await.map_err(DealerError::after_commit);
        }

        let why = match (request, ended.outcome()) {
            (TableRequest::Deal { .. } | TableRequest::DealInPause { .. }, _) => Rejection::AlreadyDealt { hand },
            (TableRequest::Cut { player, .. }, _) => {
                let seat = ended.seat_of(player).ok_or(DealerError::NotInHand)?;
                ended.awaited_pledge(seat).err().unwrap_or(Rejection::CutTooLate { hand })
            }
            (TableRequest::Settle { .. }, Some(Outcome::Settled))
            | (TableRequest::Void { .. }, Some(Outcome::Voided(_))) => {
                return show::hand_view(&self.state, ended, viewer).await;
            }
            (_, Some(Outcome::Settled)) => Rejection::HandSettled { hand },
            (_, Some(Outcome::Voided(_))) => Rejection::HandVoided { hand },
            (_, None) => Rejection::HandOver { hand },
        };
        Err(DealerError::Rejected { why, hand: Some(ended.log.id), turn: None })
    }

    // Sets the cards of a future hand in a sandbox. Nothing is stored before the hand is dealt.

    /// Sets or replaces the script of a hand that has not been dealt.
    pub(crate) async fn script_hand(&self, table: TableId, hand: u64, script: Script) -> Result<(), DealerError> {
        let state = &*self.state;
        let Some(scripts) = &state.scripts else {
            return Err(DealerError::ScriptMismatch("only a sandbox can deal scripted hands".to_owned()));
        };

        let _permit = state.permits.try_acquire_command()?;
        let slot = state.cache.slot(table);
        // A concurrent deal holds the same lock, so it either uses this script or makes this call fail.
        let _guard = lock_with_timeout(&slot.writer).await?;
        let cached = state.snapshot_from_slot(table, &slot).await?;

        match cached.table.ready_to_deal(hand) {
            Err(why @ Rejection::AlreadyDealt { .. }) => {
                return Err(DealerError::Rejected { why, hand: state.store.hand_id(table, hand).await?, turn: None });
            }
            Err(why @ Rejection::TableClosed) => return Err(why.into()),
            // Any other reason not to deal is temporary, so accept the script.
            _ => scripts.set(&cached, hand, script)?,
        }

        if cached.scheduled_hand_task(PlayStatus::NeverStopped).is_some_and(|scheduled| scheduled.task == Task::Deal) {
            // Wake the timer, because an automatic deal may be waiting for a script that matches the seats.
            state.timers.set(table, state.now(), None);
        }
        Ok(())
    }
}

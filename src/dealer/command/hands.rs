//! Commands to a hand.

use super::chores::execute_after_eliminations;
use super::context::RequestContext;
use super::execute::{Done, execute};
use super::in_time::deferred_settlement;
use super::repeat::{self, Scope};
use super::request::TableRequest;
use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::view::commands::{Refuse, check_command};
use crate::dealer::view::{HandAnswer, delay, guests, show};
use crate::engine::{Outcome, Rejection, Viewer};
use crate::ledger::TableId;

impl Dealer {
    /// Executes a request to a hand: a deal, an action with all that follows from it, a settlement or a void. Nothing
    /// changes if the hand is already in that state, or if this request was executed before. The answer always shows
    /// the hand as it is now.
    ///
    /// # Errors
    /// If the rules refuse it, the caller has seen an older state of the hand, or there is no entropy.
    pub async fn play(
        &self,
        table: TableId,
        context: &RequestContext,
        request: &TableRequest,
        viewer: &Viewer,
    ) -> Result<HandAnswer, DealerError> {
        let check = |refuse: Refuse| check_command(&self.state, table, context.hand, viewer, refuse);
        check(Refuse::StrangersAndDelayed).await?;
        let done = match self.execute_and_settle(table, context, request).await {
            Err(DealerError::Rejected {
                why: Rejection::HandOver { hand } | Rejection::AlreadyDealt { hand }, ..
            }) => {
                return Box::pin(self.answer_ended(table, hand, context, request, viewer)).await;
            }
            Err(refusal) if guests::tells_of_table(&refusal) => {
                return check(Refuse::Strangers).await.and(Err(refusal));
            }
            done => done?,
        };
        match done.table.latest() {
            Some(latest) if request.hand() == Some(latest.number()) => {
                guests::check_hand(&done.table, latest, viewer).map_err(DealerError::after_commit)?;
                show::hand(&self.state, latest, viewer).await.map_err(DealerError::after_commit)
            }
            // This is a repeat, and another dealer has dealt the next hand.
            _ => Box::pin(self.answer_ended(table, request.hand().unwrap_or_default(), context, request, viewer)).await,
        }
    }

    /// At a table that settles at once, the answer to the last action shows a settled hand. That holds also if the
    /// settlement has a commit of its own, and for a repeat.
    async fn execute_and_settle(
        &self,
        table: TableId,
        context: &RequestContext,
        request: &TableRequest,
    ) -> Result<Done, DealerError> {
        let done = match request {
            TableRequest::Deal { .. } | TableRequest::DealInPause { .. } => {
                Box::pin(execute_after_eliminations(self, table, context, request)).await?
            }
            _ => execute(self, table, context, request).await?,
        };
        let is_action = |&hand: &u64| matches!(request, TableRequest::Act { .. }) && request.hand() == Some(hand);
        let Some(hand) = deferred_settlement(&done.table).filter(is_action) else { return Ok(done) };
        let (context, settle) = (RequestContext::of_settlement(), TableRequest::Settle { hand });
        match Box::pin(execute(self, table, &context, &settle)).await {
            // Somebody has voided the hand, or has dealt the next one.
            Err(DealerError::Rejected { .. }) => {
                Box::pin(self.state.snapshot(table)).await.map(|table| Done { table, ..done })
            }
            settled => settled,
        }
        .map_err(DealerError::after_commit)
    }

    /// The answer to a request to a hand that takes no more actions. It is no error to repeat a request, and to settle
    /// or void the hand again.
    async fn answer_ended(
        &self,
        table: TableId,
        hand: u64,
        context: &RequestContext,
        request: &TableRequest,
        viewer: &Viewer,
    ) -> Result<HandAnswer, DealerError> {
        let epoch = self.state.snapshot(table).await?.epoch;
        let earlier = self.state.load_hand_number(table, hand).await?;
        let then = earlier.get();
        context.check_hand(then.log.id)?;
        delay::check_hand(&self.state, then, viewer).await?;
        if let Some(repeat) = repeat::find(&self.state, Scope::Hand(then), context, request.hash()).await? {
            repeat.confirm(&self.state, epoch).await?;
            return show::hand(&self.state, then, viewer).await.map_err(DealerError::after_commit);
        }
        let why = match (request, then.outcome()) {
            (TableRequest::Deal { .. } | TableRequest::DealInPause { .. }, _) => Rejection::AlreadyDealt { hand },
            (TableRequest::Cut { player, .. }, _) => {
                let seat = then.seat_of(player).ok_or(DealerError::NotInHand)?;
                then.awaited_pledge(seat).err().unwrap_or(Rejection::CutTooLate { hand })
            }
            (TableRequest::Settle { .. }, Some(Outcome::Settled))
            | (TableRequest::Void { .. }, Some(Outcome::Voided(_))) => {
                return show::hand(&self.state, then, viewer).await;
            }
            (_, Some(Outcome::Settled)) => Rejection::HandSettled { hand },
            (_, Some(Outcome::Voided(_))) => Rejection::HandVoided { hand },
            (_, None) => Rejection::HandOver { hand },
        };
        Err(DealerError::Rejected { why, hand: Some(then.log.id), turn: None })
    }
}

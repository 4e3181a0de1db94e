//! Opens decks for auditors. The auditor and their reason are recorded before any card is shown.

use std::sync::Arc;

use super::context::RequestContext;
use super::execute::execute;
use super::request::TableRequest;
use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::dealer::view::{HandEvidence, OpenedHand, show};
use crate::engine::{TableCommand, Viewer};
use crate::ledger::{HandId, TableId};

/// A request to open a deck.
pub(crate) struct DeckRequest {
    pub auditor: Arc<str>,
    pub reason: Arc<str>,
    /// Whether to hide the opening from the table's watchers.
    pub quiet: bool,
    pub context: RequestContext,
}

#[doc(hidden)]
impl Dealer {
    /// Reveals the whole deck of a finished hand, after recording the auditor and their reason.
    ///
    /// # Errors
    /// Fails if the hand does not exist or is not finished, or if its deck cannot be read. In those cases nothing is
    /// recorded.
    pub async fn open_deck(
        &self,
        table: TableId,
        hand: u64,
        auditor: Arc<str>,
        reason: Arc<str>,
        context: &RequestContext,
    ) -> Result<OpenedHand, DealerError> {
        self.open_deck_with_options(
            table,
            hand,
            DeckRequest { auditor, reason, quiet: false, context: context.clone() },
        )
        .await
    }

    /// Like [`Dealer::open_deck`], but can also hide the opening from the table's watchers.
    pub(crate) async fn open_deck_with_options(
        &self,
        table: TableId,
        hand: u64,
        request: DeckRequest,
    ) -> Result<OpenedHand, DealerError> {
        let DeckRequest { auditor, reason, quiet, context } = request;
        let command = TableCommand::OpenDeck { hand, auditor, reason, quiet };
        let done = execute(self, table, &context, &TableRequest::Table(command)).await?;
        let opened =
            show::load_hand_with_deck(&self.state, &done.table, hand).await.map_err(DealerError::after_commit)?;
        context.check_hand_id_matches(opened.hand.id).map(|()| opened)
    }

    /// Returns the evidence for a hand, including its whole deck.
    pub(crate) async fn evidence_with_deck(
        &self,
        hand: HandId,
        viewer: &Viewer,
        mut request: DeckRequest,
    ) -> Result<HandEvidence, DealerError> {
        // Open the deck last. An opening is recorded permanently, so a rejected request must not cause one.
        let mut evidence = HandEvidence::collect(&self.state, self.log(), hand, viewer).await?;
        request.context.hand = Some(hand);
        evidence.add_deck(self.open_deck_with_options(evidence.table, evidence.number, request).await?);
        Ok(evidence)
    }
}

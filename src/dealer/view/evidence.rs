//! Builds a hand's evidence for one viewer: the records, their inclusion proof in the signed log, and the viewer's
//! hidden cards.

use std::time::Duration;

use super::response::OpenedHand;
use super::{delay, show};
use crate::dealer::error::DealerError;
use crate::dealer::state::{BorrowedHand, State};
use crate::engine::{CardVisibility, Rejection, Viewer};
use crate::evidence::{Evidence, Leaf, Subject};
use crate::fairness::{CardProof, DeckSecret, HandRef, Node, OpenedDeck, OpenedFrom, PATH_NODES, Root};
use crate::ledger::{HandId, TableId};
use crate::record::ChainedRecord;
use crate::tlog::{Log, LogError};

/// The contents of the evidence file for one hand and one viewer.
pub(crate) struct HandEvidence {
    pub table: TableId,
    pub number: u64,
    evidence: Evidence,
    /// Whether all down cards are public.
    is_open_to_all: bool,
    root: Root,
}

impl HandEvidence {
    /// Collects the evidence of a hand for a viewer. All checks that can reject the request happen here.
    pub(in crate::dealer) async fn collect(
        state: &State,
        log: &Log,
        id: HandId,
        viewer: &Viewer,
    ) -> Result<HandEvidence, DealerError> {
        let _permit = state.permits.acquire_list().await?;
        let records = state.read_hand_records(id).await?.records;
        check_viewer_dealt_in(state, id, &records, viewer).await?;

        let loaded = state.replay_hand(id, &records, Duration::ZERO)?;
        let hand = loaded.as_borrowed();
        let table = hand.table;
        let number = hand.number();
        let subject = Subject::Hand { table, number, hand: id };

        if hand.is_open() {
            // An open hand should not be in the log. If it is, reload the hand before reporting a mismatch, because it
            // may have just ended.
            let is_logged = !log.log_store().find_leaves(&subject).await?.is_empty();
            if is_logged && state.load_hand(id).await?.as_borrowed().is_open() {
                return Err(LogError::Differs(subject).into());
            }
            return Err(DealerError::Rejected {
                why: Rejection::HandOpen { hand: number },
                hand: Some(id),
                turn: None,
            });
        }

        // The replay computed this hash from the record bytes, so the proof covers exactly the records in the file.
        let ended = log.prove_inclusion(&Leaf { subject, hash: hand.log.tip.hash }).await?.to_string();
        let HiddenCards { cards, sealed_cards, sealed_paths } = collect_hidden_cards(state, hand, viewer).await?;

        let player = if let Viewer::Player(player) = viewer { Some(player.clone()) } else { None };
        let records = records.into_iter().map(|record| record.bytes).collect();
        let evidence = Evidence { hand: id, player, records, ended, cards, sealed_cards, sealed_paths, deck: None };
        let is_open_to_all = hand.players().any(|(seat, _)| hand.sight(&Viewer::Public, seat) == CardVisibility::Clear);
        Ok(HandEvidence { table, number, evidence, is_open_to_all, root: Root(hand.opening().bond.root) })
    }

    /// Adds the deck that an auditor has opened.
    pub(in crate::dealer) fn add_deck(&mut self, opened: OpenedHand) {
        let from = match opened.secret {
            DeckSecret::Seed(seed) => OpenedFrom::Seed(seed),
            DeckSecret::Script { salts, .. } => OpenedFrom::Script { salts },
        };
        self.evidence.deck = Some(OpenedDeck { order: opened.deck.order().to_vec(), from });
    }

    /// Returns whether the evidence contains cards that are not public.
    pub const fn is_confidential(&self) -> bool {
        let Evidence { cards, sealed_cards, deck, .. } = &self.evidence;
        !self.is_open_to_all && (!cards.is_empty() || sealed_cards.is_some() || deck.is_some())
    }

    /// Returns the contents of the evidence file.
    pub fn to_json(&self) -> String {
        self.evidence.to_json(self.root)
    }
}

/// Rejects a player who was not dealt in. Only the first record is examined, so the error reveals nothing about later
/// records.
async fn check_viewer_dealt_in(
    state: &State,
    id: HandId,
    records: &[ChainedRecord],
    viewer: &Viewer,
) -> Result<(), DealerError> {
    let first = records.get(..1).ok_or(DealerError::HandUnknown(id))?;
    let Viewer::Player(player) = viewer else { return Ok(()) };
    let begun = state.replay_hand(id, first, Duration::ZERO)?;
    if begun.as_borrowed().seat_of(player).is_some() {
        return Ok(());
    }
    // A spectator must not learn of a hand before its delay has passed.
    delay::check_hand_visible(state, begun.as_borrowed(), viewer).await?;
    Err(DealerError::NotInHand)
}

/// The down cards that a viewer may see but that were never shown publicly.
#[derive(Default)]
struct HiddenCards {
    cards: Vec<CardProof>,
    sealed_cards: Option<Vec<u8>>,
    /// The Merkle paths of the sealed cards. A path reveals nothing about its card.
    sealed_paths: Vec<[Node; PATH_NODES]>,
}

async fn collect_hidden_cards(
    state: &State,
    hand: BorrowedHand<'_>,
    viewer: &Viewer,
) -> Result<HiddenCards, DealerError> {
    let mut clear = Vec::new();
    let mut sealed = Vec::new();
    for (seat, player) in hand.players() {
        match hand.sight(viewer, seat) {
            CardVisibility::Clear => clear.extend(player.down()),
            CardVisibility::Sealed(_) => sealed.extend(player.down()),
            CardVisibility::Open | CardVisibility::Nothing => {}
        }
    }
    if clear.is_empty() && sealed.is_empty() {
        return Ok(HiddenCards::default());
    }

    let deck = match state.deck_of(hand).await {
        // A public view needs the deck only at a table that opens its decks. The evidence can do without it there,
        // because the settlement record contains the deck if the settling dealer had the key.
        Err(DealerError::DeckUnreadable { .. }) if *viewer == Viewer::Public => return Ok(HiddenCards::default()),
        deck => deck?,
    };

    clear.sort_unstable();
    let commitment = deck.commit(HandRef(hand.log.id.0));
    let proof = |position| commitment.card_proof(position).ok();
    Ok(HiddenCards {
        cards: clear.into_iter().filter_map(proof).collect(),
        sealed_cards: show::sealed_cards(state, hand, viewer, &deck)?.map(|(_, text)| text),
        sealed_paths: sealed.into_iter().filter_map(proof).map(|proof| proof.path).collect(),
    })
}

//! Creates decks, seals them for storage, and loads them again.

use std::sync::Arc;

use super::State;
use super::table::{BorrowedHand, CachedTable};
use crate::dealer::error::DealerError;
use crate::engine::{Deck, DeckOrigin, RecordedDeck};
use crate::fairness::{self, CommittedDeck, DeckSecret, HandRef, SaltsKey, SealError, Seed};
use crate::ledger::{HandId, TableId};
use crate::record::Micros;
use crate::store::{SealedDeck, StoreError, months};
use crate::world::{NoEntropy, World};

/// For how long after a hand's end a call that lacks its key is still retried, in microseconds.
const MISSING_KEY_RETRY_PERIOD: i64 = 60 * 60 * 1_000_000;

/// A function that returns the deck for a table and hand number, or `None` if the script has no deck for that hand.
pub type ScriptedDecks = Arc<dyn Fn(TableId, u64) -> Option<Deck> + Send + Sync>;

/// The source of decks. A request cannot choose it.
#[derive(Clone)]
pub enum Decks {
    /// Decks shuffled with the operating system's random numbers. This is the only source that `serve` uses.
    OsEntropy,
    /// Decks chosen by `replay`, `demo --seed` or a test. The record marks them as `SCRIPTED`.
    Scripted(ScriptedDecks),
}

impl Decks {
    /// Draws the seed of a shuffled deck. `rng-report` calls this too, so that a lab tests the dealer's own code.
    pub(crate) fn draw_seed(world: &World) -> Result<Seed, NoEntropy> {
        world.random().map(Seed::new)
    }
}

/// The deck of a hand that is about to be dealt.
pub(crate) struct NextDeck {
    /// The ID of the hand.
    pub hand: HandId,
    /// The hand's start time. The hand's ID contains the same time, so that hands are listed in the order of their
    /// recorded times.
    pub at: Micros,
    pub deck: Arc<CommittedDeck>,
    pub bond: RecordedDeck,
    /// The secret from which the deck is derived.
    pub secret: DeckSecret,
    /// The encrypted secret, as stored in the database.
    pub sealed: SealedDeck,
}

impl State {
    /// Creates the ID and the deck for a new hand.
    pub fn next_deck(&self, table: &CachedTable, hand: u64) -> Result<NextDeck, DealerError> {
        let at = self.now();
        let id = HandId(self.world.uuid_v7(at.0)?);
        let (secret, origin) = self.new_secret(table, hand)?;
        let sealed = self.seal_deck(id, hand, &secret)?;
        let deck = Arc::new(CommittedDeck::new(HandRef(id.0), secret.dealt()));
        let root = deck.root().0;
        Ok(NextDeck { hand: id, at, deck, bond: RecordedDeck { origin, root }, secret, sealed })
    }

    fn new_secret(&self, table: &CachedTable, hand: u64) -> Result<(DeckSecret, DeckOrigin), DealerError> {
        let scripted = match (&self.decks, &self.scripts) {
            (Decks::OsEntropy, None) => None,
            (Decks::OsEntropy, Some(scripts)) => scripts.next_deck(table)?,
            (Decks::Scripted(decks), _) => Some(
                decks(table.id, hand)
                    .ok_or_else(|| deck_unreadable_error(hand, "the script has no deck for this hand"))?,
            ),
        };
        Ok(match scripted {
            None => (DeckSecret::Seed(Decks::draw_seed(&self.world)?), DeckOrigin::OsEntropy),
            Some(deck) => {
                let salts = SaltsKey::new(self.world.random::<32>()?);
                (DeckSecret::Script { deck, salts }, DeckOrigin::Scripted)
            }
        })
    }

    /// Encrypts a hand's secret for the database.
    fn seal_deck(&self, id: HandId, number: u64, secret: &DeckSecret) -> Result<SealedDeck, DealerError> {
        let nonce = self.world.random::<24>()?;
        let key = self.keys.current();
        let sealed = fairness::seal(key, nonce, id.0, number, secret);
        Ok(SealedDeck { key_id: key.id().to_vec(), sealed })
    }

    /// Returns the deck of a hand, loading it on first use.
    pub async fn deck_of(&self, hand: BorrowedHand<'_>) -> Result<Arc<CommittedDeck>, DealerError> {
        if let Some(deck) = hand.deck.get() {
            return Ok(Arc::clone(deck));
        }
        let (_, deck) = self.load_deck(hand).await?;
        Ok(Arc::clone(hand.deck.get_or_init(|| Arc::new(deck))))
    }

    /// Loads a hand's secret and its deck. Fails if the deck does not match the commitment in the hand's record.
    pub async fn load_deck(&self, hand: BorrowedHand<'_>) -> Result<(DeckSecret, CommittedDeck), DealerError> {
        let id = hand.log.id;
        let number = hand.number();
        let Some(stored) = self.store.deck(id).await? else {
            return Err(match months::require_partition_for_hand(&*self.store, id).await {
                Err(StoreError::MissingMonth(month)) => {
                    let why = StoreError::describe_missing_month(&month);
                    DealerError::DeckUnreadable {
                        hand: number,
                        why,
                        missing_month: Some(month),
                        may_retry_elsewhere: false,
                    }
                }
                _ => deck_unreadable_error(number, "it is not in the database"),
            });
        };

        let secret = self.keys.open(id.0, number, &stored.sealed);
        let secret = secret.map_err(|why| self.explain_seal_error(hand, why))?;
        let deck = CommittedDeck::new(HandRef(id.0), secret.dealt());

        if deck.root().0 != hand.opening().bond.root {
            return Err(deck_unreadable_error(number, "it does not match the commitment in the record"));
        }
        let is_scripted = hand.opening().bond.origin == DeckOrigin::Scripted;
        if matches!(secret, DeckSecret::Script { .. }) != is_scripted {
            return Err(deck_unreadable_error(number, "its origin (shuffled or scripted) does not match the record"));
        }
        Ok((secret, deck))
    }

    /// Builds the error for a deck that this dealer's keys do not open.
    ///
    /// A dealer cannot tell a key that it has missed in a rotation from one that is lost. Play must go on in the first
    /// case, so calls about current hands are retried. In the second, the error for older hands must be final.
    fn explain_seal_error(&self, hand: BorrowedHand<'_>, error: SealError) -> DealerError {
        let SealError::WrongKey { .. } = error else { return deck_unreadable_error(hand.number(), &error.to_string()) };

        let is_recent = |end: Micros| self.now().0.saturating_sub(end.0) < MISSING_KEY_RETRY_PERIOD;
        let is_current = hand.latest_of.is_some() || hand.ended_at().is_none_or(is_recent);
        let remedy = if hand.is_open() { ". If that key is lost, void the hand" } else { "" };
        DealerError::DeckUnreadable {
            hand: hand.number(),
            why: format!("{error}{remedy}"),
            missing_month: None,
            may_retry_elsewhere: is_current && self.store.is_shared(),
        }
    }
}

fn deck_unreadable_error(hand: u64, why: &str) -> DealerError {
    DealerError::DeckUnreadable { hand, why: why.to_owned(), missing_month: None, may_retry_elsewhere: false }
}

//! The keys that decks are encrypted with.

use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::fairness::KeyId;

/// A key that decks are encrypted with.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DeckKey {
    /// Its id.
    pub id: Vec<u8>,
    /// This dealer has it.
    pub is_loaded: bool,
    /// No new deck can be encrypted with it.
    pub is_retired: bool,
}

impl Dealer {
    /// The keys of this dealer, the current one first. Then those that only other dealers have, as far as open hands
    /// need them or decks had them before.
    ///
    /// # Errors
    /// If the store cannot be read.
    pub async fn deck_keys(&self) -> Result<Vec<DeckKey>, DealerError> {
        let (old, in_use) = (self.state.store.old_keys().await?, self.state.store.keys_in_use().await?);
        let mut ids: Vec<Vec<u8>> = self.state.keys.ids().map(KeyId::to_vec).collect();
        let loaded = ids.len();
        for id in in_use.into_iter().map(|(id, _)| id).chain(old.keys().cloned()) {
            if !ids.contains(&id) {
                ids.push(id);
            }
        }
        ids[loaded..].sort();
        let key = |(at, id): (usize, Vec<u8>)| DeckKey {
            is_loaded: at < loaded,
            is_retired: old.get(&id) == Some(&true),
            id,
        };
        Ok(ids.into_iter().enumerate().map(key).collect())
    }
}

//! Lists the keys used to encrypt decks.

use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::fairness::KeyId;

/// A key used to encrypt decks.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct DeckKey {
    /// The ID of the key.
    pub id: Vec<u8>,
    /// Whether this dealer has loaded the key.
    pub is_loaded: bool,
    /// Whether the key is retired, so that no new deck can be encrypted with it.
    pub is_retired: bool,
}

impl Dealer {
    /// Returns this dealer's keys, starting with the current one. The list ends with any missing keys: those that open
    /// hands need or earlier decks used, but that this dealer has not loaded.
    ///
    /// # Errors
    /// If the store cannot be read.
    pub(crate) async fn deck_keys(&self) -> Result<Vec<DeckKey>, DealerError> {
        let old = self.state.store.old_keys().await?;
        let in_use = self.state.store.keys_in_use().await?;

        let mut ids: Vec<Vec<u8>> = self.state.keys.ids().map(KeyId::to_vec).collect();
        let loaded = ids.len();
        for id in in_use.into_iter().map(|(id, _)| id).chain(old.keys().cloned()) {
            if !ids.contains(&id) {
                ids.push(id);
            }
        }
        ids[loaded..].sort();

        let keys = ids.into_iter().enumerate().map(|(index, id)| DeckKey {
            is_loaded: index < loaded,
            is_retired: old.get(&id) == Some(&true),
            id,
        });
        Ok(keys.collect())
    }
}

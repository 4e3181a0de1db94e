//! Collects the secrets that must not appear in any log or database file.

use razz_dealer::internal::engine::Card;
use support::secret_search::{Secrets, hex};

use super::compare::Run;
use super::deck_pairs::DeckPairs;

/// The number of consecutive cards of a deck that count as a leak. At least `MIN_HIDDEN` of them must be hidden cards.
const WINDOW: usize = 8;
const MIN_HIDDEN: usize = 6;

/// Returns the card sequences and keys to search for in both runs.
pub fn collect_secrets(pairs: &DeckPairs, runs: &[Run]) -> Secrets {
    let mut secrets = Secrets::default();
    for (number, (decks, hidden)) in pairs.per_hand().enumerate() {
        for deck in decks {
            for start in 0..=Card::COUNT - WINDOW {
                let place = start..start + WINDOW;
                let hidden = hidden.iter().filter(|position| place.contains(&usize::from(**position))).count();
                if hidden >= MIN_HIDDEN {
                    secrets.add_cards(&deck.order()[place], number + 1);
                }
            }
        }
    }

    for (name, key) in runs.iter().flat_map(|run| &run.secrets) {
        secrets.add(key[..16].to_vec(), name);
        secrets.add(hex(&key[..16]).into_bytes(), name);
        secrets.add(hex(&key[..16]).to_uppercase().into_bytes(), name);
    }
    secrets
}

//! Collects the secrets that must not appear in any log or database file.

use razz_dealer::engine::Card;
use support::search::{Secrets, hex};

use super::compare::Run;
use super::worlds::Worlds;

/// The number of consecutive cards of a deck that count as a leak. At least `HIDDEN` of them must be hidden cards.
const ROW: usize = 8;
const HIDDEN: usize = 6;

/// Returns the card sequences and keys to search for in both runs.
pub fn secrets(worlds: &Worlds, runs: &[Run]) -> Secrets {
    let mut secrets = Secrets::default();
    for (number, (decks, hidden)) in worlds.each().enumerate() {
        for deck in decks {
            for start in 0..=Card::COUNT - ROW {
                let place = start..start + ROW;
                let hidden = hidden.iter().filter(|position| place.contains(&usize::from(**position))).count();
                if hidden >= HIDDEN {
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

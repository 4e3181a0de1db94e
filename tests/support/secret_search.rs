//! Searches large files for many secrets at once.

use std::collections::HashMap;
use std::path::Path;

use razz_dealer::internal::engine::Card;

/// The filter has `2^FILTER_BITS` bits. With the 40,000 secrets of 40 hands, one file offset in 100 passes the filter.
const FILTER_BITS: u32 = 22;

/// A set of secrets that must not appear in any file, indexed by their first eight bytes.
pub struct Secrets {
    by_prefix: HashMap<u64, Vec<(Vec<u8>, String)>>,
    /// A bit set of the hashes of the secrets' prefixes, which avoids most map lookups.
    filter: Vec<u64>,
}

impl Default for Secrets {
    fn default() -> Secrets {
        Secrets { by_prefix: HashMap::new(), filter: vec![0; (1 << FILTER_BITS) / 64] }
    }
}

impl Secrets {
    /// Adds a sequence of cards as a secret, in every encoding in which it is likely to leak.
    pub fn add_cards(&mut self, cards: &[Card], hand: usize) {
        let name = format!("the deck of hand {hand}");
        let raw: Vec<u8> = cards.iter().map(|card| card.index()).collect();
        let texts: Vec<String> = cards.iter().map(Card::to_string).collect();
        let numbers: Vec<String> = raw.iter().map(u8::to_string).collect();
        self.add(hex(&raw).into_bytes(), &name);
        self.add(hex(&raw).to_uppercase().into_bytes(), &name);
        for separator in ["", " ", ", ", ",", "\", \"", "\",\""] {
            self.add(texts.join(separator).into_bytes(), &name);
            if !separator.is_empty() {
                self.add(numbers.join(separator).into_bytes(), &name);
            }
        }
        self.add(raw, &name);
    }

    /// Adds a secret of at least eight bytes.
    pub fn add(&mut self, secret: Vec<u8>, name: &str) {
        let prefix = u64::from_le_bytes(secret[..8].try_into().expect("eight bytes"));
        let (word, bit) = filter_bit(prefix);
        self.filter[word] |= bit;
        self.by_prefix.entry(prefix).or_default().push((secret, name.to_owned()));
    }

    /// Searches a file, or a folder recursively, and describes each secret that it finds.
    pub fn search(&self, place: &Path) -> Vec<String> {
        if place.is_dir() {
            let inside = std::fs::read_dir(place).expect("lists").map(|entry| entry.expect("a file").path());
            return inside.flat_map(|path| self.search(&path)).collect();
        }
        // A database server may delete a file at any time.
        let Ok(data) = std::fs::read(place) else { return Vec::new() };
        let name = place.file_name().map_or_default(|name| name.to_string_lossy().into_owned());
        self.find(&data).into_iter().map(|secret| format!("file {name}: {secret}")).collect()
    }

    /// Returns the names of the secrets that occur in `data`.
    pub fn find(&self, data: &[u8]) -> Vec<String> {
        let mut found = Vec::new();
        let mut at = 0;
        while let Some(window) = data[at..].first_chunk() {
            let prefix = u64::from_le_bytes(*window);
            let (word, bit) = filter_bit(prefix);
            if self.filter[word] & bit != 0 {
                let here = self.by_prefix.get(&prefix).into_iter().flatten();
                found.extend(here.filter(|(secret, _)| data[at..].starts_with(secret)).map(|(_, name)| name.clone()));
            } else if prefix == 0 {
                // Skip runs of zeros, which make up most of a database file. A secret can begin only in the last seven
                // bytes of a run.
                while data[at..].starts_with(&[0; 72]) {
                    at += 64;
                }
            }
            at += 1;
        }
        found.dedup();
        found
    }
}

/// Returns the word index and the bit mask in the filter for an eight-byte prefix.
const fn filter_bit(prefix: u64) -> (usize, u64) {
    let hash = prefix.wrapping_mul(0x9e37_79b9_7f4a_7c15) >> (64 - FILTER_BITS);
    ((hash / 64) as usize, 1 << (hash % 64))
}

/// Encodes bytes as hexadecimal. Unlike `hex::encode`, this is not generic, so it is optimised even when a service test
/// calls it.
pub fn hex(bytes: &[u8]) -> String {
    hex::encode(bytes)
}

/// Decodes hexadecimal digits. This is the inverse of [`hex()`].
pub fn unhex(digits: &str) -> Vec<u8> {
    hex::decode(digits).expect("hexadecimal digits")
}

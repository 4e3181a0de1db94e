//! Searches large files for many secrets at once.

use std::collections::HashMap;
use std::path::Path;

use razz_dealer::engine::Card;

/// The secrets that must not be in any file, by their first eight bytes.
pub struct Secrets {
    starts: HashMap<u64, Vec<(Vec<u8>, String)>>,
    filter: Vec<bool>,
}

impl Default for Secrets {
    fn default() -> Secrets {
        Secrets { starts: HashMap::new(), filter: vec![false; 1 << 16] }
    }
}

impl Secrets {
    /// Adds a row of cards, in all the forms in which it is likely to be written.
    pub fn add_cards(&mut self, cards: &[Card], hand: usize) {
        let name = format!("the deck of hand {hand}");
        let raw: Vec<u8> = cards.iter().map(|card| card.index()).collect();
        let texts: Vec<String> = cards.iter().map(Card::to_string).collect();
        let numbers: Vec<String> = raw.iter().map(u8::to_string).collect();
        self.add(hex(&raw).into_bytes(), &name);
        self.add(hex(&raw).to_uppercase().into_bytes(), &name);
        for between in ["", " ", ", ", ",", "\", \"", "\",\""] {
            self.add(texts.join(between).into_bytes(), &name);
            if !between.is_empty() {
                self.add(numbers.join(between).into_bytes(), &name);
            }
        }
        self.add(raw, &name);
    }

    /// Adds a secret of at least eight bytes.
    pub fn add(&mut self, secret: Vec<u8>, name: &str) {
        let start = u64::from_le_bytes(secret[..8].try_into().expect("eight bytes"));
        self.filter[usize::from(short(start))] = true;
        self.starts.entry(start).or_default().push((secret, name.to_owned()));
    }

    /// The secrets that are found in a file, or in all files of a folder.
    pub fn search(&self, place: &Path) -> Vec<String> {
        if place.is_dir() {
            let inside = std::fs::read_dir(place).expect("lists").map(|entry| entry.expect("a file").path());
            return inside.flat_map(|path| self.search(&path)).collect();
        }
        // A database server may delete a file at any time.
        let Ok(data) = std::fs::read(place) else { return Vec::new() };
        let name = place.file_name().map(|name| name.to_string_lossy().into_owned()).unwrap_or_default();
        self.find(&data).into_iter().map(|secret| format!("file {name}: {secret}")).collect()
    }

    fn find(&self, data: &[u8]) -> Vec<String> {
        let mut found = Vec::new();
        for (at, window) in data.windows(8).enumerate() {
            let start = u64::from_le_bytes(window.try_into().expect("eight bytes"));
            if !self.filter[usize::from(short(start))] {
                continue;
            }
            let here = self.starts.get(&start).into_iter().flatten();
            found.extend(here.filter(|(secret, _)| data[at..].starts_with(secret)).map(|(_, name)| name.clone()));
        }
        found.dedup();
        found
    }
}

fn short(start: u64) -> u16 {
    u16::try_from((start.wrapping_mul(0x9e37_79b9_7f4a_7c15)) >> 48).expect("sixteen bits")
}

/// Bytes as hexadecimal digits. It is not generic, so it is optimised even where a service test calls it.
pub fn hex(bytes: &[u8]) -> String {
    hex::encode(bytes)
}

/// The reverse of [`hex()`].
pub fn bytes(digits: &str) -> Vec<u8> {
    hex::decode(digits).expect("hexadecimal digits")
}

//! Finds hands with the same name, in constant memory.

use std::collections::BTreeMap;
use std::hash::{DefaultHasher, Hasher};

/// The minimum number of recent names that are remembered. A hand that duplicates an older name is played like any
/// other.
const MIN_REMEMBERED_NAMES: usize = 50_000;

/// The hashes of recent hand names, each with its line number.
#[derive(Default)]
pub struct RecentNames {
    newer: BTreeMap<u64, usize>,
    older: BTreeMap<u64, usize>,
}

impl RecentNames {
    /// Remembers a name, and returns the line on which it was last seen.
    pub fn insert(&mut self, name: &str, line: usize) -> Option<usize> {
        if self.newer.len() == MIN_REMEMBERED_NAMES {
            self.older = std::mem::take(&mut self.newer);
        }
        let mut hasher = DefaultHasher::new();
        hasher.write(name.as_bytes());
        let hash = hasher.finish();
        self.newer.insert(hash, line).or_else(|| self.older.get(&hash).copied())
    }
}

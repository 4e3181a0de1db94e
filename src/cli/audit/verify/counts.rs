//! The summary of several answers, and their exit code.

use std::collections::BTreeMap;

use crate::cli::exit::{CLEAN, FINDING, UNUSABLE};

#[derive(Default)]
pub(super) struct Counts {
    pub proved: usize,
    /// Of the proved ones.
    pub without_root: usize,
    pub refused: usize,
    /// Evidence without a key.
    pub unchecked: usize,
    /// Proof files that the key cannot vouch for.
    pub unsigned: usize,
    pub unreadable: usize,
    /// By name.
    pub warnings: BTreeMap<&'static str, usize>,
}

impl Counts {
    pub fn summary(&self, skipped: usize) -> String {
        let Counts { proved, without_root, refused, unchecked, unsigned, unreadable, .. } = *self;
        let warnings: Vec<String> = self.warnings.iter().map(|(name, count)| format!("{count} {name}")).collect();
        let if_any = |count: usize, text: String| if count == 0 { String::new() } else { text };
        format!(
            "Summary: {proved} proved{}, {refused} false, {unreadable} unreadable{}{}{}{}.",
            if_any(without_root, format!(" ({without_root} without a root to compare with)")),
            if_any(unchecked, format!(", {unchecked} unchecked for lack of --verifier-key")),
            if_any(unsigned, format!(", {unsigned} unchecked for lack of a root")),
            if_any(skipped, format!(", {skipped} skipped as not JSON")),
            if_any(warnings.len(), format!("; warnings: {}", warnings.join(", "))),
        )
    }

    pub const fn exit_code(&self) -> u8 {
        match (self.refused, self.unreadable + self.unchecked + self.unsigned) {
            (0, 0) => CLEAN,
            (0, _) => UNUSABLE,
            _ => FINDING,
        }
    }
}

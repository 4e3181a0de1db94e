//! Counts the verdicts of `verify`, and derives the summary line and the exit code from them.

use std::collections::BTreeMap;

use crate::cli::exit::{CLEAN, FINDING, UNUSABLE};

#[derive(Default)]
pub(super) struct Counts {
    pub proved: usize,
    /// The number of proved files that had no root to be compared with.
    pub without_root: usize,
    pub refused: usize,
    /// The number of evidence files that are unchecked because no verifier key was given.
    pub unchecked: usize,
    /// The number of proof files that are unchecked because they have no trusted root. The verifier key does not cover
    /// them.
    pub unsigned: usize,
    pub unreadable: usize,
    /// The number of warnings of each kind, keyed by the warning's name.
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

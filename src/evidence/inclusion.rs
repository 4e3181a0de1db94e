//! The proof that a leaf is in a signed log, as in c2sp.org/tlog-proof.

use std::fmt;
use std::str::FromStr;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use super::checkpoint::{Checkpoint, parse_decimal};
use super::note::Malformed;
use super::tree::{Head, MAX_PROOF_HASHES, TreeHash, inclusion_ranges};

pub(super) const HEADER: &str = "c2sp.org/tlog-proof@v1";

/// A Merkle path from a leaf to a checkpoint. `Display` writes it in the `tlog-proof` format.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Inclusion {
    index: u64,
    path: Vec<TreeHash>,
    checkpoint: Checkpoint,
    /// The checkpoint as text.
    note: String,
}

impl Inclusion {
    /// Creates a proof from a leaf index, a Merkle path and a signed checkpoint.
    ///
    /// # Errors
    /// If `note` is not a checkpoint.
    pub fn new(index: u64, path: Vec<TreeHash>, note: &str) -> Result<Inclusion, Malformed> {
        Ok(Inclusion { index, path, checkpoint: note.parse()?, note: note.to_owned() })
    }

    /// The zero-based index of the leaf in the log.
    pub const fn index(&self) -> u64 {
        self.index
    }

    /// The checkpoint that the path leads to. The caller must verify its signature.
    pub const fn checkpoint(&self) -> &Checkpoint {
        &self.checkpoint
    }

    /// Whether the path proves that `leaf` is in the checkpoint's tree.
    pub fn proves(&self, leaf: &[u8]) -> bool {
        self.checkpoint.head().includes(self.index, leaf, &self.path)
    }

    /// Returns the size and root of each version of the tree that can be computed from this proof of `leaf`, smallest
    /// first. Returns `None` if the proof is invalid.
    ///
    /// The leaf and the path's hashes divide the tree into consecutive ranges of leaves. For each range, the result
    /// contains the version of the tree that ends with that range. Two proofs that disagree on the hash of a range
    /// therefore also disagree on a root.
    pub(super) fn derive_tree_heads(&self, leaf: &[u8]) -> Option<Vec<Head>> {
        let signed = self.proves(leaf).then(|| self.checkpoint.head())?;
        let mut ranges: Vec<_> = inclusion_ranges(self.index, signed.size).into_iter().zip(self.path.clone()).collect();
        ranges.push((self.index..self.index + 1, TreeHash::of_leaf(leaf)));
        ranges.sort_unstable_by_key(|(range, _)| range.start);
        // Drop the last range, because it may not be a full subtree. All the others are.
        ranges.pop();
        let mut subtrees = Vec::new();
        let heads = ranges.into_iter().map(|(range, hash)| {
            subtrees.push(hash);
            let merged = subtrees.split_off(range.end.count_ones() as usize - 1);
            subtrees.push(TreeHash::of_subtrees(&merged));
            Head { size: range.end, root: TreeHash::of_subtrees(&subtrees) }
        });
        Some(heads.chain([signed]).collect())
    }
}

impl fmt::Display for Inclusion {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "{HEADER}\nindex {}", self.index)?;
        self.path.iter().try_for_each(|hash| writeln!(f, "{hash}"))?;
        write!(f, "\n{}", self.note)
    }
}

impl FromStr for Inclusion {
    type Err = Malformed;

    fn from_str(text: &str) -> Result<Inclusion, Malformed> {
        let (proof, note) = text.split_once("\n\n").ok_or(Malformed("a proof, an empty line, and a checkpoint"))?;
        let mut lines = proof.split('\n').peekable();
        lines.next_if_eq(&HEADER).ok_or(Malformed("the first line c2sp.org/tlog-proof@v1"))?;
        // The format allows a line of extra data. It is unsigned, so it is ignored.
        lines.next_if(|line| line.strip_prefix("extra ").is_some_and(|extra| STANDARD.decode(extra).is_ok()));
        let index = lines.next().and_then(|line| parse_decimal(line.strip_prefix("index ")?));
        let index = index.ok_or(Malformed("a line with `index` and a number"))?;
        let path: Option<Vec<_>> = lines.by_ref().take(MAX_PROOF_HASHES).map(TreeHash::from_base64).collect();
        match path {
            Some(path) if lines.next().is_none() => Inclusion::new(index, path, note),
            _ => Err(Malformed("at most 65 hashes, each of 32 bytes in base64")),
        }
    }
}

//! The proof that a leaf is in a signed log, as in c2sp.org/tlog-proof.

use std::fmt;
use std::str::FromStr;

use base64::Engine;
use base64::engine::general_purpose::STANDARD;

use super::checkpoint::{Checkpoint, decimal};
use super::note::Malformed;
use super::tree::{Head, MAX_PROOF_HASHES, TreeHash, inclusion_ranges};

const HEADER: &str = "c2sp.org/tlog-proof@v1";

/// The way from a leaf to a checkpoint. It prints as a `tlog-proof`.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Inclusion {
    index: u64,
    path: Vec<TreeHash>,
    checkpoint: Checkpoint,
    /// The checkpoint as text.
    note: String,
}

impl Inclusion {
    /// Puts a proof together.
    ///
    /// # Errors
    /// If the note is not a checkpoint.
    pub fn new(index: u64, path: Vec<TreeHash>, note: &str) -> Result<Inclusion, Malformed> {
        Ok(Inclusion { index, path, checkpoint: note.parse()?, note: note.to_owned() })
    }

    /// The position of the leaf in the log, from 0.
    pub const fn index(&self) -> u64 {
        self.index
    }

    /// Its checkpoint. Check the signature too.
    pub const fn checkpoint(&self) -> &Checkpoint {
        &self.checkpoint
    }

    /// Whether the tree of the checkpoint has this leaf.
    pub fn proves(&self, leaf: &[u8]) -> bool {
        self.checkpoint.head().includes(self.index, leaf, &self.path)
    }

    /// The heads that a valid proof of this leaf fixes, the smallest first. `None` if it is not valid.
    ///
    /// The leaf and the hashes divide the tree into ranges, and there is a head where each range ends. So if two proofs
    /// disagree on the hash of any range, they disagree on a head.
    pub(super) fn proved_heads(&self, leaf: &[u8]) -> Option<Vec<Head>> {
        let signed = self.proves(leaf).then(|| self.checkpoint.head())?;
        let mut ranges: Vec<_> = inclusion_ranges(self.index, signed.size).into_iter().zip(self.path.clone()).collect();
        ranges.push((self.index..self.index + 1, TreeHash::of_leaf(leaf)));
        ranges.sort_unstable_by_key(|(range, _)| range.start);
        // All but the last are full subtrees.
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
        // The format allows extra data. Nothing signs it, so it is ignored.
        lines.next_if(|line| line.strip_prefix("extra ").is_some_and(|extra| STANDARD.decode(extra).is_ok()));
        let index = lines.next().and_then(|line| decimal(line.strip_prefix("index ")?));
        let index = index.ok_or(Malformed("a line with `index` and a number"))?;
        let path: Option<Vec<_>> = lines.by_ref().take(MAX_PROOF_HASHES).map(TreeHash::from_base64).collect();
        let path = path.filter(|_| lines.next().is_none());
        Inclusion::new(index, path.ok_or(Malformed("at most 65 hashes, each of 32 bytes in base64"))?, note)
    }
}

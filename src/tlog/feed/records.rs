//! Reads the records for a page of leaves, using one statement for hands and one for everything else.

use std::collections::BTreeMap;
use std::slice;

use super::check::{self, Content, DecodeFailure, Fault};
use crate::evidence::{Leaf, LeafError, Subject};
use crate::ledger::{HandId, Seq};
use crate::record::{ChainedRecord, Hash, Stream, chain};
use crate::store::{LinkedRecord, Store, StoreError};
use crate::tlog::LogError;

/// The stored records for a set of leaves.
#[derive(Default)]
struct Rows {
    hands: BTreeMap<HandId, Vec<ChainedRecord>>,
    others: BTreeMap<Subject, LinkedRecord>,
}

/// Returns the content of each leaf, stopping before the first leaf whose record format is too new.
///
/// # Errors
/// `TooNew` if the first leaf of the page has such a format.
pub(crate) async fn read_leaf_contents(store: &dyn Store, leaves: &[Vec<u8>]) -> Result<Vec<Content>, LogError> {
    let leaves: Vec<_> = leaves.iter().map(|leaf| Leaf::decode(leaf)).collect();
    let subjects: Vec<Subject> = leaves.iter().flatten().map(|leaf| leaf.subject.clone()).collect();
    let rows = read_rows(store, &subjects).await?;

    let mut contents = Vec::with_capacity(leaves.len());
    for leaf in leaves {
        contents.push(match leaf {
            Err(LeafError::UnknownKind) => Content::Unknown,
            Err(LeafError::Malformed) => Content::Unreadable { subject: None, fault: Fault::Invalid },
            Ok(leaf) => match read_single_leaf_content(store, &leaf, rows.as_ref()).await? {
                Ok(content) => content,
                Err(DecodeFailure::Fault(fault)) => Content::Unreadable { subject: Some(leaf.subject), fault },
                Err(DecodeFailure::TooNew(format)) if contents.is_empty() => return Err(LogError::TooNew(format)),
                Err(DecodeFailure::TooNew(_)) => break,
            },
        });
    }
    Ok(contents)
}

/// Reads the records of these subjects. Returns `None` if a row is too damaged for the store to return.
async fn read_rows(store: &dyn Store, subjects: &[Subject]) -> Result<Option<Rows>, StoreError> {
    let mut hands = Vec::new();
    let mut others = Vec::new();
    for subject in subjects {
        match subject {
            Subject::Hand { hand, .. } => hands.push(*hand),
            _ => others.push(subject.clone()),
        }
    }

    let read = async {
        let mut rows = Rows::default();
        if !hands.is_empty() {
            rows.hands.extend(store.records_of(&hands).await?);
        }
        if !others.is_empty() {
            let records = store.parts().log.load_subject_records(&others).await?;
            rows.others.extend(others.into_iter().zip(records).filter_map(|(subject, found)| Some((subject, found?))));
        }
        Ok(rows)
    };

    match read.await {
        Err(StoreError::Corrupt(_)) => Ok(None),
        rows => rows.map(Some),
    }
}

/// Returns the content of one leaf. `page` is `None` if the page's rows could not be read together. The leaf's rows are
/// then read separately, so that a damaged row affects only one entry. The inner error concerns only this
/// leaf, and the outer error means that the store failed.
async fn read_single_leaf_content(
    store: &dyn Store,
    leaf: &Leaf,
    page: Option<&Rows>,
) -> Result<Result<Content, DecodeFailure>, StoreError> {
    let own_rows = if page.is_none() { read_rows(store, slice::from_ref(&leaf.subject)).await? } else { None };
    // If the leaf's rows cannot even be read separately, one of them is damaged.
    let Some(rows) = page.or(own_rows.as_ref()) else { return Ok(Err(Fault::Changed.into())) };

    match &leaf.subject {
        &Subject::Hand { table, number, hand } => {
            let records: &[ChainedRecord] = rows.hands.get(&hand).map_or(&[], Vec::as_slice);
            Ok(check::decode_hand(table, number, hand, leaf.hash, records))
        }
        Subject::Table { table, .. } => verify_and_decode_record(store, leaf, &Stream::Table(*table), rows).await,
        Subject::Wallet { key, .. } => verify_and_decode_record(store, leaf, &Stream::Wallet(key.clone()), rows).await,
    }
}

/// Checks a table or wallet record against its leaf, and decodes it. The outer error means that the store failed.
async fn verify_and_decode_record(
    store: &dyn Store,
    leaf: &Leaf,
    stream: &Stream,
    rows: &Rows,
) -> Result<Result<Content, DecodeFailure>, StoreError> {
    let Some(LinkedRecord { previous, record, stored_at }) = rows.others.get(&leaf.subject) else {
        return Ok(Err(Fault::Missing.into()));
    };

    let matches_leaf_after = |previous: Hash| chain(previous, stream, record.seq, &record.bytes) == leaf.hash;
    // If the previous record was deleted or rehashed, use the hash that the log recorded for it instead.
    let is_intact = matches_leaf_after(*previous)
        || previous_logged_hashes(store, &leaf.subject).await?.into_iter().any(matches_leaf_after);
    Ok(if is_intact { check::decode_record(stream, record, *stored_at) } else { Err(Fault::Changed.into()) })
}

/// Returns the hashes that the log holds for the record preceding `subject`.
async fn previous_logged_hashes(store: &dyn Store, subject: &Subject) -> Result<Vec<Hash>, StoreError> {
    let mut before = subject.clone();
    if let Subject::Table { seq, .. } | Subject::Wallet { seq, .. } = &mut before {
        *seq = Seq(seq.0.saturating_sub(1));
    }
    let found = match store.parts().log.find_leaves(&before).await {
        Err(StoreError::Corrupt(_)) => Vec::new(),
        found => found?,
    };
    Ok(found.iter().filter_map(|stored| Leaf::decode(&stored.bytes).ok()).map(|leaf| leaf.hash).collect())
}

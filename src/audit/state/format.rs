//! The format of the state file. It consists of JSON lines: the first is a header, and the last is a checksum.

use std::collections::BTreeMap;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::sync::Arc;

use anyhow::{anyhow, ensure};
use encoding_rs::UTF_8;
use encoding_rs_io::DecodeReaderBytesBuilder;
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use uuid::Uuid;

use super::history::{ReportedWarnings, State};
use super::saved_findings::{HouseIdentity, SavedFinding};
use crate::audit::context::Extent;
use crate::audit::data::{
    CHECKS_VERSION, ClosedBooks, MIN_CHECKS_VERSION, OpenedDecks, Pins, Segments, StaffRecordVersion, TableBaseline,
    WalletBaseline,
};
use crate::evidence::{Frontier, TreeHash};
use crate::ledger::{TableId, WalletKey};

/// A line of the state file. Only the formats of `Table` and `Wallet` may change between versions, because `--full`
/// must be able to read all other lines, whichever version wrote them.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Line {
    RazzAuditState {
        checks: u32,
        house: HouseIdentity,
        last_full_check: String,
        #[serde(default)]
        has_compared_reports: bool,
        #[serde(default)]
        has_checked_schema: bool,
        #[serde(default, skip_serializing_if = "ReportedWarnings::is_empty")]
        reported_warnings: ReportedWarnings,
        leaves: u64,
        subtrees: Vec<String>,
        /// By table ID. This is in the header because versions up to 0.4.0 ignore an unknown field, but reject an
        /// unknown line.
        decks: Option<BTreeMap<String, OpenedDecks>>,
    },
    Finding(SavedFinding),
    Table(String, Box<TableBaseline>),
    Wallet(String, WalletBaseline),
    Staff(u64, Vec<StaffRecordVersion>),
    ClosedBooks(ClosedBooks),
    SignedSize(u64),
    TransferTimes(String, Segments),
    EndNumbers(String, Segments),
    CreationTime(String, i64),
    Sha256(String),
}

/// A state file grows with its room, and so has no size limit. Any other file is rejected by its first bytes.
pub fn read(file: impl Read, extent: Extent) -> anyhow::Result<State> {
    const START_BYTES: u64 = 128;

    let mut text = DecodeReaderBytesBuilder::new().encoding(Some(UTF_8)).bom_override(true).build(file);
    let mut start = Vec::new();
    (&mut text).take(START_BYTES).read_to_end(&mut start)?;
    let start = start.trim_ascii_start();
    ensure!(start.starts_with(br#"{"razz_audit_state""#), damaged_file_error());

    decode(CheckedLines { lines: BufReader::new(start.chain(text)).lines(), sum: Sha256::new() }, extent)
}

pub fn write(
    State { house, last_full_check, has_compared_reports, baselines, findings, reported_warnings }: &State,
    mut file: impl Write,
) -> io::Result<()> {
    let header = Line::RazzAuditState {
        checks: CHECKS_VERSION,
        house: house.clone(),
        last_full_check: last_full_check.clone(),
        has_compared_reports: *has_compared_reports,
        has_checked_schema: baselines.has_checked_schema,
        reported_warnings: reported_warnings.clone(),
        leaves: baselines.log.size(),
        subtrees: baselines.log.subtrees().iter().map(ToString::to_string).collect(),
        decks: Some(baselines.opened_decks.iter().map(|(id, decks)| (id.to_string(), decks.clone())).collect()),
    };
    let findings = findings.0.iter().cloned().map(Line::Finding);
    let tables = baselines.tables.iter().map(|(id, baseline)| Line::Table(id.to_string(), Box::new(**baseline)));
    let wallets = baselines.wallets.iter().map(|(key, baseline)| Line::Wallet(key.as_str().to_owned(), *baseline));
    let staff = baselines.staff.iter().map(|(number, versions)| Line::Staff(*number, versions.clone()));

    let books = [Line::ClosedBooks(baselines.closed_books.clone())];
    let rest =
        staff.chain(books).chain(baselines.signed_size.map(Line::SignedSize)).chain(encode_pins(&baselines.pins));

    let mut sum = Sha256::new();
    let mut text = Vec::new();
    for line in [header].into_iter().chain(findings).chain(tables).chain(wallets).chain(rest) {
        text.clear();
        serde_json::to_writer(&mut text, &line)?;
        text.push(b'\n');
        sum.update(&text);
        file.write_all(&text)?;
    }

    writeln!(file, "{}", serde_json::to_string(&Line::Sha256(hex::encode(sum.finalize())))?)?;
    file.flush()
}

fn encode_pins(Pins { transfer_times, end_numbers, creation_times }: &Pins) -> impl Iterator<Item = Line> {
    let transfers = transfer_times.iter().map(|(key, pin)| Line::TransferTimes(key.as_str().to_owned(), pin.clone()));
    let ends = end_numbers.iter().map(|(id, pin)| Line::EndNumbers(id.to_string(), pin.clone()));
    transfers.chain(ends).chain(creation_times.iter().map(|(id, time)| Line::CreationTime(id.to_string(), *time)))
}

fn decode(mut lines: CheckedLines<impl BufRead>, extent: Extent) -> anyhow::Result<State> {
    let Some(Line::RazzAuditState {
        checks,
        house,
        last_full_check,
        has_compared_reports,
        has_checked_schema,
        reported_warnings,
        leaves,
        subtrees,
        decks,
    }) = lines.next_line()?
    else {
        return Err(damaged_file_error());
    };

    let is_compatible = (MIN_CHECKS_VERSION..=CHECKS_VERSION).contains(&checks);
    let mut state = State { house, last_full_check, has_compared_reports, reported_warnings, ..State::default() };
    state.baselines.has_checked_schema = has_checked_schema;
    state.baselines.log = decode_frontier(leaves, &subtrees).ok_or_else(damaged_file_error)?;

    let table = |id: &str| parse_table_id(id).ok_or_else(damaged_file_error);
    let wallet = |key: &str| WalletKey::parse(key).ok_or_else(damaged_file_error);
    let baselines = &mut state.baselines;
    loop {
        match lines.next_line()? {
            Some(Line::Sha256(_)) => break,
            Some(Line::Finding(finding)) => state.findings.0.push(finding),
            Some(Line::Staff(number, versions)) => _ = baselines.staff.insert(number, versions),
            Some(Line::ClosedBooks(books)) => baselines.closed_books = books,
            Some(Line::SignedSize(size)) => baselines.signed_size = Some(size),
            Some(Line::TransferTimes(key, pin)) => _ = baselines.pins.transfer_times.insert(wallet(&key)?, pin),
            Some(Line::EndNumbers(id, pin)) => _ = baselines.pins.end_numbers.insert(table(&id)?, pin),
            Some(Line::CreationTime(id, time)) => _ = baselines.pins.creation_times.insert(table(&id)?, time),
            // Table and wallet lines can differ between versions, and a full check works without them.
            _ if !is_compatible => {}
            Some(Line::Table(id, baseline)) => _ = baselines.tables.insert(table(&id)?, Arc::from(baseline)),
            Some(Line::Wallet(key, baseline)) => _ = baselines.wallets.insert(wallet(&key)?, baseline),
            _ => return Err(damaged_file_error()),
        }
    }

    ensure!(
        is_compatible || extent == Extent::Full,
        "the file cannot be used for an incremental check, because it was written by version {checks} of the checks \
         and this program has version {CHECKS_VERSION}: add --full"
    );

    state.baselines.opened_decks =
        decode_opened_decks(decks, &state.baselines.tables).ok_or_else(damaged_file_error)?;

    if checks == 1 {
        state.findings.upgrade_from_version_1();
    }
    Ok(state)
}

/// Reads a file line by line, so that the text of a large room is never in memory.
struct CheckedLines<R> {
    lines: io::Lines<R>,
    /// The checksum of the lines so far. It leaves out their line endings, which may be converted in a copy.
    sum: Sha256,
}

impl<R: BufRead> CheckedLines<R> {
    /// Returns the next line, or `None` if its format is unknown. Returns the checksum only if it is right and ends the
    /// file, so the lines before it must not be trusted until then.
    fn next_line(&mut self) -> anyhow::Result<Option<Line>> {
        let text = self.lines.next().ok_or_else(damaged_file_error)??;
        let line = serde_json::from_str(&text).ok();
        if let Some(Line::Sha256(sum)) = &line {
            let is_last = self.lines.all(|rest| rest.is_ok_and(|rest| rest.trim().is_empty()));
            ensure!(is_last && *sum == hex::encode(self.sum.clone().finalize()), damaged_file_error());
        }
        self.sum.update(text + "\n");
        Ok(line)
    }
}

fn decode_frontier(leaves: u64, subtrees: &[String]) -> Option<Frontier> {
    let hashes: Vec<TreeHash> = subtrees.iter().map(|text| TreeHash::from_base64(text)).collect::<Option<_>>()?;
    // A Merkle tree's frontier has one subtree for each set bit in its number of leaves.
    (hashes.len() == leaves.count_ones() as usize).then(|| Frontier::new(leaves, hashes))
}

/// Returns `None` if a table ID is invalid.
fn decode_opened_decks(
    in_header: Option<BTreeMap<String, OpenedDecks>>,
    tables: &BTreeMap<TableId, Arc<TableBaseline>>,
) -> Option<BTreeMap<TableId, OpenedDecks>> {
    let Some(in_header) = in_header else {
        // Files up to version 0.4.0 have only a count of the opened decks.
        let from_counts = tables.iter().filter_map(|(id, baseline)| {
            Some((*id, OpenedDecks::from_count(baseline.hand.number, baseline.opened_decks)?))
        });
        return Some(from_counts.collect());
    };
    in_header.into_iter().map(|(id, decks)| Some((parse_table_id(&id)?, decks))).collect()
}

fn damaged_file_error() -> anyhow::Error {
    anyhow!(
        "the file is truncated, modified, or not a state file. Restore an intact copy, or move the file away and \
         run with --full"
    )
}

fn parse_table_id(text: &str) -> Option<TableId> {
    Uuid::parse_str(text).ok().map(|id| TableId(id.into_bytes()))
}

//! Explains to a player what their cuts prove, both for a single hand and across all their hands.

use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::path::{Path, PathBuf};

use anyhow::{Context, anyhow};
use uuid::Uuid;

use super::truncate_error;
use crate::cli::output::warn;
use crate::evidence::receipts::{CutGrade, DowngradeReason, MAX_KIB, Receipts, TableHandNumber, UncutReason};
use crate::evidence::{CheckedHand, MAX_FILE_KIB};
use crate::ledger::TableId;
use crate::os::{files, input};
use crate::text::{encoding, escape_for_terminal};

/// The maximum number of hands that `format_hand_list` lists. Any further hands are only counted.
const MAX_LISTED_HANDS: usize = 20;

/// Reads and merges receipt files.
pub(in crate::cli) fn read_receipts(paths: &[PathBuf]) -> anyhow::Result<Receipts> {
    let mut receipts = Receipts::default();
    for path in paths {
        let bytes = input::read_file_with_limit(path, MAX_KIB).map_err(|error| error.to_string());
        let added = bytes.and_then(|bytes| {
            receipts.add_file(&encoding::decode(&bytes).strict_with_zeros().map_err(|why| why.to_string())?)
        });
        added.map_err(|why| {
            anyhow!("{}", escape_for_terminal(&format!("receipts {}: {}", path.display(), truncate_error(&why))))
        })?;
    }

    if receipts.torn_line_count() > 0 {
        warn(&format!(
            "torn lines in the receipts: {}. Each counts as a hand without evidence",
            receipts.torn_line_count()
        ));
    }
    Ok(receipts)
}

/// Returns the line that explains how the player's cut of a hand is graded: full, partial or none.
pub(super) fn describe_cut_grade(checked: &CheckedHand, receipts: &Receipts) -> String {
    let own = receipts.own_seats(checked).format_seat_list().unwrap_or_default();
    match receipts.grade_cut(checked) {
        CutGrade::Full => {
            let caveat = match receipts.downgrade_reason(checked) {
                Some(cause) => format!(" But the summary counts it against the house: {}.", cause.name()),
                None => " But the house can spoil deals that it dislikes, so judge all your hands.".to_owned(),
            };
            format!(
                "Cut: full. You cut in {own}, and all pledged cuts are there. Nobody could pick the cards of this \
                 deal, even if the house had all other seats.{caveat}"
            )
        }
        CutGrade::Partial { deals } => format!(
            "Cut: partial. Your cut is there, but a pledged one is missing: {}. The house had up to {deals} \
             deals to pick from.",
            checked.hand.missing_cuts().format_seat_list().unwrap_or_default()
        ),
        CutGrade::None(why @ UncutReason::NoReceipt) if checked.hand.positions().is_some() => {
            format!("Cut: none. {} Without it, the house could have picked this deal.", describe_uncut_reason(why))
        }
        CutGrade::None(why) => format!("Cut: none. {}", describe_uncut_reason(why)),
    }
}

const fn describe_uncut_reason(why: UncutReason) -> &'static str {
    match why {
        UncutReason::NoReceipt => {
            "You gave no receipt for this hand, and the house can make up the cuts of others. If you cut, give the \
             file that has it with --receipts."
        }
        UncutReason::NotSent => "Your program did not cut in this hand, so the house could pick the deal.",
        UncutReason::UsedTwice => "Your program used this cut for another opening too, so the house may have known it.",
        UncutReason::Voided => "The hand was voided before the deck was cut.",
        UncutReason::NotRecorded => "Your cut is not in the records, so the house could pick the deal.",
    }
}

/// Summarises the cuts of all hands, with an upper bound on how much the house could have influenced the player's
/// chances. `listed` contains the hands from the `hands-without-receipts.txt` files.
pub(super) fn summarise_cuts(
    hands: &[(Option<DowngradeReason>, Option<TableHandNumber>)],
    receipts: &Receipts,
    listed: &BTreeSet<TableHandNumber>,
) -> String {
    let mut hands_by_cause: BTreeMap<DowngradeReason, Vec<Option<TableHandNumber>>> = BTreeMap::new();
    for &(cause, at) in hands {
        if let Some(cause) = cause {
            hands_by_cause.entry(cause).or_default().push(at);
        }
    }

    let total = hands.len();
    let downgraded = hands_by_cause.values().map(Vec::len).sum::<usize>();
    let mut lines = vec![format!("Cuts: {} of {total} hands count as full.", total - downgraded)];
    for (cause, mut group) in hands_by_cause {
        group.sort_unstable();
        let count = group.len() as u64;
        lines.push(format!("  {count} {}{}", cause.name(), format_hand_list(group.into_iter().flatten(), count)));
    }
    lines.extend(describe_uncounted_hands(&hands.iter().filter_map(|(_, at)| *at).collect(), receipts, listed));

    lines.push(if downgraded == total {
        "No hand counts as full, so nothing limits how far the house can have moved your results.".to_owned()
    } else {
        // Round up, because the result is an upper bound.
        let tenths = (downgraded * 1000).div_ceil(total);
        format!(
            "By picking among deals, the house can have moved your expected chance in an average hand by at most \
             {}.{} percentage points.\nThat is no bound on chips. It assumes true decks, and that you saw exactly \
             these hands, cards and actions.",
            tenths / 10,
            tenths % 10
        )
    });
    lines.join("\n")
}

/// Describes the hands that the summary does not count. The house could have hidden these hands from the cutting
/// program, and only the player knows which of them they played.
fn describe_uncounted_hands(
    counted: &BTreeSet<TableHandNumber>,
    receipts: &Receipts,
    listed: &BTreeSet<TableHandNumber>,
) -> Vec<String> {
    let mut lines = Vec::new();
    let count = listed.difference(counted).count() as u64;
    if count > 0 {
        lines.push(format!(
            "Not counted: {count} of your hands without a receipt{}. Nothing shows that you cut them.",
            format_hand_list(listed.difference(counted).copied(), count)
        ));
    }

    // At each table, the counted hands span a half-open range of numbers. The hands in which the player was shown as
    // not playing can extend that range on both sides.
    let counted_spans = hand_ranges_by_table(counted.iter().copied());
    let seen_spans = hand_ranges_by_table(counted.iter().copied().chain(receipts.not_playing_range_bounds()));
    let mut between = Vec::new();
    let mut outside = Vec::new();
    for (table, (start, end)) in seen_spans {
        // At a table without a counted hand, the whole range is outside.
        let (counted_start, counted_end) = counted_spans.get(&table).copied().unwrap_or((end, end));
        between.push(HandSpan { table, start: counted_start, end: counted_end });
        outside.push(HandSpan { table, start, end: counted_start });
        outside.push(HandSpan { table, start: counted_end, end });
    }

    let known = counted | listed;
    lines.extend(describe_unknown_hands(&between, &known, "in between, without receipt or evidence"));
    lines.extend(describe_unknown_hands(
        &outside,
        &known,
        "before or after your hands, as when you sit out or have no seat",
    ));
    lines
}

/// The hands with the numbers `start..end` at one table.
struct HandSpan {
    table: TableId,
    start: u64,
    end: u64,
}

impl HandSpan {
    fn hands(&self) -> impl Iterator<Item = TableHandNumber> {
        (self.start..self.end).map(move |number| (self.table, number))
    }

    fn count_unknown(&self, known: &BTreeSet<TableHandNumber>) -> u64 {
        let HandSpan { table, start, end } = *self;
        end - start - known.range((table, start)..(table, end)).count() as u64
    }
}

/// Describes the hands in `spans` that are not in `known`, if there are any.
fn describe_unknown_hands(spans: &[HandSpan], known: &BTreeSet<TableHandNumber>, description: &str) -> Option<String> {
    let count = spans.iter().map(|span| span.count_unknown(known)).fold(0, u64::saturating_add);
    if count == 0 {
        return None;
    }

    let unknown = spans.iter().flat_map(HandSpan::hands).filter(|at| !known.contains(at));
    Some(format!("Not counted: {count} {description}{}. Did you play them?", format_hand_list(unknown, count)))
}

/// Returns the half-open range of hand numbers for each table.
fn hand_ranges_by_table(hands: impl Iterator<Item = TableHandNumber>) -> BTreeMap<TableId, (u64, u64)> {
    let mut spans = BTreeMap::new();
    for (table, number) in hands {
        let (start, end) = spans.entry(table).or_insert((number, number));
        (*start, *end) = (number.min(*start), number.saturating_add(1).max(*end));
    }
    spans
}

/// Formats hands as `: hands 7, 8 of table ID; and 1 more`. `count` is the total number of hands, including any that
/// are not in `sorted`. Returns an empty string if `sorted` is empty.
pub(in crate::cli) fn format_hand_list(sorted: impl Iterator<Item = TableHandNumber>, count: u64) -> String {
    let known: Vec<TableHandNumber> = sorted.take(MAX_LISTED_HANDS).collect();
    let more = count - known.len() as u64;
    let mut parts = Vec::new();
    for hands in known.chunk_by(|a, b| a.0 == b.0) {
        let numbers: Vec<String> = hands.iter().map(|(_, number)| number.to_string()).collect();
        let plural = if hands.len() > 1 { "s" } else { "" };
        parts.push(format!("hand{plural} {} of table {}", numbers.join(", "), hands[0].0));
    }
    if more > 0 {
        parts.push(format!("and {more} more"));
    }
    if known.is_empty() { String::new() } else { format!(": {}", parts.join("; ")) }
}

// The list of a player's hands that have no receipt. `evidence --receipts` writes the list to its output folder, and
// `verify` reads it.

pub(in crate::cli) const FILE_NAME: &str = "hands-without-receipts.txt";

/// Replaces the list in `folder`, or removes the file if `hands` is empty.
pub(in crate::cli) fn write(folder: &Path, hands: &BTreeSet<TableHandNumber>) -> anyhow::Result<()> {
    let path = folder.join(FILE_NAME);
    let lines: Vec<String> = hands.iter().map(|(table, number)| format!("hand {number} of table {table}\n")).collect();
    let written = match (hands.is_empty(), path.exists()) {
        (false, _) => files::replace_privately(&path, &|file| file.write_all(lines.concat().as_bytes())),
        (true, true) => std::fs::remove_file(&path).and_then(|()| files::sync_parent_folder(&path)),
        (true, false) => Ok(()),
    };
    written.with_context(|| path.display().to_string())
}

pub(super) fn read(path: &Path) -> anyhow::Result<Vec<TableHandNumber>> {
    let text = encoding::decode(&input::read_file_with_limit(path, MAX_FILE_KIB)?).strict()?;
    let lines = (1_u64..).zip(text.split('\n').map(|line| line.trim_matches([' ', '\t', '\r', '\u{feff}'])));
    lines
        .filter(|(_, line)| !line.is_empty())
        .map(|(index, line)| {
            parse_line(line).with_context(|| format!("line {index}: expected \"hand NUMBER of table TABLE_ID\""))
        })
        .collect()
}

fn parse_line(line: &str) -> Option<TableHandNumber> {
    let (number, table) = line.strip_prefix("hand ")?.split_once(" of table ")?;
    let id = Uuid::try_parse(table).ok().filter(|id| id.to_string() == table)?;
    let is_number = number.len() <= 10 && number.bytes().all(|byte| byte.is_ascii_digit());
    if !is_number {
        return None;
    }
    Some((TableId(id.into_bytes()), number.parse().ok()?))
}

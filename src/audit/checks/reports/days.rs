//! Reduces the report rows to a few totals per day and currency, so that memory use does not grow with the number of
//! hands.

use std::collections::{BTreeMap, BTreeSet};
use std::hash::{Hash, Hasher};

use crate::audit::context::in_currency;
use crate::history::rfc3339;
use crate::record::Micros;
use crate::sha256::sha256;
use crate::store::audit::reports::{StoredHand, StoredOpening, StoredSeat, StoredSum, SumId};
use crate::store::reports::{Figure, Scope, Span};

const DAY: i64 = Span::Day.length();

/// Daily totals, either of the stored report rows or of the rows computed from the records.
#[derive(Clone)]
pub struct DailyTotals {
    /// A salt that prevents the house from searching for other rows with the same fingerprint.
    salt: [u8; 16],
    totals: BTreeMap<GroupKey, GroupTotal>,
}

#[derive(Clone, PartialEq, Eq, PartialOrd, Ord)]
struct GroupKey {
    /// `None` for the default currency, because empty strings are slow to compare.
    currency: Option<String>,
    /// The number of days since 1 January 1970, or `None` for rows that belong to no day.
    day: Option<i64>,
    part: ReportPart,
}

#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum ReportPart {
    Rake { kind: i64, is_day: bool },
    Hands,
    Seats,
    Totals { is_from_transfers: bool },
    Openings,
}

#[derive(Clone, Copy, PartialEq, Eq, Default)]
struct GroupTotal {
    rake: i128,
    count: i128,
    /// The sum of the amounts, each multiplied by a hash of its row's key. It does not matter whether a row's amount is
    /// added hand by hand or all at once, but the fingerprint changes if an amount moves to another row.
    fingerprint: i128,
}

/// A `Hasher` that collects the bytes written to it. Different values produce different bytes, but the bytes are stable
/// only within one build. That is enough, because fingerprints are never saved.
struct ByteCollector(Vec<u8>);

impl Hasher for ByteCollector {
    fn write(&mut self, bytes: &[u8]) {
        self.0.extend(bytes);
    }

    fn finish(&self) -> u64 {
        unreachable!("only the bytes are used")
    }
}

impl DailyTotals {
    pub const fn new(salt: [u8; 16]) -> DailyTotals {
        DailyTotals { salt, totals: BTreeMap::new() }
    }

    pub fn merge(&mut self, other: DailyTotals) {
        for (group, more) in other.totals {
            let total = self.totals.entry(group).or_default();
            total.rake += more.rake;
            total.count += more.count;
            total.fingerprint = total.fingerprint.wrapping_add(more.fingerprint);
        }
    }

    pub fn add_sum(&mut self, StoredSum { id, subtotal }: &StoredSum) {
        let group = match *id {
            SumId::Rake { ref currency, kind, is_day, start, .. } => {
                GroupKey::new(currency, Some(start), ReportPart::Rake { kind, is_day: is_day == 1 })
            }
            SumId::Total { ref currency, span, start, figure, .. } => {
                let is_from_transfers = ![Figure::Results as i64, Figure::SeatChanges as i64].contains(&figure);
                let part = ReportPart::Totals { is_from_transfers };
                GroupKey::new(currency, (span != Span::AllTime as i64).then_some(start), part)
            }
        };
        self.add_to_group(group, id, subtotal.amount, subtotal.entries.into());
    }

    pub fn add_opening(&mut self, row: &StoredOpening) {
        self.add_to_group(GroupKey::new("", None, ReportPart::Openings), row, 0, 1);
    }

    /// Takes over the totals of transfers from `counted`, and returns whether they were different.
    pub fn copy_totals_of_transfers(&mut self, counted: &DailyTotals) -> bool {
        let is_copied = |group: &GroupKey| group.part == ReportPart::Totals { is_from_transfers: true };
        let own: BTreeMap<_, _> = self.totals.extract_if(.., |group, _| is_copied(group)).collect();
        let copies = counted.totals.iter().filter(|(group, _)| is_copied(group));
        self.totals.extend(copies.clone().map(|(group, total)| (group.clone(), *total)));
        !own.iter().eq(copies)
    }

    pub fn add_hand(&mut self, row: &StoredHand) {
        self.add_to_group(GroupKey::new(&row.currency, Some(row.at), ReportPart::Hands), row, 0, 1);
    }

    pub fn add_seat(&mut self, row: &StoredSeat) {
        self.add_to_group(GroupKey::new(&row.currency, Some(row.at), ReportPart::Seats), row, 0, 1);
    }

    fn add_to_group(&mut self, group: GroupKey, key: &impl Hash, rake: i128, count: i128) {
        let mut bytes = ByteCollector(Vec::with_capacity(256));
        key.hash(&mut bytes);
        let hash = sha256(&[&self.salt, &bytes.0]);
        let total = self.totals.entry(group).or_default();
        for (factor, amount) in hash.as_chunks().0.iter().zip([rake, count]) {
            total.fingerprint = total.fingerprint.wrapping_add(i128::from_be_bytes(*factor).wrapping_mul(amount));
        }
        total.rake += rake;
        total.count += count;
    }

    /// Describes the first difference between `self` and `counted` for each day and currency.
    pub fn describe_differences(&self, counted: &DailyTotals) -> Vec<String> {
        let totals = |group: &GroupKey| [self, counted].map(|days| days.totals.get(group).copied().unwrap_or_default());
        let groups: BTreeSet<&GroupKey> = self.totals.keys().chain(counted.totals.keys()).collect();
        let mut wrong: Vec<&GroupKey> =
            groups.into_iter().filter(|group| totals(group)[0] != totals(group)[1]).collect();
        // A wrong day also makes the totals of all time wrong.
        if wrong.iter().any(|group| group.day.is_some()) {
            wrong.retain(|group| group.day.is_some() || group.part == ReportPart::Openings);
        }
        wrong.dedup_by(|next, first| (&next.currency, next.day) == (&first.currency, first.day));
        wrong.into_iter().map(|group| group.describe_total_mismatch(totals(group))).collect()
    }
}

impl GroupKey {
    fn new(currency: &str, at: Option<i64>, part: ReportPart) -> GroupKey {
        let currency = (!currency.is_empty()).then(|| currency.to_owned());
        GroupKey { currency, day: at.map(|at| at.div_euclid(DAY)), part }
    }

    fn describe_total_mismatch(&self, [stored, counted]: [GroupTotal; 2]) -> String {
        let (name, unit) = match self.part {
            ReportPart::Rake { kind, .. } if kind == Scope::Table as i64 => ("the rake report by table", "hands"),
            ReportPart::Rake { kind, .. } if kind == Scope::Player as i64 => ("the rake report by player", "hands"),
            ReportPart::Rake { .. } => ("the rake report", "hands"),
            ReportPart::Hands => ("`report_hands`", "rows"),
            ReportPart::Seats => ("`report_seats`", "rows"),
            ReportPart::Totals { .. } => ("`report_totals`", "entries"),
            ReportPart::Openings => ("`report_openings`", "rows"),
        };

        // The sums of `report_totals` mix several spans, and so would mean nothing to a reader.
        let difference = if matches!(self.part, ReportPart::Totals { .. }) {
            "has totals that differ from the records".to_owned()
        } else if stored.rake != counted.rake {
            format!("has {} chips of rake, but the hands give {}", stored.rake, counted.rake)
        } else if stored.count != counted.count {
            format!("has {} {unit}, but the records give {}", stored.count, counted.count)
        } else {
            "has rows that differ from the records".to_owned()
        };

        let midnight = self.day.map(|day| rfc3339(Micros(day.saturating_mul(DAY))));
        let date = midnight.map(|time| format!(" for {} (UTC)", time.split('T').next().unwrap_or_default()));
        let currency = in_currency(self.currency.as_deref().unwrap_or_default());
        format!("{name}{}{currency} {difference}", date.unwrap_or_default())
    }
}

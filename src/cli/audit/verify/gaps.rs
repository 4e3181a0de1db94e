//! Names the hand numbers that the evidence of a folder skips. A gap is no failure, because a player's own folder has
//! only the hands that she was dealt into.

use std::collections::{BTreeMap, BTreeSet};

use crate::ledger::TableId;

const MAX_LISTED_GAPS: usize = 20;

const NOT_COMPLETE: &str = "\
A folder cannot prove that it is complete: it may lack a table's first or last hands, or whole tables.";

/// The numbers of the proved hands of each table.
#[derive(Default)]
pub(super) struct HandNumbers(BTreeMap<TableId, BTreeSet<u64>>);

impl HandNumbers {
    pub fn add(&mut self, table: TableId, number: u64) {
        self.0.entry(table).or_default().insert(number);
    }

    /// Returns a line for each table with gaps, and one about the hands that leave no gap. Empty without any hand.
    pub fn describe_gaps(&self) -> Vec<String> {
        let tables = self.0.iter().filter_map(|(table, numbers)| describe_table(*table, numbers));
        tables.chain((!self.0.is_empty()).then(|| NOT_COMPLETE.to_owned())).collect()
    }
}

fn describe_table(table: TableId, numbers: &BTreeSet<u64>) -> Option<String> {
    let (first, last) = (numbers.first()?, numbers.last()?);
    let between = numbers.iter().zip(numbers.iter().skip(1)).map(|(before, after)| (before + 1, after - 1));
    let mut gaps = between.filter(|(from, to)| from <= to);

    let format_gap = |(from, to): (u64, u64)| if from == to { from.to_string() } else { format!("{from} to {to}") };
    let listed: Vec<_> = gaps.by_ref().take(MAX_LISTED_GAPS).map(format_gap).collect();
    let rest = match gaps.map(|(from, to)| to - from + 1).sum() {
        0_u64 => String::new(),
        count => format!(", and {count} more"),
    };
    (!listed.is_empty())
        .then(|| format!("Table {table}, hands {first} to {last}: no proof of {}{rest}.", listed.join(", ")))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn gaps_are_listed_as_ranges_up_to_a_limit() {
        let cases: [(Vec<u64>, Option<&str>); 4] = [
            (vec![7], None),
            (vec![4, 5, 6], None),
            (vec![1, 2, 4, 5, 9], Some("hands 1 to 9: no proof of 3, 6 to 8.")),
            ((0..23).map(|step| 1 + 3 * step).collect(), Some("56 to 57, 59 to 60, and 4 more.")),
        ];
        for (numbers, end) in cases {
            let line = describe_table(TableId([1; 16]), &numbers.into_iter().collect());

            assert_eq!(line.is_some(), end.is_some(), "{line:?}");
            assert!(line.as_deref().unwrap_or_default().ends_with(end.unwrap_or_default()), "{line:?}");
        }
    }
}

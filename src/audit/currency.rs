//! Checks that currencies never mix. Each currency must balance separately, and a table must keep its original
//! currency.

use std::collections::BTreeMap;

use super::context::Audit;
use super::{Finding, FindingLocation};
use crate::engine::Currency;
use crate::store::StoreError;

impl Audit<'_> {
    /// Checks that the chips of each currency add up to its deposits minus withdrawals.
    pub(super) async fn check_chip_totals(&mut self) -> Result<(), StoreError> {
        let totals = match self.reads {
            Some(reads) => reads.chip_totals_by_currency().await,
            None => self.store.total().await.map(|total| BTreeMap::from([(String::new(), total)])),
        };

        for (currency, total) in self.report_if_corrupt(&FindingLocation::default(), totals)?.unwrap_or_default() {
            let chips = total.in_wallets + total.at_tables;
            self.report.add_chips(&currency, chips);
            if chips != total.deposited {
                let is_default = currency.is_empty();
                self.add_finding(if is_default {
                    Finding::Total(total)
                } else {
                    Finding::CurrencyTotal { currency, total }
                });
            }
        }
        Ok(())
    }

    /// Reports a finding if the currency `found` differs from the currency in the table's first record.
    pub(super) fn compare_currency(&mut self, at: &FindingLocation, label: &str, found: &str, first: &Currency) {
        let describe = |name: &str| if name.is_empty() { "the default one".to_owned() } else { format!("{name:?}") };
        if found != first.as_str() {
            self.compare_stored_value(at, label, &describe(found), &describe(first.as_str()));
        }
    }
}

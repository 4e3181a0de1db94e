//! Asks what a dealer would answer, and compares that with the replay.
//!
//! The owner of a database can make two queries see different rows, for example with an index whose condition is false.
//! The schema check knows several such tricks. This check can also find unknown ones, because it runs the dealer's own
//! queries. It cannot find a trick that depends on another query plan or role.

mod counts;
mod reports;

use counts::Counts;
use parking_lot::Mutex;
use reports::ReportAnswers;

use super::books::BooksEntry;
use super::log::sequence::LeafPosition;
use crate::audit::context::{Findings, Inputs};
use crate::audit::data::{Finding, FindingLocation};
use crate::ledger::HandId;
use crate::store::StoreError;

/// The advice that ends every finding of this check.
const ADVICE: &str = "The database shows the dealer other rows than the audit: look for a false index or constraint";

/// The dealer's answers, and the replay's figures so far. Empty unless the audit reads everything.
pub struct DealerAnswers(Mutex<Option<(Counts, Result<ReportAnswers, StoreError>)>>);

impl DealerAnswers {
    /// Reads the answers. Call this before reading the log's state, so that the replay covers all that they include.
    /// If the store fails, only the comparison fails, so that the replay can still report what it finds.
    pub async fn read(inputs: &Inputs<'_>) -> DealerAnswers {
        if !inputs.reads_all_hands() {
            return DealerAnswers(Mutex::new(None));
        }
        let now = inputs.now();
        let counts = Counts::read(inputs.store, now).await;
        let reports = ReportAnswers::read(inputs.store.parts().reports, counts.currencies(), now).await;
        DealerAnswers(Mutex::new(Some((counts, reports))))
    }

    /// Adds a hand in any state to the replay's figures.
    pub fn add_hand(&self, hand: HandId) {
        if let Some((counts, _)) = &mut *self.0.lock() {
            counts.add_hand(hand);
        }
    }

    /// Adds a transfer or a settlement to the replay's figures.
    pub fn add_entry(&self, entry: BooksEntry<'_>, position: LeafPosition) {
        if let Some((counts, reports)) = &mut *self.0.lock() {
            counts.add_entry(entry);
            if let (Ok(reports), LeafPosition::Logged(index)) = (reports, position) {
                reports.add_entry(index, entry);
            }
        }
    }

    /// Call this if a month is missing. That has its own finding, and `ListHands` rightly fails until it is back.
    pub fn skip_hands(&self) {
        if let Some((counts, _)) = &mut *self.0.lock() {
            counts.skip_hands();
        }
    }

    /// Reports the answers that differ from the replay.
    pub async fn compare_answers(
        &self,
        inputs: &Inputs<'_>,
        findings: &mut Findings,
        has_intact_reports: bool,
    ) -> Result<(), StoreError> {
        let Some((counts, reports)) = self.0.lock().take() else { return Ok(()) };
        // A damaged record or report has its own finding, which explains any difference.
        if findings.has_any_about_records() {
            return Ok(());
        }

        let mut differences = counts.describe_differences(inputs.store).await?;
        if has_intact_reports {
            let reports = reports?;
            findings.coverage().lacks_answers = !reports.is_complete;
            differences.extend(reports.describe_differences());
        }
        for what in differences {
            findings.add(Finding::Record { at: FindingLocation::default(), what: format!("{what}. {ADVICE}") });
        }
        Ok(())
    }
}

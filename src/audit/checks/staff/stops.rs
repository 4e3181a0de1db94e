//! Warns of hands that were dealt while play was stopped.
//!
//! Such a hand is never a finding. Staff records are not signed, and a stop gets its time before it commits, so a
//! stalled commit or a step of the clock can put an honest deal inside it.

use std::collections::BTreeMap;

use super::records::read_staff_records;
use crate::audit::context::{Findings, Inputs};
use crate::audit::data::{FindingLocation, WarningKind};
use crate::history::rfc3339;
use crate::record::Micros;
use crate::store::StoreError;
use crate::store::staff::StaffKind;

/// How far inside a stop a deal must lie, in microseconds. This covers the 3 seconds in which a dealer must obey, and
/// the tolerance between two clocks.
const MARGIN: i64 = 10_000_000;

/// An unbroken period in which play was stopped.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
pub struct Stop {
    /// The number of the staff record that began it.
    number: i64,
    start: Micros,
    /// Deals from this time onwards give no warning.
    checked_until: Micros,
}

impl Stop {
    fn forbids_deal(&self, dealt_at: Micros) -> bool {
        dealt_at.0 > self.start.0.saturating_add(MARGIN) && dealt_at < self.checked_until
    }
}

/// The hands of one table that were dealt while play was stopped.
#[derive(Default)]
pub struct DealsInStops(BTreeMap<Stop, Deals>);

struct Deals {
    first: FindingLocation,
    first_at: Micros,
    last_at: Micros,
    count: u64,
}

/// Derives the stops from the staff records.
pub async fn read_stops(inputs: &Inputs<'_>) -> Result<Vec<Stop>, StoreError> {
    // Play may resume during the audit, so an open stop counts only until now. Later hands are beyond the resume
    // points, so the next audit checks them again.
    let now = inputs.now();
    // Discard the findings about unreadable records, which are already reported.
    let records = read_staff_records(inputs, &mut Findings::default(), 0).await?;

    let mut stops = Vec::new();
    let mut open = None;
    for record in records {
        match record.request.kind {
            StaffKind::Stop if open.is_none() => {
                open = Some(Stop { number: record.number, start: record.at, checked_until: now });
            }
            StaffKind::Reopen => {
                let checked_until = Micros(record.at.0.saturating_sub(MARGIN));
                stops.extend(open.take().map(|stop| Stop { checked_until, ..stop }));
            }
            _ => {}
        }
    }
    stops.extend(open);
    Ok(stops)
}

impl DealsInStops {
    /// Keeps a hand for `warn_of_deals_in_stops` if it was dealt well inside a stop.
    pub fn note_deal_in_stop(&mut self, stops: &[Stop], at: &FindingLocation, dealt_at: Micros) {
        let Some(stop) = stops.iter().find(|stop| stop.forbids_deal(dealt_at)) else { return };

        let no_deals = || Deals { first: at.clone(), first_at: dealt_at, last_at: dealt_at, count: 0 };
        let deals = self.0.entry(*stop).or_insert_with(no_deals);
        deals.last_at = dealt_at;
        deals.count += 1;
    }

    /// Adds one warning for each stop in which the current table dealt. Call this after replaying the table's hands.
    pub fn warn_of_deals_in_stops(&mut self, findings: &mut Findings) {
        for (stop, Deals { first, first_at, last_at, count }) in std::mem::take(&mut self.0) {
            let number = stop.number;
            let [start, first_at, last_at] = [stop.start, first_at, last_at].map(rfc3339);
            let later = if count > 1 {
                format!(" That was the first of {count} such hands, and the last was dealt at {last_at}.")
            } else {
                String::new()
            };

            let warning = format!(
                "{first}: it was dealt at {first_at}, during the stop of play that staff record {number} began at \
                 {start}.{later} A stall or a step of the clock can cause this"
            );
            findings.warn_without_limit(WarningKind::DealInStop, warning);
        }
    }
}

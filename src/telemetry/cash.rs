//! The metrics of chips and rake in each cash currency. They have names of their own, so that a query of the metrics
//! for the default currency cannot begin to add up currencies.

use std::collections::BTreeMap;
use std::sync::{Once, OnceLock};

use opentelemetry::KeyValue;
use opentelemetry::metrics::{AsyncInstrument, Counter, Meter};
use parking_lot::Mutex;

use super::names::{attribute, metric};

/// The maximum number of currencies that get a time series. A room may give each private game a currency of its own.
const MAX_CURRENCIES: usize = 20;

static RAKE: OnceLock<Counter<u64>> = OnceLock::new();

/// The chips in play by the label of each reported currency. They are `None` while the database is not responding.
static CHIPS: Mutex<BTreeMap<String, Option<u64>>> = Mutex::new(BTreeMap::new());

pub(super) fn register_metrics(meter: &Meter) {
    let about = "Rake at cash tables that this dealer has settled, by currency.";
    let _ = RAKE.set(meter.u64_counter(metric::CASH_RAKE).with_description(about).with_unit("{chip}").build());

    let about = "Players' chips at tables with an open hand, in the whole database, by cash currency.";
    let gauge = meter.u64_observable_gauge(metric::CASH_IN_PLAY).with_description(about).with_unit("{chip}");
    let observe = |observer: &dyn AsyncInstrument<u64>| {
        for (label, chips) in CHIPS.lock().clone() {
            chips.inspect(|chips| observer.observe(*chips, &attributes(&label)));
        }
    };
    let _ = gauge.with_callback(observe).build();
}

fn attributes(label: &str) -> [KeyValue; 1] {
    [KeyValue::new(attribute::CURRENCY, label.to_owned())]
}

/// Counts rake in the cash currency with this label. The currency is reported from then on, if there is room for it.
pub fn count_cash_rake(label: &str, rake: u64) {
    static WARNING: Once = Once::new();
    let Some(counter) = RAKE.get() else { return };

    let mut reported = CHIPS.lock();
    if reported.len() < MAX_CURRENCIES && !reported.contains_key(label) {
        reported.insert(label.to_owned(), None);
    }
    let is_reported = reported.contains_key(label);
    drop(reported);

    if is_reported {
        counter.add(rake, &attributes(label));
    } else {
        WARNING
            .call_once(|| tracing::warn!("the metrics cover only {MAX_CURRENCIES} cash currencies, and omit {label}"));
    }
}

/// Sets the chips in play by the label of each cash currency, or forgets them if they could not be read. A reported
/// currency that is missing has none. At least `fallback` is reported, so that a dashboard finds the metrics.
pub fn set_cash_in_play(in_play: Option<&[(String, u64)]>, fallback: &str) {
    // The rake starts at zero, so that a rate query sees its first increment.
    for (label, _) in in_play.unwrap_or_default() {
        count_cash_rake(label, 0);
    }
    if in_play.is_some() && CHIPS.lock().is_empty() {
        count_cash_rake(fallback, 0);
    }

    for (label, chips) in CHIPS.lock().iter_mut() {
        *chips = in_play.map(|all| all.iter().find(|(other, _)| other == label).map_or(0, |(_, chips)| *chips));
    }
}

//! The parts that the simulation leaves out. Its rooms have no reports, no webhooks and no SQL schema, so an audit
//! finds nothing in them. Any other call fails the test.

use std::collections::BTreeMap;
use std::ops::Range;
use std::time::Duration;

use razz_dealer::internal::engine::{Currencies, Currency, PlayerId};
use razz_dealer::internal::evidence::Head;
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::record::Micros;
use razz_dealer::internal::reports::VERSION;
use razz_dealer::internal::store::reports::{
    Batch, Books, CountedBooks, Cursor, HandRow, OpeningRow, ReportStore, Scope, SeatRow, Selection, Slice, Sums,
    TableRange, Totals, TotalsQuery,
};
use razz_dealer::internal::store::tournaments::{ClockKey, StoredClock};
use razz_dealer::internal::store::webhooks::{LeaseHolder, StoredWebhook, TimeCorrection, WebhookStore};
use razz_dealer::internal::store::{
    Instance, MissingKey, Reach, RepeatedLeaf, ReportAudit, Row, RowAudit, SchemaAudit, SchemaComparison, StampStore,
    Stamps, StoreError, StoredHandRow, StoredOpening, StoredSeat, StoredSum, SumId,
};
use razz_dealer::internal::world::Stopwatch;

use super::MemoryStore;

/// Implements a part whose methods each return the value after `=`, or else panic.
macro_rules! fixed_answers {
    ($part:ident { $($name:ident($($input:ty),*) -> $output:ty $(= $answer:expr)?;)* $(+ { $($other:item)* })? }) => {
        #[async_trait::async_trait]
        impl $part for MemoryStore {
            $(async fn $name(&self, $(_: $input),*) -> Result<$output, StoreError> {
                Ok(None$(.or(Some($answer)))?.expect(concat!("the simulation has no ", stringify!($name))))
            })*
            $($($other)*)?
        }
    };
}

fixed_answers!(ReportStore {
    report_cursor() -> Cursor = Cursor { version: VERSION, generation: 0, head: Head::default(), unreadable: 0 };
    last_replayed_commit() -> Option<Micros> = None;
    add_batch(&Cursor, Head, &Batch) -> bool;
    clear_reports(i64, i64) -> ();
    read_period_sums(&Currency, Scope, [Micros; 4]) -> Sums;
    hands_by_time(&Currency, (Micros, u64), Micros, u32) -> Vec<HandRow>;
    hands_by_index(&Currency, Range<u64>) -> Vec<HandRow>;
    hands_by_table_range(&[TableRange], &Range<Micros>, u64, u32) -> Vec<HandRow>;
    seat_changes(&Currency, &PlayerId, u64, u32) -> Vec<SeatRow>;
    deck_openings(Option<TableId>, Range<u64>, u32) -> Vec<OpeningRow>;
    read_selection_slice(&Selection, i64) -> Slice;
    seat_taken_records(&Selection, &[&str]) -> Vec<Vec<u8>>;
    uncollected_rake(&Currency) -> Vec<(TableId, i64)>;
    counted_books(&Currencies, u32) -> CountedBooks = CountedBooks::default();
    read_totals(&TotalsQuery) -> Totals = Totals::default();
    + {
        async fn books(&self, _: &Currencies) -> Result<BTreeMap<String, Books>, StoreError> {
            Ok(self.data().books())
        }
    }
});

fixed_answers!(ReportAudit {
    stored_sums(&SumId, u32) -> (u64, Vec<StoredSum>) = (0, Vec::new());
    stored_openings(i64, u32) -> Vec<StoredOpening> = Vec::new();
    stored_hands(i64, u32) -> Vec<StoredHandRow> = Vec::new();
    stored_seats(Option<&StoredSeat>, u32) -> Vec<StoredSeat> = Vec::new();
});

fixed_answers!(RowAudit {
    count_keys_out_of_range() -> Vec<(String, i64)> = Vec::new();
    all_clocks(Option<ClockKey>, u32) -> Vec<Row<ClockKey, StoredClock>> = Vec::new();
    repeated_leaves(u32) -> Vec<RepeatedLeaf> = Vec::new();
});

fixed_answers!(SchemaAudit {
    compare_schema() -> SchemaComparison = SchemaComparison::default();
    missing_keys() -> Vec<MissingKey> = Vec::new();
    find_false_declarations() -> Vec<String> = Vec::new();
});

fixed_answers!(WebhookStore {
    load_webhook(&LeaseHolder) -> Option<StoredWebhook>;
    register_webhook(&str, Head) -> ();
    claim_delivery(&LeaseHolder, Head, u64, Duration) -> bool;
    acknowledge_delivery(&LeaseHolder, Head, bool) -> ();
    back_off(&LeaseHolder, Duration) -> ();
    release_lease(&LeaseHolder) -> ();
    set_delivery_end(&LeaseHolder, u64, Option<u64>) -> ();
    apply_time_correction(&str, &StoredWebhook, TimeCorrection) -> ();
});

fixed_answers!(StampStore {
    read_instance() -> Instance;
    read_stamps() -> Stamps;
    read_reach(i64) -> Reach;
    add_stamp(&Stamps, Option<&str>) -> ();
    replace_stamps(Option<Micros>) -> ();
    + {
        fn address(&self) -> String {
            "memory".to_owned()
        }

        fn may_have_left(&self, _: Instance, _: Stopwatch) -> bool {
            false
        }
    }
});

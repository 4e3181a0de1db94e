//! The report of all players' results, including their names.

use std::collections::BTreeMap;
use std::sync::Arc;

use super::reports::{ReportQuery, WithCoverage};
use crate::dealer::Dealer;
use crate::dealer::error::{DealerError, InvalidFields};
use crate::engine::{Currency, TableEvent};
use crate::ledger::TableId;
use crate::record::TableRecord;
use crate::reports::Results;
use crate::store::reports::Selection;
use crate::telemetry::LineClass;

/// The number of player names read per query. It is small because reading one name loads a record with a table's whole
/// state.
const NAMES_PER_READ: usize = 100;

pub(crate) struct ResultsWithNames {
    pub currency: Currency,
    pub results: Arc<Results>,
    /// The names of the players on this page, keyed by player ID.
    pub names: BTreeMap<String, String>,
}

impl Dealer {
    pub(crate) async fn results(&self, query: &ReportQuery, table: Option<TableId>) -> WithCoverage<ResultsWithNames> {
        let currency = self.currency_of_results(&query.currency, table).await?;
        let snapshot = self.report_snapshot(query).await?;
        let _permit = self.state.permits.acquire_report().await?;
        let selection = snapshot.build_selection(&currency, table, &query.period);
        let results = match query.page.and_then(|_| self.reports.results.get(&snapshot, &selection)) {
            Some(cached) => cached,
            None => Arc::new(snapshot.results(&selection).await?),
        };
        let page = query.page_index_range(results.rows.len());
        if page.end < results.rows.len() {
            self.reports.results.insert(&snapshot, &selection, &results);
        }
        let players: Vec<&str> = results.rows[page].iter().map(|row| row.0.as_str()).collect();
        let names = self.player_names(&selection, &players).await?;
        Ok((ResultsWithNames { currency, results, names }, snapshot.finish().await?))
    }

    async fn currency_of_results(&self, requested: &Currency, table: Option<TableId>) -> Result<Currency, DealerError> {
        let Some(table) = table else { return Ok(requested.clone()) };
        let _permit = self.state.permits.acquire_read().await?;
        let actual = self.state.snapshot(table).await?.table.state().settings.currency.clone();
        if requested.is_default() || *requested == actual {
            return Ok(actual);
        }
        let expected = "the currency of the table, or nothing".to_owned();
        Err(DealerError::Invalid(InvalidFields::one("currency", expected)))
    }

    async fn player_names(
        &self,
        selection: &Selection,
        players: &[&str],
    ) -> Result<BTreeMap<String, String>, DealerError> {
        let mut names = BTreeMap::new();
        for players in players.chunks(NAMES_PER_READ) {
            let store = self.reports.store();
            for bytes in store.seat_taken_records(selection, players).await? {
                match TableRecord::decode(&bytes).map(|record| record.event) {
                    Ok(TableEvent::SeatTaken { player, name: Some(name), .. }) => {
                        names.insert(player.to_string(), name.as_str().to_owned());
                    }
                    // A missing name does not affect the totals, so only log a warning.
                    Err(why) if LineClass::Storage.admit("NAME_UNREADABLE", "") => tracing::warn!(
                        "omitting a player's name from the results, because a record cannot be read: {why}"
                    ),
                    _ => {}
                }
            }
        }
        Ok(names)
    }
}

//! Compares the answers that a dealer computes from the reports: the books until now, and each player's chips.
//!
//! Each answer states how many entries of the log it covers, and is compared with exactly those. So reports that lag
//! behind are no finding.

use std::collections::BTreeMap;

use crate::audit::checks::books::{BooksEntry, EntryKind};
use crate::audit::context::in_currency;
use crate::engine::Currency;
use crate::ledger::{HOUSE, results};
use crate::record::Micros;
use crate::reports::count::figure_of;
use crate::reports::{Balances, BalancesReport, Period, PeriodBooks, ReadTime, Snapshot};
use crate::store::StoreError;
use crate::store::reports::{Figure, ReportStore};

pub struct ReportAnswers {
    by_currency: BTreeMap<Currency, Answers>,
    /// Whether every currency has its answers.
    pub is_complete: bool,
}

/// The answers for one currency.
struct Answers {
    books: PeriodBooks,
    /// The number of log entries that `books` covers.
    books_entries: u64,
    replayed_books: PeriodBooks,
    /// The dealer's balances, minus what has been replayed so far.
    balances: BalancesReport,
}

impl ReportAnswers {
    /// Reads the answers. They come from an index, so many currencies cause no more scans than one.
    pub async fn read(
        store: &dyn ReportStore,
        currencies: Vec<Currency>,
        now: Micros,
    ) -> Result<ReportAnswers, StoreError> {
        let mut by_currency = BTreeMap::new();
        for currency in &currencies {
            match Answers::read(store, currency, now).await {
                Ok(answers) => by_currency.extend(answers.map(|answers| (currency.clone(), answers))),
                // A dealer would give no answer either, so this is no finding.
                Err(
                    StoreError::Busy
                    | StoreError::NewerFormat { .. }
                    | StoreError::Corrupt(_)
                    | StoreError::Unusable(_),
                ) => break,
                Err(error) => return Err(error),
            }
        }
        let is_complete = currencies.iter().all(|currency| by_currency.contains_key(currency));
        Ok(ReportAnswers { by_currency, is_complete })
    }

    /// Adds the log's entry at `index` to the replay's figures.
    pub fn add_entry(&mut self, index: u64, entry: BooksEntry<'_>) {
        let Some(Answers { books_entries, replayed_books, balances, .. }) = self.by_currency.get_mut(entry.currency)
        else {
            return;
        };
        if index < *books_entries {
            entry.add_to(replayed_books);
        }
        if index >= balances.coverage.entries || entry.at >= balances.at {
            return;
        }

        match entry.kind {
            EntryKind::Transfer(transfer) if transfer.player.as_str() == HOUSE => {}
            EntryKind::Transfer(transfer) => {
                balances.remove_gain(transfer.player.as_str(), figure_of(transfer), transfer.gain().into());
            }
            EntryKind::Settlement { hand, .. } => {
                for result in results(hand) {
                    balances.remove_gain(result.player.as_str(), Figure::Results, result.gain().into());
                }
            }
        }
    }

    pub fn describe_differences(&self) -> Vec<String> {
        let mut differences = Vec::new();
        for (currency, Answers { books, replayed_books, balances, .. }) in &self.by_currency {
            let currency = in_currency(currency.as_str());
            let [answer, replayed] = [books, replayed_books].map(PeriodBooks::total);
            if (answer.opening, answer.movements) != (replayed.opening, replayed.movements) {
                differences
                    .push(format!("`GetPeriodBooks` would answer with other books{currency} than the records give"));
            }

            if let Some((player, _)) = balances.players.iter().find(|(_, rest)| **rest != Balances::default()) {
                differences.push(format!(
                    "`ListBalances` would answer with other chips{currency} than the records give, first for {player:?}"
                ));
            }
            if balances.total.in_prize_pool != 0 {
                differences.push(format!(
                    "`ListBalances` would answer with another prize pool{currency} than the records give"
                ));
            }
        }
        differences
    }
}

impl Answers {
    /// Returns `None` if the answers say that they lack entries which could not be read.
    async fn read(store: &dyn ReportStore, currency: &Currency, now: Micros) -> Result<Option<Answers>, StoreError> {
        let [mut books, replayed_books] = [(); 2].map(|()| PeriodBooks::new(Period::new(None, Some(now)), None, now));
        let mut snapshot = Snapshot::load(store, 0).await?;
        snapshot.fill_in_books(&mut books, currency, None).await?;
        let books_entries = snapshot.coverage().entries;

        let balances = snapshot.into_balances(currency, now, ReadTime { now, replayed: None }).await?;
        Ok((balances.coverage.unreadable == 0).then_some(Answers { books, books_entries, replayed_books, balances }))
    }
}

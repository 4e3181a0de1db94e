//! Asks what a dealer would answer, and compares that with the replay.
//!
//! The owner of a database can make two queries see different rows, for example with an index whose condition is false.
//! The schema check knows several such tricks. This check can also find unknown ones, because it runs the dealer's own
//! queries. It cannot find a trick that depends on another query plan or role.

use std::collections::{BTreeMap, BTreeSet};

use parking_lot::Mutex;

use super::books::BooksEntry;
use super::log::leaves::LeafPosition;
use crate::audit::checks::books::EntryKind;
use crate::audit::context::{Findings, Inputs, PAGE, in_currency};
use crate::audit::data::{Finding, FindingLocation};
use crate::engine::{Currencies, Currency};
use crate::ledger::{HOUSE, HandId, TransferKind, results};
use crate::record::Micros;
use crate::reports::count::figure_of;
use crate::reports::{Balances, BalancesReport, Period, PeriodBooks, ReadTime, Snapshot};
use crate::store::reports::{Figure, ReportStore};
use crate::store::{HandQuery, PaymentQuery, Store, StoreError, TransferCursor};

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

// Compares the answers that a dealer reads from the records themselves: the current books, and the numbers of payments
// and hands.
//
// Play goes on during an audit, and these figures only grow. So the replay's figure must lie between an answer from
// before the replay and one from after it. The second is read only if the first differs from the replay.

/// The number of payments or hand IDs per read.
const LIST_PAGE: u32 = 4 * PAGE;

/// The call whose queries give a figure.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Call {
    GetBooks,
    ListPayments,
    ListHands,
}

/// The figures of one call, by what they count and their currency.
type Figures = BTreeMap<(&'static str, String), i128>;

const DEPOSITS: &str = "chips of deposits";
const WITHDRAWALS: &str = "chips of withdrawals";
const MISSING: &str = "missing chips";
const PAYMENTS: &str = "payments";
const HANDS: &str = "hands";

struct Counts {
    /// Only payments and hands before this time are counted, so that new ones cannot make up for hidden ones.
    until: Micros,
    /// The answers from before the replay.
    before: BTreeMap<Call, Result<Figures, StoreError>>,
    replayed: BTreeMap<Call, Figures>,
}

impl Counts {
    /// Reads the answers. Each call reads all currencies at once.
    pub async fn read(store: &dyn Store, until: Micros) -> Counts {
        let mut before = BTreeMap::new();
        for call in [Call::GetBooks, Call::ListPayments, Call::ListHands] {
            before.insert(call, ask(store, call, until).await);
        }
        Counts { until, before, replayed: BTreeMap::new() }
    }

    /// Returns the currencies that the books have.
    pub fn currencies(&self) -> Vec<Currency> {
        let books = self.before[&Call::GetBooks].iter().flat_map(Figures::keys);
        books.filter(|(what, _)| *what == DEPOSITS).filter_map(|(_, name)| Currency::new(name)).collect()
    }

    pub fn add_hand(&mut self, hand: HandId) {
        self.add(Call::ListHands, HANDS, "", (hand < HandId::first_at(self.until)).into());
    }

    pub fn add_entry(&mut self, entry: BooksEntry<'_>) {
        let EntryKind::Transfer(transfer) = entry.kind else { return };
        let what = match transfer.kind {
            TransferKind::Deposit => DEPOSITS,
            TransferKind::Withdrawal => WITHDRAWALS,
            _ => return,
        };
        self.add(Call::GetBooks, what, entry.currency.as_str(), transfer.gain().abs().into());
        self.add(Call::ListPayments, PAYMENTS, "", (entry.at < self.until).into());
    }

    fn add(&mut self, call: Call, what: &'static str, currency: &str, amount: i128) {
        *self.replayed.entry(call).or_default().entry((what, currency.to_owned())).or_default() += amount;
    }

    /// Leaves the number of hands out of the comparison.
    pub fn skip_hands(&mut self) {
        self.before.remove(&Call::ListHands);
    }

    pub async fn describe_differences(mut self, store: &dyn Store) -> Result<Vec<String>, StoreError> {
        let mut differences = Vec::new();
        for (call, before) in self.before {
            let replayed = self.replayed.remove(&call).unwrap_or_default();
            if before.as_ref().is_ok_and(|before| describe_outliers(call, [before; 2], &replayed).is_empty()) {
                continue;
            }
            match (before, ask(store, call, self.until).await) {
                (Ok(before), Ok(after)) => differences.extend(describe_outliers(call, [&before, &after], &replayed)),
                (Err(error), _) | (_, Err(error)) if error.is_damage() => {
                    differences.push(format!("`{call:?}` would fail ({error})"));
                }
                (Err(error), _) | (_, Err(error)) => return Err(error),
            }
        }
        Ok(differences)
    }
}

/// Describes each replayed figure that does not lie between the two answers.
fn describe_outliers(call: Call, answers: [&Figures; 2], replayed: &Figures) -> Vec<String> {
    let keys: BTreeSet<_> = answers.into_iter().chain([replayed]).flat_map(Figures::keys).collect();
    let describe = |key @ (what, currency): &(&'static str, String)| {
        let [before, after, replayed] = [answers[0], answers[1], replayed].map(|it| it.get(key).copied().unwrap_or(0));
        let closest = replayed.clamp(before.min(after), before.max(after));
        (closest != replayed).then(|| {
            format!(
                "`{call:?}` would answer with {closest} {what}{}, but the records give {replayed}",
                in_currency(currency)
            )
        })
    };
    keys.into_iter().filter_map(describe).collect()
}

/// Runs a call's queries.
async fn ask(store: &dyn Store, call: Call, until: Micros) -> Result<Figures, StoreError> {
    let single = |what, count: usize| Figures::from([((what, String::new()), count as i128)]);
    match call {
        Call::GetBooks => read_books(store).await,
        Call::ListPayments => count_payments(store, until).await.map(|count| single(PAYMENTS, count)),
        Call::ListHands => count_hands(store, until).await.map(|count| single(HANDS, count)),
    }
}

async fn read_books(store: &dyn Store) -> Result<Figures, StoreError> {
    let mut figures = Figures::new();
    for (currency, books) in store.parts().reports.books(&Currencies::All).await? {
        for (what, chips) in
            [(DEPOSITS, books.deposits), (WITHDRAWALS, books.withdrawals), (MISSING, books.difference())]
        {
            figures.insert((what, currency.clone()), chips);
        }
    }
    Ok(figures)
}

async fn count_payments(store: &dyn Store, until: Micros) -> Result<usize, StoreError> {
    let query = PaymentQuery {
        currencies: Currencies::All,
        from: None,
        until: Some(until),
        oldest_first: false,
        includes_house: false,
    };
    let (mut count, mut after) = (0, None);
    loop {
        let page = store.parts().wallet_lists.payments(&query, after.as_ref(), LIST_PAGE).await?;
        count += page.len();
        after = page.get(LIST_PAGE as usize - 1).map(TransferCursor::from_transfer);
        if after.is_none() {
            return Ok(count);
        }
    }
}

async fn count_hands(store: &dyn Store, until: Micros) -> Result<usize, StoreError> {
    let query = HandQuery { until: Some(until), ..HandQuery::match_all_hands() };
    let (mut count, mut after) = (0, None);
    loop {
        let page = store.hands(&query, after, LIST_PAGE).await?;
        count += page.len();
        after = page.get(LIST_PAGE as usize - 1).copied();
        if after.is_none() {
            return Ok(count);
        }
    }
}

// Compares the answers that a dealer computes from the reports: the books until now, and each player's chips.
//
// Each answer states how many entries of the log it covers, and is compared with exactly those. So reports that lag
// behind are no finding.

struct ReportAnswers {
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

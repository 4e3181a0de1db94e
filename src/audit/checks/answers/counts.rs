//! Compares the answers that a dealer reads from the records themselves: the current books, and the numbers of payments
//! and hands.
//!
//! Play goes on during an audit, and these figures only grow. So the replay's figure must lie between an answer from
//! before the replay and one from after it. The second is read only if the first differs from the replay.

use std::collections::{BTreeMap, BTreeSet};

use crate::audit::checks::books::{BooksEntry, EntryKind};
use crate::audit::context::{PAGE, in_currency};
use crate::engine::{Currencies, Currency};
use crate::ledger::{HandId, TransferKind};
use crate::record::Micros;
use crate::store::{HandQuery, PaymentQuery, Store, StoreError, TransferCursor};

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

pub struct Counts {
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

//! Kills a dealer at every step of a payment from the house, while other payments and a table use the same wallets.

use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use razz_dealer::internal::dealer::{Dealer, Payment};
use razz_dealer::internal::engine::Currency;
use razz_dealer::internal::ledger::{Purpose, Transfer, TransferKind};
use support::wallet_key;

use crate::caller::{Caller, context};
use crate::fleet::{Fleet, STEP, is_retryable};
use crate::tables::{TABLES, chips};

const CASHIERS: [&str; 2] = ["first", "second"];
/// A dealer is killed after each number of steps up to this one, which is more than most payments need.
const MAX_STEPS: u32 = 60;
const FUNDS: u64 = 10_000;

/// Returns the number of wallets that have a transfer with this request ID.
fn count_sides(fleet: &Fleet, id: &str) -> usize {
    fleet.store.data().wallets.values().filter(|wallet| wallet.requests.keys().any(|key| key.id == id)).count()
}

async fn pay_until_answered(fleet: &Fleet, transfer: &Transfer, id: &str) -> Payment {
    let mut number = 0;
    loop {
        number += 1;
        let pay = async |dealer: Arc<Dealer>| dealer.pay(transfer, None, &context(id)).await;
        match Box::pin(fleet.call(number, pay)).await {
            Some(Ok(payment)) => return payment,
            Some(Err(error)) => assert!(is_retryable(&error), "{id}: {error:?}"),
            None => {}
        }
    }
}

/// Funds the house, and pays `player` from it. Returns what a task of [`crate::Callers`] does.
pub async fn run_cashier(fleet: Rc<Fleet>, name: &str, player: &str) -> (Currency, i64, BTreeSet<&'static str>) {
    let funds = Transfer::for_wallet(&wallet_key("house"), chips(FUNDS), TransferKind::Deposit);
    pay_until_answered(&fleet, &funds, &format!("{name} funds")).await;

    let mut covered = BTreeSet::new();
    for steps in 0..MAX_STEPS {
        let id = format!("{name} {steps}");
        let purpose = if steps.is_multiple_of(3) { Purpose::Refund } else { Purpose::Bonus };
        let amount = chips(1 + u64::from(steps));
        let transfer = Transfer::for_wallet(&wallet_key(player), amount, TransferKind::FromHouse(purpose));

        let (dealer, request) = (fleet.new_dealer(steps.into()), context(&id));
        let attempt = tokio::time::timeout(STEP * steps, Box::pin(dealer.pay(&transfer, None, &request))).await;
        covered.insert(match (attempt.is_ok(), count_sides(&fleet, &id)) {
            (false, 0 | 2) => "killed",
            (true, 0 | 2) => "not killed",
            (_, sides) => panic!("{id} is in {sides} wallets"),
        });

        assert!(pay_until_answered(&fleet, &transfer, &id).await.record.is_some());
        assert_eq!(count_sides(&fleet, &id), 2, "{id}");
    }
    (Currency::default(), funds.gain(), covered)
}

#[test]
fn payment_from_the_house_is_booked_on_both_sides_or_on_neither() {
    let first = crate::number_from_env("RAZZ_SIMULATION_SEED").unwrap_or(1);
    let mut covered = BTreeSet::new();

    for seed in first..first + support::sample::size("RAZZ_SIMULATION_PAYMENT_RUNS", 1, 16) {
        println!("RAZZ_SIMULATION_SEED={seed}");
        let (.., cases) = crate::simulate(seed, &|fleet, callers| {
            for name in CASHIERS {
                callers.spawn_local(run_cashier(Rc::clone(fleet), name, "winner"));
            }
            let mut table = Caller::new(fleet, seed, 1, TABLES[0]);
            callers.spawn_local(async move {
                table.play(500).await;
                (table.settings.currency, table.deposited, BTreeSet::new())
            });
        });
        covered.extend(cases);
    }

    let required = ["killed", "not killed"];
    assert!(required.iter().all(|case| covered.contains(case)), "only these were met: {covered:?}");
}

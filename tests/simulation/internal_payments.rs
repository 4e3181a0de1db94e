//! Kills a dealer at every step of each payment between two wallets, while other payments and a table use them.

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
pub const MAX_STEPS: u32 = 60;
const FUNDS: u64 = 100_000;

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

fn build_payment(purpose: Purpose, units: u64) -> Transfer {
    let owner = if purpose == Purpose::Guarantee { "house" } else { "winner" };
    Transfer::for_wallet(&wallet_key(owner), chips(units), TransferKind::requested_side(purpose))
}

/// Funds the house, the player "winner" and the pool. Then makes each payment, and kills its first attempt after its
/// number of steps. Returns what a task of [`crate::Callers`] does.
pub async fn run_cashier(
    fleet: Rc<Fleet>,
    name: &str,
    payments: Vec<(Purpose, u32)>,
) -> (Currency, i64, BTreeSet<&'static str>) {
    let funds =
        ["house", "winner"].map(|owner| Transfer::for_wallet(&wallet_key(owner), chips(FUNDS), TransferKind::Deposit));
    for transfer in &funds {
        pay_until_answered(&fleet, transfer, &format!("{name} funds")).await;
    }
    pay_until_answered(&fleet, &build_payment(Purpose::Guarantee, FUNDS / 2), &format!("{name} pool")).await;

    let mut covered = BTreeSet::new();
    for (purpose, steps) in payments {
        let id = format!("{name} {purpose:?} {steps}");
        let transfer = build_payment(purpose, 1 + u64::from(steps));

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
    (Currency::default(), funds.iter().map(Transfer::gain).sum(), covered)
}

#[test]
fn payment_between_wallets_is_booked_on_both_sides_or_on_neither() {
    let first = crate::number_from_env("RAZZ_SIMULATION_SEED").unwrap_or(1);
    let mut covered = BTreeSet::new();

    for seed in first..first + support::sample::size("RAZZ_SIMULATION_PAYMENT_RUNS", 1, 16) {
        println!("RAZZ_SIMULATION_SEED={seed}");
        let (.., cases) = crate::simulate(seed, &|fleet, callers| {
            for (name, purposes) in CASHIERS.into_iter().zip(Purpose::ALL.chunks(4)) {
                let payments = (0..MAX_STEPS).flat_map(|steps| purposes.iter().map(move |purpose| (*purpose, steps)));
                callers.spawn_local(run_cashier(Rc::clone(fleet), name, payments.collect()));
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

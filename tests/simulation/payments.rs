//! Simulates payments whose first attempt stalls until after its retry, while other payments change the wallet. With
//! `expected_seq`, a payment is booked if and only if its retry says so.

use std::collections::{BTreeMap, BTreeSet};
use std::pin::Pin;
use std::rc::Rc;
use std::sync::Arc;

use razz_dealer::internal::dealer::{Dealer, DealerError, Payment};
use razz_dealer::internal::engine::{Currency, PlayerId};
use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::ledger::{Seq, Transfer, TransferKind};
use support::wallet_of;

use crate::caller::{Caller, context};
use crate::fleet::{Fleet, STEP, is_retryable};
use crate::tables::{TABLES, chips};

/// The number of payments that each of the two cashiers makes in one run.
const PAYMENTS: u64 = 400;
const RUNS: u64 = 16;
const REQUIRED_CASES: [&str; 4] = [
    "booked by the first attempt",
    "booked late without expected_seq",
    "rejected for good although the balance rose",
    "wallet changed",
];

type Attempt = Pin<Box<dyn Future<Output = Result<Payment, DealerError>>>>;

/// A payment whose first attempt is frozen, and the response to its retry.
struct Stalled {
    id: String,
    attempt: Attempt,
    transfer: Transfer,
    has_seq: bool,
    is_acknowledged: bool,
}

struct Cashier {
    fleet: Rc<Fleet>,
    dice: Dice,
    wallet: PlayerId,
    /// The change in the balance for each payment that is known to be booked, by request ID.
    booked: BTreeMap<String, i64>,
    covered: BTreeSet<&'static str>,
}

impl Cashier {
    /// Returns the wallet's last sequence number and balance, and whether it has a payment with this ID.
    fn inspect(&self, id: &str) -> (Seq, i64, bool) {
        let data = self.fleet.store.data();
        let records = data.wallets.get(&wallet_of(&self.wallet)).map_or(&[][..], |wallet| &wallet.records);
        let has_id = records.iter().any(|row| row.stored.request.as_ref().is_some_and(|key| key.id == id));
        (Seq(records.len() as u64), records.iter().map(|row| row.transfer.gain()).sum(), has_id)
    }

    /// Sends a payment to a dealer that freezes at a random point, and then retries it at the other dealers.
    async fn pay(&mut self, id: String) -> Option<Stalled> {
        let (seq, balance, _) = self.inspect(&id);
        let kind = if self.dice.chance(40) { TransferKind::Deposit } else { TransferKind::Withdrawal };
        let transfer = Transfer::for_wallet(&wallet_of(&self.wallet), chips(1 + self.dice.below(100)), kind);
        let expected_seq = self.dice.chance(70).then_some(seq);

        let (dealer, context) = (self.fleet.new_dealer(self.dice.below(1_000_000)), context(&id));
        let (first_transfer, first_context) = (transfer.clone(), context.clone());
        let mut attempt: Attempt =
            Box::pin(async move { dealer.pay(&first_transfer, expected_seq, &first_context).await });
        // Most attempts need few steps, so half of them freeze before their first.
        let head_start = STEP * u32::try_from(self.dice.below(24).saturating_sub(12)).expect("few steps");
        let has_ended = !head_start.is_zero() && tokio::time::timeout(head_start, &mut attempt).await.is_ok();
        let was_booked = self.inspect(&id).2;

        let response = loop {
            let retry = async |dealer: Arc<Dealer>| dealer.pay(&transfer, expected_seq, &context).await;
            match Box::pin(self.fleet.call(self.dice.below(8), retry)).await {
                Some(Err(error)) if is_retryable(&error) => {}
                Some(response) => break response,
                None => {}
            }
        };

        let is_acknowledged = match response {
            Ok(Payment { record, .. }) => record.is_some(),
            Err(DealerError::BalanceTooLow { .. }) => false,
            Err(error) => panic!("{id}: {error:?}"),
        };
        assert_eq!(self.inspect(&id).2, is_acknowledged, "{id}");

        self.covered.extend(was_booked.then_some("booked by the first attempt"));
        self.covered.extend((!is_acknowledged && balance + transfer.gain() >= 0).then_some("wallet changed"));
        if is_acknowledged {
            self.booked.insert(id.clone(), transfer.gain());
        }
        (!has_ended).then_some(Stalled { id, attempt, transfer, has_seq: expected_seq.is_some(), is_acknowledged })
    }

    /// Lets a frozen first attempt run to its end.
    async fn wake(&mut self, Stalled { id, attempt, transfer, has_seq, is_acknowledged }: Stalled) {
        let could_pay = self.inspect(&id).1 + transfer.gain() >= 0;

        // Nobody is waiting for the response any more.
        _ = attempt.await;

        let is_booked_late = self.inspect(&id).2 && !is_acknowledged;
        assert!(!(has_seq && is_booked_late), "{id} was rejected, and then booked");
        if is_booked_late {
            self.covered.insert("booked late without expected_seq");
            self.booked.insert(id, transfer.gain());
        } else if has_seq && could_pay && !is_acknowledged && transfer.kind == TransferKind::Withdrawal {
            self.covered.insert("rejected for good although the balance rose");
        }
    }
}

async fn run_cashier(fleet: Rc<Fleet>, seed: u64, number: u64) -> (Currency, i64, BTreeSet<&'static str>) {
    let wallet = PlayerId::new("payer").expect("an id");
    let (booked, covered) = Default::default();
    let mut cashier = Cashier { fleet, dice: Dice::new(seed, 20 + number), wallet, booked, covered };
    let mut stalled = Vec::new();

    for payment in 0..PAYMENTS {
        stalled.extend(cashier.pay(format!("{number}-{payment}")).await);
        while !stalled.is_empty() && (cashier.dice.chance(40) || payment + 1 == PAYMENTS) {
            cashier.wake(stalled.remove(0)).await;
        }
    }

    (Currency::default(), cashier.booked.values().sum(), cashier.covered)
}

#[test]
fn payment_rejected_with_expected_seq_is_never_booked_by_a_delayed_attempt() {
    let first = crate::number_from_env("RAZZ_SIMULATION_SEED").unwrap_or(1);
    let mut covered = BTreeSet::new();

    for seed in first..first + support::sample::size("RAZZ_SIMULATION_PAYMENT_RUNS", 1, RUNS) {
        println!("RAZZ_SIMULATION_SEED={seed}");
        let (.., cases) = crate::simulate(seed, &|fleet, callers| {
            // `Cashier::wake` checks each delayed attempt. One table plays beside the two cashiers.
            for number in 0..2 {
                callers.spawn_local(run_cashier(Rc::clone(fleet), seed, number));
            }
            let mut table = Caller::new(fleet, seed, 1, TABLES[0]);
            callers.spawn_local(async move {
                table.play(500).await;
                (table.settings.currency, table.deposited, BTreeSet::new())
            });
        });
        covered.extend(cases);
    }

    assert!(REQUIRED_CASES.iter().all(|case| covered.contains(case)), "only these were met: {covered:?}");
}

//! Checks that a synchronous failover undoes nothing that a dealer has shown (promise 3).
//!
//! While the standby is cut off, each commit is visible but unconfirmed, as if its wait had been cancelled. Then either
//! the standby returns, or a failover drops exactly those commits. Observers record what they see in responses, errors
//! and streams, and all of it must be in the history after each failover.

use std::cell::RefCell;
use std::collections::BTreeSet;
use std::rc::Rc;
use std::sync::Arc;

use futures_util::future::LocalBoxFuture;
use razz_dealer::internal::dealer::{Dealer, DealerError, HandResponse, RequestContext, TableRequest, TableResponse};
use razz_dealer::internal::engine::{Action, PlayerId, Seat, Viewer};
use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::ledger::{HandId, TableId};
use razz_dealer::internal::record::Tip;
use razz_dealer::internal::replay::PlayedHand;
use razz_dealer::internal::store::{StoredRecord, TransferQuery, TransferScope};
use support::wallet_of;
use tokio::task::{JoinSet, LocalSet};

use crate::caller::{Caller, context};
use crate::fleet::{Fleet, STEP};
use crate::memory::Data;
use crate::tables::{TABLES, chips};

const DEALERS: u64 = 3;

/// The ways in which data leaves a dealer. Each has one observer at each table.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Debug)]
enum Source {
    Table,
    Hand,
    History,
    StaleAction,
    Wallet,
    Payments,
    Withdrawal,
    Overdraft,
    TableStream,
    HandStream,
}

const SOURCES: [Source; 10] = [
    Source::Table,
    Source::Hand,
    Source::History,
    Source::StaleAction,
    Source::Wallet,
    Source::Payments,
    Source::Withdrawal,
    Source::Overdraft,
    Source::TableStream,
    Source::HandStream,
];

/// Something that an observer saw. The hash of a record covers all cards, turns and payments up to that record.
enum Fact {
    Table(TableId, Tip),
    Hand(HandId, Tip),
    Wallet(PlayerId, Tip),
    /// The player to act after this number of records.
    Turn(HandId, usize, PlayerId),
    Balance(PlayerId, i64),
}

impl Fact {
    fn is_in_history(&self, data: &Data) -> bool {
        let contains = |records: &[StoredRecord], tip: &Tip| records.iter().any(|stored| stored.record.tip() == *tip);
        let transfers = |player| data.wallets.get(player).into_iter().flat_map(|wallet| &wallet.records);
        match self {
            Fact::Table(id, tip) => data.tables.get(id).is_some_and(|table| contains(&table.records, tip)),
            Fact::Hand(id, tip) => data.hands.get(id).is_some_and(|hand| contains(&hand.records, tip)),
            Fact::Wallet(player, tip) => {
                *tip == Tip::default()
                    || transfers(&wallet_of(player)).any(|transfer| transfer.stored.record.tip() == *tip)
            }
            Fact::Turn(id, count, player) => {
                let Some(stored) = data.hands.get(id).and_then(|hand| hand.records.get(..*count)) else { return false };
                let records: Vec<_> = stored.iter().map(|stored| stored.record.clone()).collect();
                let hand = PlayedHand::replay(*id, &records).expect("a valid hand").hand;
                hand.waits_for() == hand.seat_of(player)
            }
            Fact::Balance(player, balance) => {
                let mut balances = vec![0];
                for stored in transfers(&wallet_of(player)) {
                    balances.push(balances[balances.len() - 1] + stored.transfer.gain());
                }
                balances.contains(balance)
            }
        }
    }
}

/// Whether results wait for the confirmation of their reads, as they do in the server.
#[derive(Clone, Copy)]
enum Gate {
    Enforced,
    Bypassed,
}

struct Observer {
    gate: Gate,
    source: Source,
    table: TableId,
    player: PlayerId,
    facts: Rc<RefCell<Vec<(Source, Fact)>>>,
}

impl Observer {
    /// Calls the dealers in turn, forever. The observer learns the ID of the latest hand from the store.
    async fn run(self, fleet: Rc<Fleet>) {
        for call in 0..=u64::MAX {
            tokio::time::sleep(20 * STEP).await;
            let latest = fleet.store.data().tables.get(&self.table).and_then(|table| table.latest);
            let Some(latest) = latest else { continue };
            fleet.call(call, async |dealer| Box::pin(self.observe(&dealer, latest.id, call)).await).await;
        }
    }

    async fn observe(&self, dealer: &Arc<Dealer>, hand: HandId, call: u64) -> Result<(), DealerError> {
        let player = self.player.clone();
        let viewer = Viewer::Player(player.clone());
        let context = context(&format!("{:?} {call}", self.source));

        match self.source {
            Source::Table => self.see_table(&self.receive(dealer, dealer.table(self.table, &viewer)).await?),
            Source::Hand => self.see_hand(&self.receive(dealer, dealer.hand(hand, &viewer)).await?),
            Source::History => self.see_hand(&self.receive(dealer, dealer.hand_history(hand, &viewer)).await?.hand),
            Source::StaleAction => {
                let (table, number) = dealer.locate(hand).await?;
                let context = RequestContext { hand: Some(hand), ..context };
                let stale = TableRequest::Act { hand: number, player, action: Action::Fold, expected_seq: Some(0) };
                let rejection = self.receive(dealer, dealer.play(table, &context, &stale, &viewer)).await;
                if let Err(DealerError::HandChanged { latest, turn: Some(turn), .. }) = rejection {
                    self.see(Fact::Turn(hand, latest.try_into().expect("few records"), turn.player));
                }
            }
            Source::Wallet => {
                let wallet = self.receive(dealer, dealer.wallet(&wallet_of(&player))).await?;
                self.see(Fact::Wallet(player, wallet.tip));
            }
            Source::Payments => {
                let all = TransferQuery::all(TransferScope::wallet(wallet_of(&player)));
                let newest = TransferQuery { oldest_first: false, ..all };
                for transfer in self.receive(dealer, dealer.transfers(&newest, None, 1)).await?.transfers {
                    self.see(Fact::Wallet(player.clone(), transfer.stored.record.tip()));
                }
            }
            Source::Withdrawal => {
                let wallet = self.receive(dealer, dealer.withdraw(wallet_of(&player), chips(1), &context)).await?;
                self.see(Fact::Wallet(player, wallet.tip));
            }
            Source::Overdraft => {
                let overdraft = dealer.withdraw(wallet_of(&player), chips(1_000_000), &context);
                if let Err(DealerError::BalanceTooLow { balance, .. }) = self.receive(dealer, overdraft).await {
                    self.see(Fact::Balance(player, balance));
                }
            }
            Source::TableStream => {
                let mut watch = self.receive(dealer, dealer.watch_table(self.table, &viewer, None)).await?;
                loop {
                    self.see_table(&self.receive(dealer, watch.next()).await?.table);
                }
            }
            Source::HandStream => {
                let mut watch = self.receive(dealer, dealer.watch_hand(hand, &viewer, None)).await?;
                while let Some(update) = self.receive(dealer, watch.next()).await? {
                    self.see_hand(&update.hand);
                }
            }
        }
        Ok(())
    }

    /// Returns what a client receives for a call, or for the next message of a stream.
    fn receive<'a, T: 'a>(
        &self,
        dealer: &'a Dealer,
        call: impl Future<Output = Result<T, DealerError>> + 'a,
    ) -> LocalBoxFuture<'a, Result<T, DealerError>> {
        match self.gate {
            Gate::Enforced => Box::pin(dealer.run_confirmed(call)),
            Gate::Bypassed => Box::pin(call),
        }
    }

    fn see_table(&self, table: &TableResponse) {
        self.see(Fact::Table(table.id, table.tip));
        if let Some(hand) = &table.hand {
            self.see_hand(hand);
        }
    }

    fn see_hand(&self, hand: &HandResponse) {
        self.see(Fact::Hand(hand.id, hand.tip));
    }

    fn see(&self, fact: Fact) {
        self.facts.borrow_mut().push((self.source, fact));
    }
}

/// Publishes the changes of other dealers to one dealer's streams, also after that dealer is restarted.
async fn feed_watchers(fleet: Rc<Fleet>, number: u64) {
    loop {
        let feed = async |dealer: Arc<Dealer>| {
            dealer.feed_watchers().await;
            Ok(())
        };
        fleet.call(number, feed).await;
    }
}

/// Occasionally cuts off the standby, brings it back, fails over to it, or restarts a dealer. Returns the number of
/// commits that were undone.
fn inject_fault(fleet: &Fleet, dice: &mut Dice) -> usize {
    let unconfirmed = fleet.store.data().unconfirmed;
    match (unconfirmed, dice.below(1_000)) {
        (None, 0..2) => fleet.store.data().unconfirmed = Some(0),
        (Some(_), 0) => fleet.store.data().unconfirmed = None,
        (Some(_), 1) => fleet.restart(dice.below(DEALERS)),
        (Some(commits), 2..5) => {
            fleet.store.data().fail_over(commits);
            return commits;
        }
        _ => {}
    }
    0
}

/// Plays at two tables through failovers, and returns the sources that showed something which was then undone.
fn find_leaks(seed: u64, gate: Gate) -> BTreeSet<Source> {
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().expect("a runtime");
    LocalSet::new().block_on(&runtime, async {
        let fleet = Rc::new(Fleet::new(seed, DEALERS));
        let mut dice = Dice::new(seed, 0);
        fleet.store.data().journal = Some(Vec::new());

        let facts = Rc::default();
        let mut tasks = JoinSet::new();
        for (number, kind) in (1..).zip(&TABLES[..2]) {
            let mut caller = Caller::new(&fleet, seed, number, *kind);
            tasks.spawn_local(async move { caller.play_with_data_loss(u32::MAX).await });
            for source in SOURCES {
                let player = kind.player(Seat::new(1).expect("a seat"));
                let observer =
                    Observer { gate, source, table: TableId([number; 16]), player, facts: Rc::clone(&facts) };
                tasks.spawn_local(observer.run(Rc::clone(&fleet)));
            }
        }
        for number in 0..DEALERS {
            tasks.spawn_local(feed_watchers(Rc::clone(&fleet), number));
        }

        let (mut shown, mut leaks, mut undone) = (BTreeSet::new(), BTreeSet::new(), 0);
        while undone < 150 {
            tokio::time::advance(STEP).await;
            if let Some(Err(error)) = tasks.try_join_next() {
                std::panic::resume_unwind(error.into_panic());
            }
            fleet.scheduler.step();
            fleet.store.data().clock += 150;

            let lost = inject_fault(&fleet, &mut dice);
            if lost == 0 {
                continue;
            }

            // What survives this failover is confirmed, and so is in the final history.
            undone += lost;
            for (source, fact) in facts.take() {
                shown.insert(source);
                if !fact.is_in_history(&fleet.store.data()) {
                    leaks.insert(source);
                }
            }
        }

        assert_eq!(shown, SOURCES.into(), "seed {seed}: every observer must see something");
        leaks
    })
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn failover_undoes_nothing_that_was_shown() {
    for seed in 1..=support::sample::size("RAZZ_SIMULATION_FAILOVER_RUNS", 1, 5) {
        assert_eq!(find_leaks(seed, Gate::Enforced), BTreeSet::new(), "seed {seed}");
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn observers_detect_results_that_bypass_the_confirmation() {
    let leaks = find_leaks(1, Gate::Bypassed);

    // An acknowledged withdrawal has waited for the standby itself.
    assert_eq!(leaks, SOURCES.into_iter().filter(|source| *source != Source::Withdrawal).collect());
}

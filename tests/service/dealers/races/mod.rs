//! Races between dealers that share one Postgres database (promises 2 and 5). These are regression tests for ways in
//! which an earlier design lost a record, blocked all callers, or returned a wrong response.

mod batches;
mod clock;
mod endings;
mod failover;
mod months;
mod privileges;
mod retire;
mod wallets;

use std::collections::BTreeMap;

use razz_dealer::internal::dealer::{Dealer, DealerError, HandResponse, TableRequest};
use razz_dealer::internal::engine::{Event, PlayerId, Settings, TableCommand, Viewer};
use razz_dealer::internal::lab::players::Bots;
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::store::Store;
use support::records::{RecordEffect, read_table_and_hands};
use support::test_dealer::{self, chips, context, seat, settings};
use support::wallet_of;

fn table_id(number: u8) -> TableId {
    TableId([number; 16])
}

/// Returns the ID of the player in seat `place` at table `number`.
fn player(number: u8, place: u8) -> PlayerId {
    PlayerId::new(&format!("{number}-{place}")).expect("an id")
}

/// Creates a table with three players. Each has 500 chips at the table and 500 in their wallet.
async fn create_seated_table(dealer: &Dealer, number: u8, settings: Settings) {
    dealer.create_table(table_id(number), settings.into(), &context()).await.expect("a table");
    for place in 1..=3 {
        let player = player(number, place);
        dealer.deposit(wallet_of(&player), chips(1_000), &context()).await.expect("a deposit");
        let sit = TableCommand::TakeSeat { seat: Some(seat(place)), player, chips: chips(500) };
        dealer.change_table(table_id(number), sit, &context()).await.expect("a seat");
    }
}

async fn deal(dealer: &Dealer, number: u8, hand: u64) -> HandResponse {
    let dealt = dealer.play(table_id(number), &context(), &TableRequest::Deal { hand }, &Viewer::Public).await;
    dealt.expect("dealt")
}

/// Chooses the next action, or returns `None` if the hand is not waiting for a player.
fn next_action(bots: &mut Bots, hand: &HandResponse) -> Option<TableRequest> {
    let (seat, action) = bots.choose(&hand.view)?;
    Some(test_dealer::act(hand, seat, action))
}

/// Sends an action that may race with other callers. Returns its request ID and whether it was accepted.
async fn try_action(dealer: &Dealer, table: TableId, act: &TableRequest) -> (String, bool) {
    let context = context();
    let is_done = match dealer.play(table, &context, act, &Viewer::Public).await {
        Ok(_) => true,
        Err(DealerError::Rejected { .. } | DealerError::HandChanged { .. }) => false,
        Err(error) => panic!("{error}"),
    };
    (context.request_id.as_str().to_owned(), is_done)
}

/// Whether each action at one table was accepted, by request ID.
#[derive(Default)]
struct ActionResults(BTreeMap<String, bool>);

impl ActionResults {
    /// Plays the hand to its end, racing against other callers. Of the callers that act on the same state, only one
    /// succeeds.
    async fn play(&mut self, dealer: &Dealer, table: TableId, number: u64, bots: &mut Bots) {
        let hand = dealer.store().hand_id(table, number).await.expect("an answer").expect("the hand");
        loop {
            let hand = dealer.hand(hand, &Viewer::Public).await.expect("a hand");
            let Some(next) = next_action(bots, &hand) else { return };
            self.0.extend([try_action(dealer, table, &next).await]);
        }
    }

    /// Checks that each accepted action has exactly one record, that no rejected action has any, and that no record
    /// follows the end of a hand. Returns the numbers of accepted and rejected actions.
    async fn check_records(&self, store: &dyn Store, table: TableId) -> (usize, usize) {
        let mut recorded = BTreeMap::new();
        let mut ended = BTreeMap::new();
        for (origin, happened) in read_table_and_hands(store, table).await {
            let RecordEffect::Hand(number, events) = happened else { continue };
            assert!(!ended.contains_key(&number), "hand {number} goes on after its end");
            if events.iter().any(|event| matches!(event, Event::HandSettled { .. } | Event::HandVoided { .. })) {
                ended.insert(number, origin.request_id.clone());
            }
            *recorded.entry(origin.request_id).or_insert(0) += 1;
        }

        for (id, is_done) in &self.0 {
            assert_eq!(recorded.get(id).copied().unwrap_or(0), i32::from(*is_done), "records of action {id}");
        }
        let done = self.0.values().filter(|is_done| **is_done).count();
        (done, self.0.len() - done)
    }
}

/// Returns table settings under which a hand's last action also settles it.
fn settled_at_once() -> Settings {
    Settings { settle_after_ms: 0, ..settings() }
}

//! Normalises the records of hands, tables and wallets so that two runs can be compared. Removes timestamps, trace
//! contexts and the random parts of proofs.

use std::sync::Arc;

use razz_dealer::engine::{Chips, DeckBond, DeckOrigin, Event, PlayerId, TableEvent, TableState};
use razz_dealer::ledger::{HandId, TableId, Transfer};
use razz_dealer::pb;
use razz_dealer::record::{HandRecord, Micros, Origin, Seq, TableRecord, WalletRecord};
use razz_dealer::store::{Store, TransferQuery, TransfersOf};

use crate::sixes::{Done, Request, hand_id, player_id, table_id};

/// A normalised record: the request that caused it, and its effect.
pub type Said = (Origin, Happened);

#[derive(Clone, PartialEq, Debug)]
pub enum Happened {
    /// The number of a hand, and the record's events in that hand.
    Hand(u64, Vec<Event>),
    /// A table event, and the resulting state of the table.
    Table(Box<(TableEvent, TableState)>),
    /// A transfer, and the resulting balance of the wallet.
    Wallet(Transfer, Chips),
}

/// Reads all records of a table, followed by the records of its hands.
pub async fn of_table_and_hands(store: &dyn Store, table: TableId) -> Vec<Said> {
    let mut records = of_table(store, table).await;
    for hand in store.hands_of(table, 0, u32::MAX).await.expect("the hands") {
        let bytes = hand.records.iter().map(|stored| &stored.record.bytes);
        records.extend(bytes.map(|bytes| in_hand(hand.number, bytes)));
    }
    records
}

/// Reads the records of the hand, table or wallet that `request` targets.
pub async fn of_named(store: &dyn Store, request: &Request) -> Vec<Said> {
    let table = match request {
        Request::Deposit(asked) => return of_wallet(store, &player_id(&asked.player_id)).await,
        Request::Act(asked) => return of_hand(store, hand_id(&asked.hand_id)).await,
        Request::Settle(asked) => return of_hand(store, hand_id(&asked.hand_id)).await,
        Request::Deal(asked) => {
            let number = asked.hand_number.try_into().expect("a number");
            let hand = store.hand_id(table_id(&asked.table_id), number).await.expect("an answer");
            return if let Some(hand) = hand { of_hand(store, hand).await } else { Vec::new() };
        }
        Request::Create(asked) => &asked.table_id,
        Request::Update(asked) => &asked.table_id,
        Request::Sit(asked) => &asked.table_id,
        Request::AddChips(asked) => &asked.table_id,
        Request::Leave(asked) => &asked.table_id,
    };
    of_table(store, table_id(table)).await
}

async fn of_hand(store: &dyn Store, hand: HandId) -> Vec<Said> {
    let records = store.hand(hand).await.expect("the records").records;
    let first = HandRecord::decode(&records.first().expect("a hand").bytes).expect("a record");
    let [Event::HandOpened(opening), ..] = &first.events[..] else { panic!("{first:?} opens no hand") };
    let number = opening.number;
    records.iter().map(|record| in_hand(number, &record.bytes)).collect()
}

pub async fn of_wallet(store: &dyn Store, player: &PlayerId) -> Vec<Said> {
    let records = store
        .transfers(&TransferQuery::all(TransfersOf::wallet(player.clone())), None, u32::MAX)
        .await
        .expect("the records");
    let said = records.iter().map(|stored| {
        let record = WalletRecord::decode(&stored.stored.record.bytes).expect("a record");
        (request(record.origin), Happened::Wallet(record.transfer, record.balance))
    });
    said.collect()
}

async fn of_table(store: &dyn Store, table: TableId) -> Vec<Said> {
    let records = store.table_records(table, Seq(0), u32::MAX).await.expect("the records");
    let said = records.iter().map(|stored| {
        let TableRecord { origin, event, mut state } = TableRecord::decode(&stored.record.bytes).expect("a record");
        state.created_at = Micros(0);
        (request(origin), Happened::Table(Box::new((event, state))))
    });
    said.collect()
}

fn in_hand(number: u64, bytes: &[u8]) -> Said {
    let HandRecord { origin, mut events, .. } = HandRecord::decode(bytes).expect("a record");
    for event in &mut events {
        if let Event::HandOpened(opening) = event {
            Arc::make_mut(opening).bond = DeckBond { origin: DeckOrigin::OsEntropy, root: [0; 32] };
        }
    }
    (request(origin), Happened::Hand(number, events))
}

fn request(origin: Origin) -> Origin {
    Origin { at: Micros(0), trace: String::new(), ..origin }
}

/// Clears the fields of a response that differ between runs: hand IDs, timestamps, hashes and deck roots.
pub fn comparable(done: &Done) -> Done {
    let wallet = done.wallet.clone().map(|wallet| pb::Wallet { record_hash: Vec::new(), ..wallet });
    let table = done.table.clone().map(|table| pb::Table {
        hand: table.hand.as_ref().map(comparable_hand),
        record_hash: Vec::new(),
        create_time: None,
        ..table
    });
    Done { seq: done.seq, hand: done.hand.as_ref().map(comparable_hand), table, wallet }
}

/// Clears the fields of a hand that differ between runs, as [`comparable`] does for a whole response.
pub fn comparable_hand(hand: &pb::Hand) -> pb::Hand {
    pb::Hand {
        hand_id: String::new(),
        start_time: None,
        end_time: None,
        settle_time: None,
        deck_root: Vec::new(),
        record_hash: Vec::new(),
        ..hand.clone()
    }
}

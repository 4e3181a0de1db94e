//! Normalises the records of hands, tables and wallets so that two runs can be compared. Removes timestamps, trace
//! contexts and the random parts of proofs.

use std::sync::Arc;

use razz_dealer::internal::engine::{Chips, DeckOrigin, Event, PlayerId, RecordedDeck, TableEvent, TableState};
use razz_dealer::internal::ledger::{HandId, TableId, Transfer};
use razz_dealer::internal::record::{HandRecord, Micros, Origin, Seq, TableRecord, WalletRecord};
use razz_dealer::internal::store::{Store, TransferQuery, TransferScope};
use razz_dealer::pb;

use crate::six_max::{Reply, Request, hand_id, player_id, table_id};
use crate::wallet_of;

/// A normalised record: the request that caused it, and its effect.
pub type ComparableRecord = (Origin, RecordEffect);

#[derive(Clone, PartialEq, Debug)]
pub enum RecordEffect {
    /// The number of a hand, and the record's events in that hand.
    Hand(u64, Vec<Event>),
    /// A table event, and the resulting state of the table.
    Table(Box<(TableEvent, TableState)>),
    /// A transfer, and the resulting balance of the wallet.
    Wallet(Transfer, Chips),
}

/// Reads all records of a table, followed by the records of its hands.
pub async fn read_table_and_hands(store: &dyn Store, table: TableId) -> Vec<ComparableRecord> {
    let mut records = read_table(store, table).await;
    for hand in store.hands_of(table, 0, u32::MAX).await.expect("the hands") {
        let bytes = hand.records.iter().map(|stored| &stored.record.bytes);
        records.extend(bytes.map(|bytes| normalise_hand_record(hand.number, bytes)));
    }
    records
}

/// Reads the records of the hand, table or wallet that `request` targets.
pub async fn read_request_stream(store: &dyn Store, request: &Request) -> Vec<ComparableRecord> {
    let table = match request {
        Request::Deposit(message) => return read_wallet(store, &player_id(&message.player_id)).await,
        Request::Act(message) => return read_hand(store, hand_id(&message.hand_id)).await,
        Request::Settle(message) => return read_hand(store, hand_id(&message.hand_id)).await,
        Request::Deal(message) => {
            let number = message.hand_number.try_into().expect("a number");
            let hand = store.hand_id(table_id(&message.table_id), number).await.expect("an answer");
            return if let Some(hand) = hand { read_hand(store, hand).await } else { Vec::new() };
        }
        Request::Create(message) => &message.table_id,
        Request::Update(message) => &message.table_id,
        Request::Sit(message) => &message.table_id,
        Request::AddChips(message) => &message.table_id,
        Request::Leave(message) => &message.table_id,
    };
    read_table(store, table_id(table)).await
}

async fn read_hand(store: &dyn Store, hand: HandId) -> Vec<ComparableRecord> {
    let records = store.hand(hand).await.expect("the records").records;
    let first = HandRecord::decode(&records.first().expect("a hand").bytes).expect("a record");
    let [Event::HandOpened(opening), ..] = &first.events[..] else { panic!("{first:?} opens no hand") };
    let number = opening.number;
    records.iter().map(|record| normalise_hand_record(number, &record.bytes)).collect()
}

pub async fn read_wallet(store: &dyn Store, player: &PlayerId) -> Vec<ComparableRecord> {
    let records = store
        .transfers(&TransferQuery::all(TransferScope::wallet(wallet_of(player))), None, u32::MAX)
        .await
        .expect("the records");
    let normalised = records.iter().map(|stored| {
        let record = WalletRecord::decode(&stored.stored.record.bytes).expect("a record");
        (normalise_origin(record.origin), RecordEffect::Wallet(record.transfer, record.balance))
    });
    normalised.collect()
}

async fn read_table(store: &dyn Store, table: TableId) -> Vec<ComparableRecord> {
    let records = store.table_records(table, Seq(0), u32::MAX).await.expect("the records");
    let normalised = records.iter().map(|stored| {
        let TableRecord { origin, event, mut state } = TableRecord::decode(&stored.record.bytes).expect("a record");
        state.created_at = Micros(0);
        (normalise_origin(origin), RecordEffect::Table(Box::new((event, state))))
    });
    normalised.collect()
}

fn normalise_hand_record(number: u64, bytes: &[u8]) -> ComparableRecord {
    let HandRecord { origin, mut events, .. } = HandRecord::decode(bytes).expect("a record");
    for event in &mut events {
        if let Event::HandOpened(opening) = event {
            Arc::make_mut(opening).bond = RecordedDeck { origin: DeckOrigin::OsEntropy, root: [0; 32] };
        }
    }
    (normalise_origin(origin), RecordEffect::Hand(number, events))
}

fn normalise_origin(origin: Origin) -> Origin {
    Origin { at: Micros(0), trace: String::new(), ..origin }
}

/// Clears the fields of a response that differ between runs: hand IDs, timestamps, hashes and deck roots.
pub fn comparable_response(response: &Reply) -> Reply {
    let wallet = response.wallet.clone().map(|wallet| pb::Wallet { record_hash: Vec::new(), ..wallet });
    let table = response.table.clone().map(|table| pb::Table {
        hand: table.hand.as_ref().map(comparable_hand),
        record_hash: Vec::new(),
        create_time: None,
        ..table
    });
    Reply { seq: response.seq, hand: response.hand.as_ref().map(comparable_hand), table, wallet }
}

/// Clears the fields of a hand that differ between runs, as [`comparable_response`] does for a whole response.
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

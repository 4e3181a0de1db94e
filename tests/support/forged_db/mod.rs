//! Forges internally consistent databases. A history is a list of steps, and [`ForgedDb::from_history`] computes all
//! rows that a database would hold after them: records, hash chains, balances and leaves. The rows of an altered
//! history therefore also agree with each other.

mod sql;

use std::collections::BTreeMap;

use razz_dealer::internal::engine::{
    Action, Command, Currency, DeckOrigin, Event, PlayerId, RecordedDeck, Table, TableCommand, TableEvent,
};
use razz_dealer::internal::evidence::{Frontier, Head, Leaf, Subject};
use razz_dealer::internal::fairness::{DeckSecret, HandRef, SaltedDeck, Seed, seal};
use razz_dealer::internal::ledger::{HandId, PlayerResult, TableId, Transfer, TransferKind, results, transfer_of};
use razz_dealer::internal::record::{
    ChainedRecord, HandRecord, HandStart, Hash, Micros, Origin, Proof, Stream, TableRecord, Tip, WalletRecord,
};
use razz_dealer::internal::replay::PlayedWallet;
pub use sql::Dialect;

use crate::model::{chips, settings};
use crate::test_dealer::sealing_key;
use crate::wallet_of;

/// One step of a history: a single command or a whole hand.
#[derive(Clone, PartialEq, Eq, Debug)]
pub struct Step {
    /// A number that determines the step's timestamp, request ID and hand ID.
    pub id: u16,
    pub operation: Operation,
}

/// The operation that a step performs. Tables are identified by small numbers.
#[derive(Clone, PartialEq, Eq, Debug)]
pub enum Operation {
    Create(u8),
    Change(u8, TableCommand),
    /// Plays a hand in which a player folds after `calls` actions.
    Hand {
        table: u8,
        seed: u8,
        calls: u8,
    },
    /// Deposits the amount, or withdraws it if it is negative.
    Deposit(PlayerId, i64),
    /// Writes a transfer to the wallet only, without a matching table record.
    Transfer(Transfer),
}

/// The complete contents of a database.
#[derive(Default)]
pub struct ForgedDb {
    tables: BTreeMap<TableId, TableRow>,
    wallets: BTreeMap<PlayerId, PlayedWallet>,
    table_records: Vec<(TableId, Origin, ChainedRecord)>,
    wallet_records: Vec<(Transfer, Origin, ChainedRecord)>,
    hands: Vec<HandRows>,
    /// The leaves of the signed log, in order.
    pub leaves: Vec<Leaf>,
}

struct TableRow {
    table: Table,
    tip: Tip,
    /// The latest hand, and the hash of its last record.
    latest: Option<(HandId, Hash)>,
}

struct HandRows {
    id: HandId,
    table: TableId,
    number: u64,
    at: Micros,
    sealed_deck: Vec<u8>,
    records: Vec<ChainedRecord>,
    results: Vec<PlayerResult>,
}

pub const fn table_id(number: u8) -> TableId {
    TableId([number; 16])
}

impl ForgedDb {
    /// Computes the contents of the database after a history that begins at `start`. Returns `None` if a step is
    /// invalid.
    pub fn from_history(start: Micros, history: &[Step]) -> Option<ForgedDb> {
        let time = |step: &Step| Micros(start.0 + i64::from(step.id) * 1_000);
        ForgedDb::from_timed_history(history.iter().map(|step| (time(step), step.clone())))
    }

    /// Like `from_history`, but each step comes with its time.
    pub fn from_timed_history(history: impl IntoIterator<Item = (Micros, Step)>) -> Option<ForgedDb> {
        let mut db = ForgedDb::default();
        for (at, Step { id, operation }) in history {
            let origin = Origin { at, actor: "tester".to_owned(), request_id: id.to_string(), ..Origin::default() };
            match &operation {
                Operation::Create(table) => db.create_table(table_id(*table), &origin),
                Operation::Change(table, command) => db.change_table(table_id(*table), command, &origin),
                Operation::Hand { table, seed, calls } => db.play_hand(table_id(*table), *seed, *calls, &origin),
                Operation::Transfer(transfer) => db.append_transfer(transfer.clone(), &origin),
                Operation::Deposit(player, amount) => {
                    let kind = if *amount > 0 { TransferKind::Deposit } else { TransferKind::Withdrawal };
                    db.append_transfer(Transfer::for_wallet(&wallet_of(player), chips(amount.abs()), kind), &origin)
                }
            }?;
        }
        Some(db)
    }

    /// Returns the head of the Merkle tree over the first `size` leaves.
    pub fn head(&self, size: usize) -> Head {
        let mut tree = Frontier::default();
        for leaf in &self.leaves[..size] {
            tree.push(&leaf.encode());
        }
        tree.head()
    }

    fn create_table(&mut self, id: TableId, origin: &Origin) -> Option<()> {
        self.tables
            .insert(id, TableRow { table: Table::new(settings(), origin.at), tip: Tip::default(), latest: None });
        self.append_table_record(id, TableEvent::TableCreated, origin)
    }

    fn change_table(&mut self, id: TableId, command: &TableCommand, origin: &Origin) -> Option<()> {
        let table = &mut self.tables.get_mut(&id)?.table;
        let event = table.decide(command, origin.at).ok()??;
        table.apply(&event, origin.at).expect("an event of the engine");
        self.append_table_record(id, event, origin)
    }

    fn append_table_record(&mut self, id: TableId, event: TableEvent, origin: &Origin) -> Option<()> {
        let row = self.tables.get_mut(&id)?;
        let record = TableRecord { origin: origin.clone(), event, state: row.table.state().clone() };
        let sealed = ChainedRecord::next(&Stream::Table(id), row.tip, record.encode());
        row.tip = sealed.tip();
        let transfer = transfer_of(&Currency::default(), id, sealed.seq, &record.event);
        self.leaves.push(Leaf { subject: Subject::Table { table: id, seq: sealed.seq }, hash: sealed.hash });
        self.table_records.push((id, origin.clone(), sealed));
        transfer.map_or(Some(()), |transfer| self.append_transfer(transfer, origin))
    }

    fn append_transfer(&mut self, transfer: Transfer, origin: &Origin) -> Option<()> {
        let player = transfer.player.clone();
        let wallet = self.wallets.entry(player.clone()).or_insert_with(|| PlayedWallet::empty(wallet_of(&player)));
        let balance = transfer.balance_after(wallet.balance)?;
        let record = WalletRecord { origin: origin.clone(), transfer: transfer.clone(), balance };
        let sealed = ChainedRecord::next(&Stream::Wallet(wallet_of(&player)), wallet.tip, record.encode());
        (wallet.balance, wallet.tip) = (balance, sealed.tip());
        self.leaves
            .push(Leaf { subject: Subject::Wallet { key: wallet_of(&player), seq: sealed.seq }, hash: sealed.hash });
        self.wallet_records.push((transfer, origin.clone(), sealed));
        Some(())
    }

    fn play_hand(&mut self, table: TableId, seed: u8, calls: u8, origin: &Origin) -> Option<()> {
        let row = self.tables.get_mut(&table)?;
        let id = HandId::first_at(origin.at);
        let number = row.table.next_number();
        let secret = DeckSecret::Seed(Seed::new([seed; 32]));
        let deck = secret.dealt();
        let commitment = deck.commit(HandRef(id.0));
        let bond = RecordedDeck { origin: DeckOrigin::OsEntropy, root: commitment.root().0 };
        let mut events = row.table.deal(number, &deck.deck, bond).ok()?;
        let previous_hand = row.latest.map_or_else(Hash::default, |latest| latest.1);
        let mut start = Some(HandStart { table, table_tip: row.tip, previous_hand });
        let mut records = Vec::new();
        let mut tip = Tip::default();
        let mut is_proved = false;
        loop {
            for event in &events {
                row.table.apply_to_hand(event).expect("an event of the engine");
            }
            let revealed: Vec<u8> = events.iter().flat_map(Event::revealed).map(|(position, _)| position).collect();
            let mut proof = Proof { salts: deck.salts(&revealed), ..Proof::default() };
            if row.table.hand().is_played_out() && !std::mem::replace(&mut is_proved, true) {
                proof.nodes = commitment.multiproof(&row.table.hand().revealed().collect::<Vec<_>>()).ok()?.nodes;
            }
            let record = HandRecord { origin: origin.clone(), start: start.take(), events, proof };
            let sealed = ChainedRecord::next(&Stream::Hand(id), tip, record.encode());
            tip = sealed.tip();
            records.push(sealed);
            if !row.table.hand().is_open() {
                break;
            }
            events = next_events(&row.table, &deck, records.len() > calls.into());
        }
        row.latest = Some((id, tip.hash));
        self.leaves.push(Leaf { subject: Subject::Hand { table, number, hand: id }, hash: tip.hash });
        let sealed_deck = seal(&sealing_key(1), [seed; 24], id.0, number, &secret);
        let results = results(row.table.hand());
        self.hands.push(HandRows { id, table, number, at: origin.at, sealed_deck, records, results });
        Some(())
    }
}

/// Returns the events of the next action, or of the settlement if the hand is played out.
fn next_events(table: &Table, deck: &SaltedDeck, folds: bool) -> Vec<Event> {
    let number = table.hand().number();
    let legal = table.hand().legal();
    let Some(seat) = legal.seat.filter(|_| !table.hand().is_played_out()) else {
        return table.end(number, &Command::Settle).expect("a settlement");
    };
    let offer = legal.offers().find(|offer| (offer.action == Action::Fold) == folds).or_else(|| legal.offers().next());
    let command = Command::Act { seat, action: offer.expect("an action").action, to: None };
    table.play(&deck.deck, number, &command).expect("a legal action")
}

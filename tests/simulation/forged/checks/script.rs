//! Runs the steps of a case. Every script begins at a cash table with three records: its creation, and the buy-ins of
//! p1 and p2 for 1,000 chips each.

use std::sync::Arc;

use razz_dealer::internal::audit::{Baselines, Extent, Report, Scope, check_since};
use razz_dealer::internal::engine::{
    Currency, Hand, Level, Micros, Table, TableCommand, TableEvent, TableSettings, Tournament,
};
use razz_dealer::internal::ledger::Purpose;
use razz_dealer::internal::ledger::{TableId, WalletKey};
use razz_dealer::internal::record::{ChainedRecord, HandRecord, Origin, Stream, TableRecord, WalletRecord};
use razz_dealer::internal::store::StoredRecord;
use razz_dealer::internal::store::staff::{StaffKind, StaffRecord, StaffRequest};
use support::test_dealer::sealing_key;

use super::{edit_hand_record, edit_table_record, edit_wallet_record, hand_rows, last, table_rows, wallet_rows};
use crate::clock::room::{ONE_DEALER, Room, TABLE, TWO_PLAYERS, chips, player, settings};
use crate::forged::Forgery;
use crate::forged::history::{pay_internally, void};
use crate::memory::{AuditedLog, Data};

/// One step of a script. A step that names no player applies to p1.
#[derive(Clone, Copy)]
pub enum Step {
    /// Runs a group of steps.
    Steps(&'static [Step]),
    /// Moves the clock by this many microseconds, without running the dealer's timers.
    Clock(i64),
    /// Runs the dealer's timers for this many microseconds.
    Wait(i64),
    /// Seats both players at a second table, where play continues.
    OpenCashTable,
    /// Like `OpenCashTable`, for a tournament.
    OpenTournament,
    Deposit(i64),
    Withdraw(i64),
    /// Funds and makes a payment of 5 chips between two wallets.
    Pay(Purpose),
    /// Seizes this many chips in the shared case.
    Seize(i64),
    /// Takes a seat with this many chips.
    Sit(i64),
    /// Deposits one chip, and adds it to the stack.
    AddChip,
    SitOut,
    SitIn,
    Leave,
    Change(fn() -> TableCommand),
    /// Replaces the table's settings with an edited copy of the initial ones.
    Configure(fn(&mut TableSettings)),
    Deal,
    /// Brings in, calls or checks for the player to act.
    Act,
    /// Ends the play with the bring-in and a fold.
    FoldOut,
    Void,
    /// Appends a table record with this actor, even if no dealer would write it.
    Append(&'static str, fn() -> TableEvent),
    /// Stores a staff record, which the dealer ignores.
    Staff(StaffKind),
    /// Changes the stored data, and then recomputes all hashes and copies as a dishonest house would.
    Forge(fn(&mut Data)),
    /// Like `Forge`, for the latest record of the first table.
    ForgeTable(fn(&mut TableRecord)),
    /// Like `Forge`, for the latest record of the first hand.
    ForgeHand(fn(&mut HandRecord)),
    /// Like `Forge`, for the latest transfer of p1.
    ForgeWallet(fn(&mut WalletRecord)),
    /// Changes the stored data, and recomputes nothing.
    Damage(fn(&mut Data)),
    /// Runs an audit that must have no findings. The next audit is incremental.
    Audit,
    /// Changes the stored data when the next audit first yields. It does so after a table's fourth hand, when it has
    /// read the staff records and the table's row.
    DuringAudit(fn(&mut Data)),
    /// Gives the audit the key to the decks.
    WithKey,
    /// Limits the audit to the first table.
    OnlyTable,
}

pub const THREE_HANDS: Step = Step::Steps(&[Step::Deal, Step::Void, Step::Deal, Step::Void, Step::Deal, Step::Void]);

pub struct Script {
    room: Room,
    forgery: Forgery,
    scope: Scope,
    baselines: Option<Baselines>,
    during_audit: Option<fn(&mut Data)>,
}

impl Script {
    pub async fn new() -> Script {
        let room = Room::new(settings(), ONE_DEALER, TWO_PLAYERS).await;
        let forgery = Forgery { store: Arc::clone(&room.store), originals: Vec::new(), baselines: Vec::new() };
        Script { room, forgery, scope: Scope::default(), baselines: None, during_audit: None }
    }

    pub async fn run_step(&mut self, step: Step) {
        match step {
            Step::Steps(steps) => {
                for step in steps {
                    Box::pin(self.run_step(*step)).await;
                }
            }
            Step::Clock(micros) => self.room.store.data().clock += micros,
            Step::Append(actor, event) => append_table_record(&mut self.room.store.data(), actor, event()),
            Step::Staff(kind) => add_staff_record(&mut self.room.store.data(), kind, "p1", ""),
            Step::Seize(units) => Box::pin(seize(&mut self.room, units)).await,
            Step::Forge(edit) => self.forge(&edit),
            Step::ForgeTable(edit) => self.forge(&|data| edit_table_record(last(table_rows(data)), edit)),
            Step::ForgeHand(edit) => self.forge(&|data| edit_hand_record(last(hand_rows(data, 1)), edit)),
            Step::ForgeWallet(edit) => self.forge(&|data| edit_wallet_record(last(wallet_rows(data)), edit)),
            Step::Damage(edit) => edit(&mut self.room.store.data()),
            Step::Audit => {
                assert_eq!(self.audit().await.records.findings, []);
                assert!(self.baselines.is_some(), "the audit saves baselines");
            }
            Step::DuringAudit(edit) => self.during_audit = Some(edit),
            Step::WithKey => self.scope.keys = Some(sealing_key(1).into()),
            Step::OnlyTable => self.scope.only = Some(TABLE),
            _ => {
                // Hide the staff records, because the store would otherwise reject what a suspension forbids.
                let staff = std::mem::take(&mut self.room.store.data().staff.records);
                Box::pin(run_dealer(&mut self.room, step)).await;
                self.room.store.data().staff.records = staff;
            }
        }
    }

    fn forge(&mut self, edit: &dyn Fn(&mut Data)) {
        edit(&mut self.room.store.data());
        self.forgery.read_originals();
        self.forgery.rewrite(|_| None);
    }

    /// Audits the store, and keeps the baselines for the next audit.
    pub async fn audit(&mut self) -> Report {
        let store = &*self.room.store;
        let leaves = store.data().log.queue.clone();
        let size = leaves.len();
        store.data().audited_log = AuditedLog::new(leaves, size);

        let extent = if self.baselines.is_some() { Extent::New } else { Extent::Full };
        let earlier = self.baselines.take().unwrap_or_default();
        let audit = async { check_since(store, &self.scope, Some(&earlier), extent, None, &mut |_| {}).await };
        let concurrent_edit = async {
            if let Some(edit) = self.during_audit.take() {
                edit(&mut store.data());
            }
        };
        let ((report, baselines), ()) = tokio::join!(biased; audit, concurrent_edit);
        self.baselines = baselines.expect("a whole audit");
        report
    }
}

async fn run_dealer(room: &mut Room, step: Step) {
    const SECOND_TABLE: TableId = TableId([2; 16]);
    let player = player(1);
    let wallet = WalletKey::new(&player, &room.store.data().tables[&room.table].currency);
    let hands = room.store.data().tables[&room.table].hands;
    let context = room.context();

    match step {
        Step::Wait(micros) => room.wait(micros / 1_000).await,
        Step::OpenCashTable => room.open_table(SECOND_TABLE, settings(), 2).await,
        Step::OpenTournament => room.open_table(SECOND_TABLE, tournament_settings(), 2).await,
        Step::Deposit(units) => _ = room.dealer(0).deposit(wallet, chips(units), &context).await.expect("paid"),
        Step::Withdraw(units) => _ = room.dealer(0).withdraw(wallet, chips(units), &context).await.expect("paid"),
        Step::Pay(purpose) => pay_internally(room, purpose, 1, 5).await,
        Step::Sit(units) => room.change(TableCommand::TakeSeat { seat: None, player, chips: chips(units) }).await,
        Step::AddChip => {
            room.dealer(0).deposit(wallet, chips(1), &context).await.expect("paid");
            room.change(TableCommand::AddChips { player, chips: chips(1) }).await;
        }
        Step::SitOut => room.change(TableCommand::SetSittingOut { player, sitting_out: true }).await,
        Step::SitIn => room.change(TableCommand::SetSittingOut { player, sitting_out: false }).await,
        Step::Leave => room.change(TableCommand::LeaveSeat { player, after_hand: false }).await,
        Step::Change(command) => room.change(command()).await,
        Step::Configure(edit) => {
            let mut settings = settings();
            edit(&mut settings);
            room.change(TableCommand::ChangeSettings(settings)).await;
        }
        Step::Deal => _ = room.deal().await,
        Step::Act => _ = room.check_or_call().await,
        Step::FoldOut => room.fold_out().await,
        Step::Void => void(room, hands).await,
        _ => unreachable!("the other steps need no dealer"),
    }
}

async fn seize(room: &mut Room, units: i64) {
    let wallet = WalletKey::new(&player(1), &room.store.data().tables[&room.table].currency);
    let context = room.context();
    room.dealer(0).seize(&wallet, chips(units), "", "collusion", &context).await.expect("seized");
}

fn tournament_settings() -> TableSettings {
    let levels = vec![Level { stakes: Some(settings().hand.stakes), length_ms: 0 }];
    let tournament = Some(Arc::new(Tournament::new(Micros(super::SECOND), levels).expect("a schedule")));
    TableSettings { currency: Currency::new("cup").expect("a currency"), tournament, ..settings() }
}

pub fn append_table_record(data: &mut Data, actor: &str, event: TableEvent) {
    let at = Micros(data.clock);
    let row = data.tables.get_mut(&TABLE).expect("a table");
    let previous = &last(&mut row.records).record;
    let state = TableRecord::decode(&previous.bytes).expect("a record").state;
    let mut table = Table::restore(state, row.chips, row.hands, Hand::default());
    table.apply(&event, at).expect("a consistent event");

    let origin = Origin { at, actor: actor.to_owned(), ..Origin::default() };
    let bytes = TableRecord { origin, event, state: table.state().clone() }.encode();
    let record = ChainedRecord::next(&Stream::Table(TABLE), previous.tip(), bytes);
    row.records.push(StoredRecord { record, stored_at: at, request: None });
}

/// Stores a staff record that takes effect regardless of the player's other cases.
pub fn add_staff_record(data: &mut Data, kind: StaffKind, subject: &str, case_id: &str) {
    let number = data.staff.records.last().map_or(1, |last| last.number + 1);
    let request = StaffRequest {
        kind,
        subject: subject.to_owned(),
        reason: String::new(),
        caller: "desk".to_owned(),
        id: format!("staff {number}"),
        hash: Vec::new(),
        case_id: case_id.to_owned(),
    };
    data.staff.records.push(StaffRecord { number, at: Micros(data.clock), request, effective_kind: kind });
}

//! The fixture of the clock tests: a table with an action clock, dealers that can be killed or paused, and manually
//! controlled time.

use std::sync::Arc;

use razz_dealer::internal::dealer::{
    Dealer, DealerError, Decks, HandResponse, IdleHands, RequestContext, RequestId, TableRequest,
};
use razz_dealer::internal::engine::{
    Action, Chips, Clock, Cut, Event, PlayerId, Preset, Seat, Settings, Stakes, TableCommand, TableEvent,
    TableSettings, Viewer,
};
use razz_dealer::internal::fairness::{SealingKey, pledge_of};
use razz_dealer::internal::ledger::{TableId, WalletKey};
use razz_dealer::internal::record::{HandRecord, TableRecord};
use razz_dealer::internal::world::World;
use support::wallet_of;

use crate::memory::MemoryStore;

pub const TABLE: TableId = TableId([1; 16]);
const SECOND: i64 = 1_000_000;
pub const HOUR_MS: i64 = 3_600_000;

/// The time to act in [`settings`].
pub const TURN_MS: i64 = 15_000;
pub const TURN_SECS: u64 = TURN_MS.unsigned_abs() / 1_000;
/// How long a table's work must be overdue before another dealer takes it over.
pub const TAKEOVER_MS: i64 = 2_000;

/// The buy-in of each player.
pub const STACK: i64 = 1_000;
pub const ANTE: i64 = 1;

// Arguments of `Room::new`.
pub const ONE_DEALER: usize = 1;
pub const TWO_DEALERS: usize = 2;
pub const THREE_DEALERS: usize = 3;
pub const NO_PLAYERS: u8 = 0;
pub const ONE_PLAYER: u8 = 1;
pub const TWO_PLAYERS: u8 = 2;
pub const THREE_PLAYERS: u8 = 3;

pub fn chips(units: i64) -> Chips {
    Chips::new(units).expect("chips")
}

/// Returns settings with 15 seconds to act, and no time bank or reconnect time.
pub fn settings() -> TableSettings {
    let stakes = Stakes::new(chips(ANTE), chips(2), chips(10)).expect("stakes");
    let clock = Clock { time_to_act_ms: 15_000, ..Clock::default() };
    Settings { clock, ..Settings::new(stakes, Preset::Pokerstars.rules()) }.into()
}

pub fn player(seat: u8) -> PlayerId {
    PlayerId::new(&format!("p{seat}")).expect("an id")
}

/// Returns the fixed cut that a seat uses in a hand.
const fn cut_for(seat: u8, hand: u8) -> Cut {
    Cut([10 * hand + seat; 32])
}

/// Runs one dealer's work, during which the store is unreachable if `is_cut_off` is set.
async fn run_cut_off<T>(store: &MemoryStore, is_cut_off: bool, work: impl Future<Output = T>) -> T {
    let was_down = store.data().is_down;
    store.data().is_down |= is_cut_off;
    let result = work.await;
    store.data().is_down = was_down;
    result
}

/// A table and its dealers on an in-memory store, with controls for time and faults.
pub struct Room {
    pub store: Arc<MemoryStore>,
    pub table: TableId,
    /// The dealers, whose timers run in `wait`. `None` is a dealer that was killed.
    pub dealers: Vec<Option<Arc<Dealer>>>,
    /// The dealer that cannot reach the database in `act` and `wait`.
    pub cut_off: Option<usize>,
    idle: Vec<IdleHands>,
    requests: u32,
}

impl Room {
    /// Creates a room with one table, and seats `players` players with [`STACK`] chips each in the first seats.
    pub async fn new(settings: TableSettings, dealers: usize, players: u8) -> Room {
        let store = Arc::new(MemoryStore::default());
        store.data().clock = 1_750_000_000 * SECOND;
        let mut room = Room { store, table: TABLE, dealers: Vec::new(), cut_off: None, idle: Vec::new(), requests: 0 };
        for _ in 0..dealers {
            room.start_dealer();
        }

        room.wait(1_000).await;
        room.open_table(TABLE, settings, players).await;
        room
    }

    /// Creates a table, and makes it the current table for the other methods.
    pub async fn open_table(&mut self, table: TableId, settings: TableSettings, players: u8) {
        self.table = table;
        let context = self.context();
        self.dealer(0).create_table(table, settings, &context).await.expect("a table");
        for seat in 1..=players {
            self.sit(seat).await;
        }
    }

    /// Starts an additional dealer with an empty cache.
    pub fn start_dealer(&mut self) {
        let store = Arc::clone(&self.store);
        let seed = 40 + self.idle.len() as u64;
        let dealer = Dealer::new(store, World::scripted(0, 1, seed), SealingKey::new([1; 32]), Decks::OsEntropy);
        self.dealers.push(Some(Arc::new(dealer)));
        self.idle.push(IdleHands::default());
    }

    pub fn kill_dealer(&mut self, number: usize) {
        self.dealers[number] = None;
    }

    pub fn dealer(&self, number: usize) -> Arc<Dealer> {
        Arc::clone(self.dealers[number].as_ref().expect("a dealer that lives"))
    }

    pub fn context(&mut self) -> RequestContext {
        self.requests += 1;
        let request_id = RequestId::new(&self.requests.to_string()).expect("an id");
        RequestContext {
            request_id,
            actor: "platform".to_owned(),
            caller: String::new(),
            trace: String::new(),
            hand: None,
        }
    }

    pub async fn sit(&mut self, seat: u8) {
        let context = self.context();
        let wallet = WalletKey::new(&player(seat), &self.store.data().tables[&self.table].currency);
        self.dealer(0).deposit(wallet, chips(STACK), &context).await.expect("a deposit");
        self.change(TableCommand::TakeSeat { seat: Seat::new(seat), player: player(seat), chips: chips(STACK) }).await;
    }

    pub async fn change(&mut self, command: TableCommand) {
        let context = self.context();
        self.dealer(0).change_table(self.table, command, &context).await.expect("changed");
    }

    pub async fn deal(&mut self) -> HandResponse {
        let context = self.context();
        let now = self.dealer(0).table(self.table, &Viewer::Public).await.expect("a table");
        let deal = TableRequest::Deal { hand: now.next_hand };
        self.dealer(0).play(self.table, &context, &deal, &Viewer::Public).await.expect("a hand")
    }

    /// Returns the latest hand at the current table.
    pub async fn hand(&self) -> HandResponse {
        let dealer = self.dealers.iter().flatten().next().expect("a dealer that lives");
        dealer.table(self.table, &Viewer::Public).await.expect("a table").hand.expect("a hand")
    }

    /// Sends an action through the given dealer, for the player whose turn it is in `seen`.
    pub async fn act(
        &mut self,
        dealer: usize,
        seen: &HandResponse,
        action: Action,
    ) -> Result<HandResponse, DealerError> {
        let seat = seen.view.legal.seat.expect("somebody's turn");
        let player = player(seat.number());
        let context = self.context();
        let hand = seen.view.number;
        let expected_seq = Some(seen.tip.seq.0);
        let act = TableRequest::Act { hand, player, action, expected_seq };
        let is_cut_off = self.cut_off == Some(dealer);
        run_cut_off(
            &self.store,
            is_cut_off,
            Box::pin(self.dealer(dealer).play(self.table, &context, &act, &Viewer::Public)),
        )
        .await
    }

    /// Makes a passive move for the player to act: a check, bring-in, call or muck.
    pub async fn check_or_call(&mut self) -> HandResponse {
        let seen = self.hand().await;
        let passive = [Action::Check, Action::BringIn, Action::Call, Action::Muck];
        let action = passive.into_iter().find(|action| seen.view.legal.offer(*action).is_some()).expect("a mild one");
        self.act(0, &seen, action).await.expect("it is legal")
    }

    /// Makes passive moves until play ends.
    pub async fn play_out(&mut self) {
        while self.hand().await.view.legal.seat.is_some() {
            self.check_or_call().await;
        }
    }

    /// Makes passive moves until `seat` is to act.
    pub async fn play_until_turn_of(&mut self, seat: u8) {
        while self.hand().await.view.legal.seat.expect("a turn").number() != seat {
            self.check_or_call().await;
        }
    }

    /// Makes one passive move, and then folds every player until play ends.
    pub async fn fold_out(&mut self) {
        let mut seen = self.check_or_call().await;
        while seen.view.legal.seat.is_some() {
            seen = self.act(0, &seen, Action::Fold).await.expect("it is legal");
        }
    }

    pub async fn pledge(&mut self, seat: u8, hand: u8) {
        self.change(TableCommand::PledgeCut { player: player(seat), pledge: pledge_of(&cut_for(seat, hand)) }).await;
    }

    /// Sends a player's cut through the given dealer, together with their pledge for the next hand.
    pub async fn cut(&mut self, dealer: usize, seat: u8, hand: u8) -> Result<HandResponse, DealerError> {
        let context = self.context();
        let next_pledge = Some(pledge_of(&cut_for(seat, hand + 1)));
        let cut = TableRequest::Cut { hand: hand.into(), player: player(seat), cut: cut_for(seat, hand), next_pledge };
        self.dealer(dealer).play(self.table, &context, &cut, &Viewer::Public).await
    }

    /// Fires the timers that are due, and runs the background jobs, without advancing time.
    pub async fn run_due_work(&mut self) {
        self.wait(0).await;
    }

    /// Advances time by `millis`, and runs the timers and background jobs of all live dealers every 500 ms.
    pub async fn wait(&mut self, millis: i64) {
        for step in 0..=millis / 500 {
            self.pause((millis - step * 500).min(500));
            for (number, (dealer, idle)) in self.dealers.iter().zip(&mut self.idle).enumerate() {
                let Some(dealer) = dealer else { continue };
                let jobs = async {
                    while dealer.do_due().await > 0 {}
                    // Ignore errors, because these jobs also fail during a simulated database outage.
                    let _ = dealer.settle_overdue(idle).await;
                    let _ = dealer.take_over_tables().await;
                };
                run_cut_off(&self.store, self.cut_off == Some(number), Box::pin(jobs)).await;
            }
        }
    }

    /// Advances time by `millis` without running any dealer, as if they were all paused.
    pub fn pause(&self, millis: i64) {
        self.store.data().clock += millis * 1_000;
    }

    /// Returns a hand's clock, action and cut events as short strings, such as `1 timed out`.
    pub fn hand_events(&self, hand: u64) -> Vec<String> {
        let data = self.store.data();
        let records = &data.hands[&data.numbers[&(self.table, hand)]].records;
        let records = records.iter().map(|stored| HandRecord::decode(&stored.record.bytes).expect("a record"));
        records.skip(1).flat_map(|record| record.events).filter_map(|event| describe_event(&event)).collect()
    }

    /// Returns the table events that the dealers caused automatically.
    pub fn automatic_events(&self) -> Vec<TableEvent> {
        let data = self.store.data();
        let records = data.tables[&self.table].records.iter();
        let records = records.map(|stored| TableRecord::decode(&stored.record.bytes).expect("a record"));
        records.filter(|record| record.origin.actor == "dealer").map(|record| record.event).collect()
    }

    pub fn balance(&self, seat: u8) -> i64 {
        self.store.data().wallets[&wallet_of(&player(seat))].balance
    }
}

fn describe_event(event: &Event) -> Option<String> {
    Some(match event {
        Event::TimedOut { seat, .. } => format!("{seat} timed out"),
        Event::TimeBankUsed { seat, millis } => format!("{seat} used {millis}"),
        Event::ClockRestarted { seat } => format!("{seat} restarted"),
        Event::Folded { seat } => format!("{seat} folds"),
        Event::Checked { seat } => format!("{seat} checks"),
        Event::BroughtIn { seat, .. } => format!("{seat} brings in"),
        Event::Called { seat, .. } => format!("{seat} calls"),
        Event::CutMade { seat, .. } => format!("{seat} cuts"),
        Event::DeckCut { .. } => "deck cut".to_owned(),
        _ => return None,
    })
}

//! Builds valid commits for store tests. The engine decides their events, so the records can be replayed and their
//! cards can be proved.

use std::collections::BTreeMap;

use razz_dealer::internal::engine::{
    Action, Chips, Command, Currency, DeckOrigin, Event, PerSeat, PlayerId, Preset, Rake, RecordedDeck, Seat, Settings,
    Stakes, Table, TableCommand, TableEvent, TableSettings,
};
use razz_dealer::internal::fairness::{DeckSecret, HandRef, SealingKey, Seed, seal};
use razz_dealer::internal::ledger::{HOUSE, HandId, TableId, Transfer, TransferKind, WalletKey, results};
use razz_dealer::internal::record::{
    ChainedRecord, HandRecord, HandStart, Hash, Micros, Origin, Proof, Stream, TableRecord, Tip, WalletRecord,
};
use razz_dealer::internal::replay::PlayedWallet;
use razz_dealer::internal::store::{
    Act, Commit, Deal, End, Epoch, LatestHand, NewTransfer, RequestKey, SealedDeck, Store, StoreError, TableChange,
};
use razz_dealer::internal::world::World;

use crate::test_dealer::HOUR_MS;
use crate::wallet_of;

/// The expected state of a table, its latest hand and its players' wallets in the store.
#[derive(Clone)]
pub struct Model {
    pub id: TableId,
    pub table: Table,
    pub tip: Tip,
    pub hand: Option<Hand>,
    pub wallets: BTreeMap<WalletKey, PlayedWallet>,
    /// The key that the next deck is sealed with.
    pub key: SealingKey,
    pub epoch: Epoch,
}

/// A function that builds a commit from a model and a request ID.
pub type BuildCommit = fn(&Model, &str) -> Commit;

/// The latest hand of a table.
#[derive(Clone, Copy)]
pub struct Hand {
    pub id: HandId,
    pub tip: Tip,
}

/// Returns the deterministic deck secret for the hand with this number.
fn deck_secret(number: u64) -> DeckSecret {
    DeckSecret::Seed(Seed::new([u8::try_from(number).expect("a small number"); 32]))
}

pub fn player(id: &str) -> PlayerId {
    PlayerId::new(id).expect("a player id")
}

pub fn currency(name: &str) -> Currency {
    Currency::new(name).expect("a currency")
}

pub fn chips(units: i64) -> Chips {
    Chips::new(units).expect("chips")
}

pub fn seat(number: u8) -> Seat {
    Seat::new(number).expect("a seat")
}

/// Builds the idempotency key for a request ID, with the actor that all of the model's commits use.
pub fn request_key(request: &str) -> RequestKey {
    RequestKey { actor: "tester".to_owned(), id: request.to_owned() }
}

fn origin(request: &RequestKey) -> Origin {
    let at = Micros(World::system().now());
    Origin { at, actor: request.actor.clone(), request_id: request.id.clone(), ..Origin::default() }
}

/// Returns settings with stakes of 10/20, an ante of 2, and a rake of one chip in five. All hands are shown, so no
/// player has to choose whether to muck.
pub fn settings() -> Settings {
    let mut rules = Preset::Romanian.rules();
    rules.rake = Some(Rake::new(chips(1), chips(5), [None; 7], false).expect("a rake"));
    let stakes = Stakes::new(chips(2), chips(3), chips(10)).expect("stakes");
    Settings { settle_after_ms: HOUR_MS, ..Settings::new(stakes, rules) }
}

/// Builds the next transfer of `wallet`, without checking that the balance covers it.
pub fn transfer(wallet: &PlayedWallet, request: &RequestKey, amount: Chips, kind: TransferKind) -> NewTransfer {
    let transfer = Transfer::for_wallet(&wallet.key, amount, kind);
    let balance = transfer.balance_after(wallet.balance).unwrap_or(Chips::ZERO);
    let bytes = WalletRecord { origin: origin(request), transfer: transfer.clone(), balance }.encode();
    let record = ChainedRecord::next(&Stream::Wallet(wallet.key.clone()), wallet.tip, bytes);
    NewTransfer { previous: wallet.tip.hash, record, transfer, request: request.clone() }
}

impl Model {
    /// Returns the model of a table that is not stored yet. `number` makes the table ID and the player IDs unique.
    pub async fn new(store: &dyn Store, number: u16) -> Model {
        let mut id = [7; 16];
        id[..2].copy_from_slice(&number.to_be_bytes());
        let (epoch, _) = store.wallet(&wallet_of(&player(HOUSE))).await.expect("a wallet");
        let id = TableId(id);
        let table = Table::new(settings(), Micros(World::system().now()));
        let key = SealingKey::new([1; 32]);
        Model { id, table, tip: Tip::default(), hand: None, wallets: BTreeMap::new(), key, epoch }
    }

    /// Creates a table in the store, and seats one player for each of `stacks`, starting at seat 1.
    pub async fn with_players(store: &dyn Store, number: u16, stacks: &[i64]) -> Model {
        Model::with_players_in(store, number, Currency::default(), stacks).await
    }

    /// Creates a table like `with_players` does, but in `currency`.
    pub async fn with_players_in(store: &dyn Store, number: u16, currency: Currency, stacks: &[i64]) -> Model {
        let mut model = Model::new(store, number).await;
        model.table = Table::new(TableSettings { currency, ..settings().into() }, model.table.state().created_at);
        model.commit(store, model.create("create")).await.expect("created");
        for (seat_number, &stack) in (1..).zip(stacks) {
            model.commit(store, model.deposit(seat_number, "deposit", stack)).await.expect("deposited");
            let take = model.take_seat(seat_number, &format!("sit {seat_number}"), stack);
            model.commit(store, take).await.expect("seated");
        }
        model
    }

    /// Creates a table with two players and deals a hand.
    pub async fn with_open_hand(store: &dyn Store, number: u16) -> Model {
        let mut model = Model::with_players(store, number, &[1_000, 1_000]).await;
        model.commit(store, model.deal("deal")).await.expect("dealt");
        model
    }

    /// Creates a table with two players and plays out a hand, but does not settle it.
    pub async fn with_played_hand(store: &dyn Store, number: u16) -> Model {
        let mut model = Model::with_open_hand(store, number).await;
        model.play_out(store).await;
        model
    }

    /// Plays the open hand until only the settlement is left.
    pub async fn play_out(&mut self, store: &dyn Store) {
        while !self.table.hand().is_played_out() {
            let request = format!("act {}", self.hand.map_or(0, |hand| hand.tip.seq.0));
            self.commit(store, self.act(&request)).await.expect("acted");
        }
    }

    /// Sends `commit` to the store, and applies it to the model if the store accepts it.
    pub async fn commit(&mut self, store: &dyn Store, commit: Commit) -> Result<(), StoreError> {
        store.commit(self.epoch, commit.clone()).await?;
        self.apply(&commit);
        Ok(())
    }

    /// Updates the model with a commit that the store has accepted.
    pub fn apply(&mut self, commit: &Commit) {
        match commit {
            Commit::Act(act) => self.apply_hand_record(&act.record),
            Commit::Deal(deal) => {
                self.hand = Some(Hand { id: deal.hand, tip: Tip::default() });
                self.apply_hand_record(&deal.record);
                deal.end.iter().for_each(|end| self.apply_hand_record(&end.record));
            }
            Commit::End(end) => self.apply_hand_record(&end.record),
            Commit::Table(change) => {
                let TableRecord { origin, event, .. } = TableRecord::decode(&change.record.bytes).expect("a record");
                if event != TableEvent::TableCreated {
                    self.table.apply(&event, origin.at).expect("an event of the engine");
                }
                self.tip = change.record.tip();
                change.transfer.iter().for_each(|transfer| self.apply_transfer(transfer));
            }
            Commit::Transfer(transfer) => self.apply_transfer(transfer),
            Commit::InternalPayment(sides) => sides.iter().for_each(|side| self.apply_transfer(side)),
        }
    }

    fn apply_hand_record(&mut self, record: &ChainedRecord) {
        let events = HandRecord::decode(&record.bytes).expect("a record").events;
        for event in &events {
            self.table.apply_to_hand(event).expect("an event of the engine");
        }
        self.hand.as_mut().expect("a hand").tip = record.tip();
    }

    fn apply_transfer(&mut self, new: &NewTransfer) {
        let mut wallet = self.wallet(&new.transfer.wallet());
        wallet.take(&new.record).expect("the next transfer");
        self.wallets.insert(wallet.key.clone(), wallet);
    }

    /// Returns the ID of the player for `seat`. No other seat or table uses the same player or wallet.
    pub fn player(&self, seat: u8) -> PlayerId {
        player(&format!("p{seat}-of-{}", u16::from_be_bytes([self.id.0[0], self.id.0[1]])))
    }

    pub fn currency(&self) -> Currency {
        self.table.state().settings.currency.clone()
    }

    /// Returns the expected state of the wallet whose key is `player`.
    pub fn wallet(&self, player: &WalletKey) -> PlayedWallet {
        self.wallets.get(player).cloned().unwrap_or_else(|| PlayedWallet::empty(player.clone()))
    }

    pub fn deposit(&self, seat: u8, request: &str, amount: i64) -> Commit {
        let wallet = self.wallet(&WalletKey::new(&self.player(seat), &self.currency()));
        Commit::Transfer(Box::new(transfer(&wallet, &request_key(request), chips(amount), TransferKind::Deposit)))
    }

    pub fn withdraw(&self, seat: u8, request: &str, amount: i64) -> Commit {
        let wallet = self.wallet(&WalletKey::new(&self.player(seat), &self.currency()));
        Commit::Transfer(Box::new(transfer(&wallet, &request_key(request), chips(amount), TransferKind::Withdrawal)))
    }

    pub fn create(&self, request: &str) -> Commit {
        self.commit_for_event(request, TableEvent::TableCreated)
    }

    pub fn take_seat(&self, number: u8, request: &str, amount: i64) -> Commit {
        let player = self.player(number);
        let chips = chips(amount);
        self.change(request, &TableCommand::TakeSeat { seat: Some(seat(number)), player, chips })
    }

    pub fn add_chips(&self, seat: u8, request: &str, amount: i64) -> Commit {
        self.change(request, &TableCommand::AddChips { player: self.player(seat), chips: chips(amount) })
    }

    pub fn leave(&self, seat: u8, request: &str) -> Commit {
        self.change(request, &TableCommand::LeaveSeat { player: self.player(seat), after_hand: false })
    }

    /// Builds a commit that sits a player out. This table change moves no chips.
    pub fn sit_out(&self, seat: u8, request: &str) -> Commit {
        self.change(request, &TableCommand::SetSittingOut { player: self.player(seat), sitting_out: true })
    }

    /// Builds the commit for any legal table command.
    pub fn change(&self, request: &str, command: &TableCommand) -> Commit {
        let event = self.table.decide(command, Micros(World::system().now())).expect("a legal command");
        self.commit_for_event(request, event.expect("an event"))
    }

    fn commit_for_event(&self, request: &str, event: TableEvent) -> Commit {
        let mut next = self.table.clone();
        let request = request_key(request);
        let mut origin = origin(&request);
        if event == TableEvent::TableCreated {
            origin.at = next.state().created_at;
        } else {
            next.apply(&event, origin.at).expect("an event of the engine");
        }
        let state = next.state();
        let record = TableRecord { origin, event: event.clone(), state: state.clone() };
        let record = ChainedRecord::next(&Stream::Table(self.id), self.tip, record.encode());
        let table = self.id;
        let seq = record.seq;
        let moved = match event {
            TableEvent::SeatTaken { seat, player, chips, .. } | TableEvent::ChipsAdded { seat, player, chips } => {
                Some((player, chips, TransferKind::BuyIn { table, seq, seat }))
            }
            TableEvent::SeatLeft { seat, player, chips, .. } => {
                Some((player, chips, TransferKind::CashOut { table, seq, seat }))
            }
            TableEvent::RakeCollected { chips } => Some((player(HOUSE), chips, TransferKind::Rake { table, seq })),
            _ => None,
        };
        let moved = moved.filter(|(_, chips, _)| !chips.is_zero());
        let transfer = moved.map(|(player, chips, kind)| {
            transfer(&self.wallet(&WalletKey::new(&player, &state.settings.currency)), &request, chips, kind)
        });
        let players = PerSeat::from_fn(|seat| state.seats[seat].as_ref().map(|occupant| occupant.player.clone()));
        let small_bet = state.settings.hand.stakes.small_bet().units();
        let previous = self.tip.hash;
        let latest = self.latest_hand();
        let closed = state.closed;
        Commit::Table(Box::new(TableChange {
            table,
            previous,
            latest,
            record,
            request,
            players,
            small_bet,
            seat_count: state.settings.seat_count,
            closed,
            deal_after_ms: state.settings.deal_after_ms,
            leaving: state.has_leavers(),
            transfer,
            currency: state.settings.currency.clone(),
            frees_seats: state.frees_seats(),
            guests: state.settings.guests.clone(),
        }))
    }

    pub fn latest_hand(&self) -> Option<LatestHand> {
        self.hand.as_ref().map(|hand| LatestHand { id: hand.id, is_open: self.table.hand().is_open() })
    }

    /// Builds the commit that deals the next hand. If no player can act, the same commit settles the hand.
    pub fn deal(&self, request: &str) -> Commit {
        let number = self.table.next_number();
        let id = HandId(World::system().uuid_v7(World::system().now()).expect("an id"));
        let nonce = World::system().random().expect("a nonce");
        let deck = deck_secret(number).dealt();
        let root = deck.commit(HandRef(id.0)).root().0;
        let bond = RecordedDeck { origin: DeckOrigin::OsEntropy, root };
        let events = self.table.deal(number, &deck.deck, bond).expect("a legal deal");
        let previous_hand = self.hand.as_ref().map_or_else(Hash::default, |hand| hand.tip.hash);
        let start = HandStart { table: self.id, table_tip: self.tip, previous_hand };
        let mut next = self.clone();
        next.hand = Some(Hand { id, tip: Tip::default() });
        let record = next.record_events(request, events, Some(start));
        let is_over = next.table.hand().is_played_out();
        let end = is_over.then(|| next.settle("settle")).map(|end| match end {
            Commit::End(end) => *end,
            other => panic!("not an end: {other:?}"),
        });
        let sealed = SealedDeck {
            key_id: self.key.id().to_vec(),
            sealed: seal(&self.key, nonce, id.0, number, &deck_secret(number)),
        };
        let table_hash = self.tip.hash;
        let wake_after_ms = self.table.settings().settle_after_ms;
        Commit::Deal(Box::new(Deal {
            table: self.id,
            table_hash,
            number,
            hand: id,
            record,
            deck: sealed,
            wake_after_ms,
            end,
        }))
    }

    /// Builds the commit for the next action, which is never a fold or a raise.
    pub fn act(&self, request: &str) -> Commit {
        let legal = self.table.hand().legal();
        let offer = legal.offers().find(|offer| offer.action != Action::Fold).expect("an action");
        let command = Command::Act { seat: legal.seat.expect("a seat"), action: offer.action, to: None };
        let number = self.table.hand().number();
        let events = self.table.play(&deck_secret(number).dealt().deck, number, &command).expect("a legal action");
        let record = self.clone().record_events(request, events, None);
        Commit::Act(Act { hand: self.hand.expect("a hand").id, record })
    }

    pub fn settle(&self, request: &str) -> Commit {
        self.end_hand(request, &Command::Settle)
    }

    pub fn void(&self, request: &str) -> Commit {
        self.end_hand(request, &Command::Void { reason: "a test".into() })
    }

    fn end_hand(&self, request: &str, command: &Command) -> Commit {
        let events = self.table.end(self.table.hand().number(), command).expect("a legal end");
        let mut next = self.clone();
        let record = next.record_events(request, events, None);
        let hand = next.hand.expect("a hand").id;
        let results = results(next.table.hand());
        Commit::End(Box::new(End { table: self.id, hand, record, results }))
    }

    /// Applies the events of a command to the hand, and returns their record.
    fn record_events(&mut self, request: &str, events: Vec<Event>, start: Option<HandStart>) -> ChainedRecord {
        let was_over = start.is_none() && self.table.hand().is_played_out();
        for event in &events {
            self.table.apply_to_hand(event).expect("an event of the engine");
        }
        let played = self.table.hand();
        let hand = self.hand.as_mut().expect("a hand");
        let deck = deck_secret(played.number()).dealt();
        let revealed: Vec<u8> = events.iter().flat_map(Event::revealed).map(|(position, _)| position).collect();
        let mut proof = Proof { salts: deck.salts(&revealed), ..Proof::default() };
        if played.is_played_out() && !was_over {
            let commitment = deck.commit(HandRef(hand.id.0));
            proof.nodes = commitment.multiproof(&played.revealed().collect::<Vec<_>>()).expect("revealed cards").nodes;
        }
        let record = HandRecord { origin: origin(&request_key(request)), start, events, proof };
        let sealed = ChainedRecord::next(&Stream::Hand(hand.id), hand.tip, record.encode());
        hand.tip = sealed.tip();
        sealed
    }
}

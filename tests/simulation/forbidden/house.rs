//! A house that stores the records of one table without asking whether the rules allow them.

use std::sync::Arc;

use razz_dealer::internal::audit::Finding;
use razz_dealer::internal::engine::{
    Action, Card, Chips, Command, Currency, DealtIn, Deck, DeckOrigin, Event, Hand, LeaveCause, Level, Micros, Opening,
    PerSeat, Pledge, RULES_REVISION, Rake, RecordedDeck, Stops, Table, TableEvent, TableSettings, Tournament, decide,
};
use razz_dealer::internal::fairness::{DeckSecret, SaltsKey};
use razz_dealer::internal::ledger::{self, Transfer, TransferKind};
use razz_dealer::internal::record::{
    ChainedRecord, HandRecord, HandStart, Origin, Stream, TableRecord, Tip, WalletRecord,
};
use razz_dealer::internal::store::{Act, Commit, Deal, End, Epoch, NewTransfer, RequestKey, SealedDeck, TableChange};
use support::forger::{self, ForgedHand, HAND};
use support::test_dealer::{chips, player, seat};

use crate::clock::room::{self, TABLE};
use crate::memory::MemoryStore;

pub const PLATFORM: &str = "platform";
pub const DEALER: &str = "dealer";

/// The buy-in of the players in seats 1 and 2.
pub const STACK: i64 = 500;
/// What each player puts into a hand: the ante of 1 and the bring-in of 2.
pub const WAGER: i64 = 3;
/// The rake of one hand at a cash table.
pub const RAKE: i64 = 2;

/// The length of every time limit in these tests.
pub const LIMIT_MS: u32 = 1_000;
/// The same length in microseconds.
pub const LIMIT: i64 = 1_000_000;
/// The shortest wait that satisfies a time limit, because two dealers' clocks may differ by 10 ms.
pub const LONG_ENOUGH: i64 = LIMIT - 10_000;

// The indexes of some records of `House::next_hand`.
pub const BRING_IN: usize = 1;
pub const CALL: usize = 2;
pub const LAST_CHECK: usize = 10;
pub const MUCK: usize = 11;

/// A change to the records of a hand.
pub type Tampering = fn(&mut ForgedHand);

pub struct House {
    pub table: Table,
    pub store: MemoryStore,
    tip: Tip,
    has_damaged_hand: bool,
}

/// Returns the settings of a cash table with four seats, a rake, cuts and self-service.
pub fn cash_settings() -> TableSettings {
    let mut settings = TableSettings { seat_count: 4, self_service: true, ..room::settings() };
    (settings.cut_time_ms, settings.sit_out_limit_ms) = (LIMIT_MS, LIMIT_MS);
    (settings.hand.clock.time_to_act_ms, settings.hand.clock.time_bank_ms) = (LIMIT_MS, LIMIT_MS);
    settings.hand.rules.rake = Rake::new(chips(RAKE), chips(2 * WAGER), [None; 7], false).ok();
    settings
}

/// Returns the settings of a tournament that has just started. Both of its levels have the stakes of the cash table.
pub fn tournament_settings(stops: Stops) -> TableSettings {
    let mut settings = cash_settings();
    let level = Level { stakes: Some(settings.hand.stakes), length_ms: LIMIT_MS };
    let schedule = Tournament::new(HAND.began_at(), vec![level; 2]).expect("a schedule");
    settings.tournament = Some(Arc::new(schedule.with_clock(false, stops)));
    settings.hand.rules.rake = None;
    settings
}

/// Returns a cash table with players in seats 1 and 2.
pub fn cash() -> House {
    House::create(PLATFORM, cash_settings()).then(&sit(1, STACK)).then(&sit(2, STACK))
}

/// Returns a tournament table with players in seats 1 and 2.
pub fn tournament() -> House {
    House::create(PLATFORM, tournament_settings(Stops::default())).then(&sit(1, STACK)).then(&sit(2, STACK))
}

pub fn paused_tournament() -> House {
    let stops = Stops { version: 1, pause_time: Some(HAND.began_at()), paused_ms: 0 };
    tournament().by(DEALER, &TableEvent::SettingsChanged(tournament_settings(stops)))
}

pub fn sit(number: u8, stack: i64) -> TableEvent {
    let (seat, player) = (seat(number), player(number));
    TableEvent::SeatTaken { seat, player, chips: chips(stack), name: None, sitting_out: false }
}

pub fn add(number: u8, amount: i64) -> TableEvent {
    TableEvent::ChipsAdded { seat: seat(number), player: player(number), chips: chips(amount) }
}

pub fn leave(number: u8, stack: i64, cause: LeaveCause) -> TableEvent {
    TableEvent::SeatLeft { seat: seat(number), player: player(number), chips: chips(stack), cause }
}

pub fn eliminated(hand: u64, stack: i64) -> LeaveCause {
    LeaveCause::Eliminated { hand, stack: chips(stack) }
}

pub fn sit_out(number: u8) -> TableEvent {
    TableEvent::SatOut { seat: seat(number), sitting_out: true }
}

pub fn sit_in(number: u8) -> TableEvent {
    TableEvent::SatOut { seat: seat(number), sitting_out: false }
}

pub fn pledge(number: u8) -> TableEvent {
    TableEvent::CutPledged { seat: seat(number), pledge: Pledge::new([1; 32]) }
}

pub fn collect(rake: i64) -> TableEvent {
    TableEvent::RakeCollected { chips: chips(rake) }
}

pub fn open_deck(hand: u64) -> TableEvent {
    TableEvent::DeckOpened { hand, auditor: "an auditor".into(), reason: "a complaint".into(), quiet: false }
}

/// Returns a copy of the clock of a tournament that is running again.
pub fn copy_clock(version: u32, paused_ms: i64) -> TableEvent {
    TableEvent::SettingsChanged(tournament_settings(Stops { version, pause_time: None, paused_ms }))
}

pub fn dealt_in(number: u8, stack: Chips) -> DealtIn {
    DealtIn { seat: seat(number), player: player(number), stack, card_key: None, name: None, cut_pledge: None }
}

/// Returns a deck that gives the first of two players the best hand, and the second a jack low.
pub fn deck() -> Deck {
    let dealt = "Ac Kd 2c Qd 3c Jd 4c Td 5c 9d 6c 8d 7c 7d".split(' ');
    let dealt: Vec<Card> = dealt.map(|card| card.parse().expect("a card")).collect();
    let order: Vec<Card> = dealt.iter().copied().chain(Card::all().filter(|card| !dealt.contains(card))).collect();
    Deck::new(order.try_into().expect("52 cards")).expect("a deck")
}

fn request_key(origin: &Origin) -> RequestKey {
    RequestKey { actor: origin.actor.clone(), id: origin.request_id.clone() }
}

impl House {
    pub fn create(actor: &str, settings: TableSettings) -> House {
        let table = Table::new(settings, HAND.began_at());
        let house = House { table, store: MemoryStore::default(), tip: Tip::default(), has_damaged_hand: false };
        house.store.data().clock = HAND.began_at().0;
        house.store_event(actor, &TableEvent::TableCreated)
    }

    pub fn now(&self) -> Micros {
        Micros(self.store.data().clock)
    }

    pub fn wait(self, micros: i64) -> House {
        self.store.data().clock += micros;
        self
    }

    /// Stores an event that `actor` requested.
    pub fn by(mut self, actor: &str, event: &TableEvent) -> House {
        self.table.apply(event, self.now()).expect("a consistent event");
        self.store_event(actor, event)
    }

    /// Stores an event that the platform requested.
    pub fn then(self, event: &TableEvent) -> House {
        self.by(PLATFORM, event)
    }

    /// Stores a change of the settings.
    pub fn set(self, change: fn(&mut TableSettings)) -> House {
        let mut settings = self.table.state().settings.clone();
        change(&mut settings);
        self.then(&TableEvent::SettingsChanged(settings))
    }

    /// Stores only the first record of the next hand.
    pub fn deal(self, actor: &str) -> House {
        let mut hand = self.next_hand();
        hand.records.truncate(1);
        hand.records[0].origin.actor = actor.into();
        self.store_hand(hand, |_| {})
    }

    pub fn play(self) -> House {
        self.play_tampered(|_| {})
    }

    /// Stores the next hand with changed records, but with its honest results.
    pub fn play_tampered(self, tamper: Tampering) -> House {
        let hand = self.next_hand();
        self.store_hand(hand, tamper)
    }

    /// Stores a hand that an audit cannot replay, because its bring-in is missing.
    pub fn play_damaged(self) -> House {
        House { has_damaged_hand: true, ..self.play_tampered(|it| drop(it.records.remove(BRING_IN))) }
    }

    /// Stores a hand in which seat 2 loses its whole stack of [`WAGER`] chips.
    pub fn play_all_in(self) -> House {
        self.then(&leave(2, STACK, LeaveCause::Asked)).then(&sit(2, WAGER)).play()
    }

    /// Returns the opening of a hand among all seats that have chips, whether or not the table may deal.
    pub fn next_opening(&self) -> Opening {
        let settings = &self.table.state().settings;
        let stacks = self.table.chips().seats.iter().filter(|(_, stack)| !stack.is_zero());
        Opening {
            number: self.table.next_number(),
            rules_revision: RULES_REVISION,
            settings: settings.hand,
            dealt_in: stacks.map(|(seat, stack)| dealt_in(seat.number(), *stack)).collect(),
            time_used: Vec::new(),
            bond: RecordedDeck { origin: DeckOrigin::Scripted, root: [0; 32] },
            currency: settings.currency.clone(),
            level: settings.tournament.as_ref().map(|schedule| schedule.level_at(self.now()).number),
            cut_time_ms: 0,
        }
    }

    /// Returns an honest hand without its proofs. Seat 2 brings in, seat 1 calls, and both check to the showdown, where
    /// seat 1 shows and seat 2 mucks.
    pub fn next_hand(&self) -> ForgedHand {
        let deck = deck();
        let mut hand = Hand::default();
        let mut records = Vec::new();
        let mut command = Command::Deal(Arc::new(self.next_opening()));
        while hand.outcome().is_none() {
            let events = decide(&hand, &deck, &command).expect("a legal command");
            events.iter().try_for_each(|event| hand.apply(event)).expect("what was decided");
            records.push(HandRecord { origin: self.origin(PLATFORM), ..forger::record(events) });

            let legal = hand.legal();
            let passive = [Action::Check, Action::BringIn, Action::Call, Action::Muck];
            let turn = legal.seat.zip(passive.into_iter().find(|action| legal.offer(*action).is_some()));
            command = turn.map_or(Command::Settle, |(seat, action)| Command::Act { seat, action, to: None });
        }

        let previous_hand = self.store.data().tables[&TABLE].last_hand;
        records[0].start = Some(HandStart { table: TABLE, table_tip: self.tip, previous_hand });
        ForgedHand { secret: DeckSecret::Script { deck, salts: SaltsKey::new([5; 32]) }, records }
    }

    /// Audits the table, and returns one line for each finding. Leaves out the finding that `play_damaged` causes, and
    /// the remark that ends every finding about a time limit.
    pub async fn audit(&self) -> String {
        let audited = self.store.reconcile(Some(TABLE)).await;
        let describe = |finding: &Finding| match finding {
            Finding::Replay { what, .. } => what.replace(". That can also happen if the clock is set back", ""),
            other => other.to_string(),
        };

        let mut lines: Vec<String> = audited.findings.iter().map(describe).collect();
        if self.has_damaged_hand {
            assert!(lines.remove(0).starts_with("Called cannot happen now"));
        }
        lines.join("\n")
    }

    fn origin(&self, actor: &str) -> Origin {
        let request_id = self.store.data().records.to_string();
        Origin { at: self.now(), actor: actor.into(), request_id, ..Origin::default() }
    }

    fn commit(&self, commit: &Commit) {
        self.store.data().commit(Epoch::default(), commit).expect("a commit");
    }

    fn chain_transfer(&self, origin: &Origin, transfer: Transfer) -> NewTransfer {
        let key = transfer.wallet();
        let (tip, balance) = self.store.data().wallets.get(&key).map_or_default(|row| (row.tip, row.balance));
        let wallet = WalletRecord { origin: origin.clone(), balance: chips(balance + transfer.gain()), transfer };
        let record = ChainedRecord::next(&Stream::Wallet(key), tip, wallet.encode());
        NewTransfer { previous: tip.hash, record, transfer: wallet.transfer, request: request_key(origin) }
    }

    /// Stores an event that has been applied to the table, and its transfer. A buy-in is deposited first.
    fn store_event(mut self, actor: &str, event: &TableEvent) -> House {
        let transfer = ledger::transfer_of(&Currency::default(), TABLE, self.tip.seq.next(), event);
        if let Some(buy_in) = transfer.clone().filter(|transfer| !transfer.kind.is_gain()) {
            let deposit = Transfer { kind: TransferKind::Deposit, ..buy_in };
            self.commit(&Commit::Transfer(Box::new(self.chain_transfer(&self.origin(PLATFORM), deposit))));
        }

        let origin = self.origin(actor);
        let state = self.table.state();
        let bytes = TableRecord { origin: origin.clone(), event: event.clone(), state: state.clone() }.encode();
        let latest = self.store.data().tables.get(&TABLE).and_then(|row| row.latest);
        let change = TableChange {
            table: TABLE,
            previous: self.tip.hash,
            latest,
            record: ChainedRecord::next(&Stream::Table(TABLE), self.tip, bytes),
            request: request_key(&origin),
            players: PerSeat::from_fn(|seat| state.seats[seat].as_ref().map(|seated| seated.player.clone())),
            small_bet: state.settings.hand.stakes.small_bet().units(),
            seat_count: state.settings.seat_count,
            // The store would refuse a deal at a table that it knows to be closed.
            closed: false,
            deal_after_ms: state.settings.deal_after_ms,
            leaving: state.has_leavers(),
            transfer: transfer.map(|transfer| self.chain_transfer(&origin, transfer)),
            currency: state.settings.currency.clone(),
            frees_seats: state.frees_seats(),
            guests: state.settings.guests.clone(),
        };

        self.tip = change.record.tip();
        self.commit(&Commit::Table(Box::new(change)));
        self
    }

    /// Only the first hand can be played out, because it has the ID for which `ForgedHand` writes proofs.
    fn store_hand(mut self, mut forged: ForgedHand, tamper: Tampering) -> House {
        let honest = forged.replay().expect("an honest hand");
        let mut hand = HAND;
        hand.0[15] = u8::try_from(honest.number()).expect("few hands");
        tamper(&mut forged);
        forged.write_proofs();

        let mut tip = Tip::default();
        for mut next in forged.records {
            next.origin.request_id = tip.seq.0.to_string();
            self.store.data().clock = next.origin.at.0;
            let record = ChainedRecord::next(&Stream::Hand(hand), tip, next.encode());
            tip = record.tip();
            self.commit(&match next.events[..] {
                [Event::HandOpened(_), ..] => Commit::Deal(Box::new(Deal {
                    table: TABLE,
                    table_hash: self.tip.hash,
                    number: honest.number(),
                    hand,
                    record,
                    deck: SealedDeck { key_id: Vec::new(), sealed: Vec::new() },
                    wake_after_ms: 0,
                    end: None,
                })),
                [.., Event::HandSettled { .. }] => {
                    Commit::End(Box::new(End { table: TABLE, hand, record, results: ledger::results(&honest) }))
                }
                _ => Commit::Act(Act { hand, record }),
            });
        }

        self.table.take_hand(honest).expect("a consistent hand");
        self
    }
}

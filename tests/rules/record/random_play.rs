//! Generates realistic records by playing a table from its creation to its closing, at random from a seed.

use std::sync::Arc;

use razz_dealer::internal::engine::{
    Card, CardKey, Chips, Clock, Command, Deck, DeckOrigin, Event, PlayerId, Preset, Rake, RecordedDeck, Seat,
    Settings, Stakes, Table, TableCommand, TableEvent, TableSettings,
};
use razz_dealer::internal::ledger::{HandId, TableId, Transfer, TransferKind};
use razz_dealer::internal::record::{
    ChainedRecord, HandRecord, HandStart, Hash, Micros, Origin, Proof, Seq, Stream, TableRecord, Tip, WalletRecord,
};

pub const TABLE: TableId = TableId([0x01, 0x8f, 0, 1, 2, 3, 0x70, 4, 0x80, 5, 6, 7, 8, 9, 10, 11]);

/// A `SplitMix64` generator. The same seed always gives the same numbers.
pub struct Dice(pub u64);

impl Dice {
    pub fn roll(&mut self) -> u64 {
        self.0 = self.0.wrapping_add(0x9e37_79b9_7f4a_7c15);
        let mixed = (self.0 ^ (self.0 >> 30)).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let mixed = (mixed ^ (mixed >> 27)).wrapping_mul(0x94d0_49bb_1331_11eb);
        mixed ^ (mixed >> 31)
    }

    pub fn below(&mut self, bound: usize) -> usize {
        usize::try_from(self.roll() % bound as u64).expect("below a usize")
    }

    pub fn deck(&mut self) -> Deck {
        let mut order: Vec<Card> = Card::all().collect();
        for last in (1..order.len()).rev() {
            order.swap(last, self.below(last + 1));
        }
        Deck::new(order.try_into().expect("52 cards")).expect("each card once")
    }
}

pub fn chips(units: i64) -> Chips {
    Chips::new(units).expect("chips")
}

pub fn seat(number: u8) -> Seat {
    Seat::new(number).expect("a seat")
}

pub fn player(text: &str) -> PlayerId {
    PlayerId::new(text).expect("a player id")
}

/// The timestamp of every table's creation and of all its changes.
const TIMESTAMP: Micros = Micros(-5);

pub fn random_table_settings(dice: &mut Dice) -> TableSettings {
    TableSettings {
        display_name: ["", "Table 1", "Stół \u{1f0cf}"][dice.below(3)].into(),
        min_buy_in: chips(1),
        max_buy_in: (dice.below(2) == 0).then_some(chips(10_000)),
        return_window_ms: [0, 60_000, u32::MAX][dice.below(3)],
        deal_after_ms: [None, Some(0), Some(3000)][dice.below(3)],
        ..random_hand_settings(dice).into()
    }
}

fn random_hand_settings(dice: &mut Dice) -> Settings {
    let mut rules = Preset::ALL[dice.below(5)].rules();
    let mut caps = [None; 7];
    caps[dice.below(7)] = Some(chips(3));
    caps[dice.below(7)] = Some(Chips::ZERO);
    let rake = Rake::new(chips(1), chips(20), caps, dice.below(2) == 0).expect("a rake");
    rules.rake = (dice.below(2) == 0).then_some(rake);

    let stakes = Stakes::new(chips(2), chips(3), chips(10)).expect("stakes");
    Settings {
        stakes,
        rules,
        settle_after_ms: if dice.below(2) == 0 { 0 } else { u32::MAX },
        open_decks: dice.below(2) == 0,
        clock: [Clock::default(), Clock { time_to_act_ms: 15_000, time_bank_ms: 500, reconnect_ms: 9 }][dice.below(2)],
        spectator_delay_ms: [0, 60_000][dice.below(2)],
    }
}

/// A table, together with all of its records and those of its hands.
pub struct TableHistory {
    table: Table,
    /// The records of the table.
    pub records: Vec<TableRecord>,
    /// The records of each hand.
    pub hands: Vec<(HandId, Vec<HandRecord>)>,
    tip: Tip,
    last_hand: Hash,
}

fn origin(request_id: &str) -> Origin {
    Origin { at: TIMESTAMP, actor: "tester".into(), request_id: request_id.into(), ..Origin::default() }
}

impl TableHistory {
    /// Creates a table and writes its first record.
    pub fn new(settings: TableSettings) -> TableHistory {
        let table = Table::new(settings, TIMESTAMP);
        let tip = Tip::default();
        let mut history =
            TableHistory { table, records: Vec::new(), hands: Vec::new(), tip, last_hand: Hash::default() };
        history.record_table_event(TableEvent::TableCreated);
        history
    }

    /// Seats eight players, plays two hands at random, has all players leave, and closes the table.
    pub fn generate(seed: u64) -> TableHistory {
        let dice = &mut Dice(seed);
        let mut history = TableHistory::new(random_table_settings(dice));
        history.apply_command(&TableCommand::ChangeSettings(random_table_settings(dice)));

        let stay_in = dice.below(3) == 0;
        for number in Seat::all() {
            let stack = if stay_in { 1000 } else { 1 + dice.below(120) };
            let player = player(&format!("p-{number}"));
            let chips = chips(i64::try_from(stack).expect("small"));
            history.apply_command(&TableCommand::TakeSeat { seat: Some(number), player: player.clone(), chips });
            let card_key = (dice.below(4) == 0).then(|| CardKey::new([number.number(); 32]));
            history.apply_command(&TableCommand::SetCardKey { player: player.clone(), card_key });
            history.apply_command(&TableCommand::SetConnected { player, connected: dice.below(2) == 0 });
        }

        for hand in 1..=2 {
            for number in Seat::all() {
                history.apply_command(&TableCommand::AddChips {
                    player: player(&format!("p-{number}")),
                    chips: Chips::ONE,
                });
            }
            history.apply_command(&TableCommand::SetSittingOut {
                player: player("p-5"),
                sitting_out: hand == 1 && !stay_in,
            });
            history.play_random_hand(dice, stay_in);
        }

        history.apply_command(&TableCommand::OpenDeck {
            hand: 1,
            auditor: "board".into(),
            reason: "a complaint".into(),
            quiet: false,
        });
        history.apply_command(&TableCommand::OpenDeck {
            hand: 1,
            auditor: "board".into(),
            reason: "a suspect".into(),
            quiet: true,
        });

        if !history.table.chips().rake.is_zero() {
            history.apply_command(&TableCommand::CollectRake);
        }
        for number in Seat::all() {
            history
                .apply_command(&TableCommand::LeaveSeat { player: player(&format!("p-{number}")), after_hand: false });
        }
        history.apply_command(&TableCommand::Close);
        history
    }

    /// Applies a command to the table, and records its event.
    pub fn apply_command(&mut self, command: &TableCommand) {
        let event = self.table.decide(command, TIMESTAMP).expect("accepted").expect("an event");
        self.table.apply(&event, TIMESTAMP).expect("an event that the engine made");
        self.record_table_event(event);
    }

    fn record_table_event(&mut self, event: TableEvent) {
        let origin = Origin { request_hash: [0xa5; 32], ..origin("") };
        let record = TableRecord { origin, event, state: self.table.state().clone() };
        self.tip = ChainedRecord::next(&Stream::Table(TABLE), self.tip, record.encode()).tip();
        self.records.push(record);
    }

    /// Deals the next hand, and stops before the first action.
    pub fn deal(&mut self, deck: &Deck, origin: DeckOrigin) {
        let number = self.table.next_number();
        let events = self.table.deal(number, deck, RecordedDeck { origin, root: [0x5a; 32] }).expect("enough stacks");
        let mut id = [0x70; 16];
        id[15] = u8::try_from(number).expect("few hands");
        self.hands.push((HandId(id), Vec::new()));
        let start = HandStart { table: TABLE, table_tip: self.tip, previous_hand: self.last_hand };
        self.record_hand("deal", Some(start), events);
    }

    fn record_hand(&mut self, request_id: &str, start: Option<HandStart>, events: Vec<Event>) {
        let was_played_out = self.table.hand().is_played_out() && start.is_none();
        for event in &events {
            self.table.apply_to_hand(event).expect("an event that the engine made");
        }

        let mut record = HandRecord { origin: origin(request_id), start, events, proof: Proof::default() };
        record.proof.salts = record.revealed().iter().map(|(position, _)| [*position; 16]).collect();
        if self.table.hand().is_played_out() && !was_played_out {
            record.proof.nodes = vec![[7; 32], [8; 32]];
        }
        self.hands.last_mut().expect("a hand").1.push(record);
    }

    /// Occasionally restarts the player's clock, and charges their time bank while it has time left.
    fn add_clock_events(&mut self, dice: &mut Dice, seat: Seat, events: &mut Vec<Event>) {
        let clock = self.table.hand().opening().settings.clock;
        if clock.is_on() && dice.below(9) == 0 {
            let restart = self.table.end(self.table.next_number() - 1, &Command::RestartClock).expect("a turn");
            self.record_hand("clock", None, restart);
        }
        if clock.is_on() && self.table.hand().time_used(seat).bank_ms < clock.time_bank_ms {
            events.insert(0, Event::TimeBankUsed { seat, millis: 1 });
        }
    }

    fn play_random_hand(&mut self, dice: &mut Dice, stay_in: bool) {
        let deck = dice.deck();
        self.deal(&deck, if dice.below(2) == 0 { DeckOrigin::Scripted } else { DeckOrigin::OsEntropy });
        let number = self.table.next_number() - 1;
        if let Some(player) = self.table.hand().player_id(seat(2)).filter(|_| !stay_in).cloned() {
            self.apply_command(&TableCommand::LeaveSeat { player, after_hand: true });
        }

        while let Some(seat) = self.table.hand().waits_for() {
            let offers: Vec<_> = self.table.hand().legal().offers().collect();
            // If no player folds, the deck runs out and a common card is dealt (R27).
            let offer = offers[if stay_in { 1 } else { dice.below(offers.len()) }];
            let act = Command::Act { seat, action: offer.action, to: Some(offer.to) };
            let command = if !stay_in && dice.below(6) == 0 { Command::TimeOut } else { act };
            let mut events = self.table.play(&deck, number, &command).expect("legal");
            self.add_clock_events(dice, seat, &mut events);
            self.record_hand("r-1", None, events);
            if self.table.must_sit_out(seat) {
                self.apply_command(&TableCommand::SitOutAbsent { seat });
            }
        }

        if self.table.hand().is_open() {
            let void = Command::Void { reason: Arc::from("the cards were exposed: \u{1f0cf}") };
            let command = if dice.below(2) == 0 { Command::Settle } else { void };
            let events = self.table.end(number, &command).expect("played out");
            self.record_hand("end", None, events);
        }

        let (id, records) = self.hands.last().expect("a hand");
        self.last_hand =
            seal_stream(&Stream::Hand(*id), records.iter().map(HandRecord::encode)).last().expect("one").hash;
    }
}

/// Chains encoded records into a stream.
pub fn seal_stream(stream: &Stream, records: impl IntoIterator<Item = Vec<u8>>) -> Vec<ChainedRecord> {
    let next = |tip: &mut Tip, bytes| {
        let sealed = ChainedRecord::next(stream, *tip, bytes);
        *tip = sealed.tip();
        Some(sealed)
    };
    records.into_iter().scan(Tip::default(), next).collect()
}

/// Returns the records of a wallet with one transfer of every kind.
pub fn wallet_history() -> Vec<WalletRecord> {
    let table = TABLE;
    let seat = seat(8);
    let kinds = [
        (TransferKind::Deposit, Chips::MAX),
        (TransferKind::BuyIn { table, seq: Seq(3), seat }, chips(200)),
        (TransferKind::CashOut { table, seq: Seq(4), seat }, Chips::ONE),
        (TransferKind::Rake { table, seq: Seq(9) }, chips(10)),
        (TransferKind::Withdrawal, chips(77)),
    ];

    let mut balance = Chips::ZERO;
    let record = |(kind, chips)| {
        let transfer = Transfer::for_wallet(&support::wallet_key("lucja-7"), chips, kind);
        balance = transfer.balance_after(balance).expect("enough chips");
        let origin = Origin { trace: "00-0af7-b7ad-01".into(), ..origin("w") };
        WalletRecord { origin, transfer, balance }
    };
    kinds.into_iter().map(record).collect()
}

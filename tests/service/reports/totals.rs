//! Compares what is counted back from the stored totals with a plain sum of invented entries. The clock of these rooms
//! goes back and forth, and their sums exceed 64 bits, which would take the simulation too long.

use std::collections::BTreeMap;
use std::ops::Range;

use jiff::tz::TimeZone;
use razz_dealer::internal::engine::{Chips, Currency, Micros, PlayerId, Seat};
use razz_dealer::internal::evidence::Head;
use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::ledger::{HandId, Seq, TableId, Transfer, TransferKind, WalletKey};
use razz_dealer::internal::reports::facts::Facts;
use razz_dealer::internal::reports::{Balances, Period, PeriodBooks, ReadTime, Snapshot, count};
use razz_dealer::internal::store::reports::{Batch, ReportStore, SeatChange, SeatRow, Stamp};
use support::room::Plan;
use support::test_dealer::TestDb;

use super::updates::report_store;

support::on_both_stores!(
    books_and_balances_equal_a_plain_sum,
    sessions_equal_those_of_all_seat_changes,
    recent_reports_read_no_old_rows,
    statement_reads_no_hands_of_other_tables,
);

const MINUTE: i64 = 60_000_000;
const DAY: i64 = 1440 * MINUTE;
/// The rooms begin on 24 October 2025, two days before summer time ends in Berlin.
const START: i64 = 1_761_264_000_000_000;
const NOW: Micros = Micros(START + 30 * DAY);
const ZONES: [Option<&str>; 4] = [None, Some("Europe/Berlin"), Some("Asia/Kathmandu"), Some("America/New_York")];

/// What a hand or a transfer did to one player's chips.
struct Entry {
    at: i64,
    currency: Currency,
    player: String,
    payment: i128,
    /// The chips that went from the wallet to a seat.
    bought: i128,
    result: i128,
}

struct Room {
    dice: Dice,
    now: i64,
    entries: Vec<Entry>,
    batch: Batch,
    size: u64,
}

impl Room {
    fn new(seed: u64) -> Room {
        Room { dice: Dice::new(seed, 0), now: START, entries: Vec::new(), batch: Batch::default(), size: 0 }
    }

    /// Advances the clock by up to an hour, or sometimes sets it back by up to a day.
    fn next_stamp(&mut self, table: u8) -> Stamp {
        let range = if self.dice.below(100) == 0 { -DAY } else { 60 * MINUTE };
        self.now += range.signum() * self.dice.below(range.unsigned_abs()).cast_signed();
        self.size += 1;
        Stamp { index: self.size - 1, at: Micros(self.now), table: TableId([table; 16]), table_seq: Seq(self.size) }
    }

    /// Adds `times` equal transfers at one time.
    fn add_transfers(&mut self, currency: &Currency, player: &str, kind: TransferKind, chips: Chips, times: u16) {
        let at = self.next_stamp(0).at;
        let transfer = Transfer::for_wallet(&WalletKey::new(&player_id(player), currency), chips, kind);
        (0..times).for_each(|_| count::add_transfer(&mut self.batch, at, &transfer));

        let gain = i128::from(transfer.gain()) * i128::from(times);
        let (payment, bought) = if kind.table().is_some() { (0, -gain) } else { (gain, 0) };
        self.entries.push(Entry {
            at: at.0,
            currency: currency.clone(),
            player: player.into(),
            payment,
            bought,
            result: 0,
        });
    }

    fn add_hand(&mut self, currency: &Currency, stamp: Stamp, facts: &Facts) {
        count::add_settled_hand(&mut self.batch, currency, stamp, HandId::first_at(stamp.at), stamp.index, facts);
        for player in facts.players() {
            let result = facts.gain_and_rake_of(player).expect("a result").0.into();
            let (at, currency) = (stamp.at.0, currency.clone());
            self.entries.push(Entry { at, currency, player: player.into(), payment: 0, bought: 0, result });
        }
    }

    fn add_seat_change(&mut self, table: u8, change: SeatChange) -> Stamp {
        let row = SeatRow { stamp: self.next_stamp(table), change, chips: 1 };
        count::add_seat_change(&mut self.batch, &Currency::default(), &player_id("ann"), row);
        row.stamp
    }

    async fn store_batch(&mut self, store: &dyn ReportStore) {
        let cursor = store.report_cursor().await.expect("a cursor");
        let batch = std::mem::take(&mut self.batch);
        assert_eq!(store.add_batch(&cursor, Head { size: self.size, ..cursor.head }, &batch).await, Ok(true));
    }

    /// Picks a time at or near one of `times`: sometimes a bound of a quarter-hour or of a day.
    fn pick_time(&mut self, times: &[i64]) -> i64 {
        let time = self.dice.pick(times).expect("a time") + self.dice.below(2).cast_signed();
        time - time % self.dice.pick(&[1, 1, 1, 15 * MINUTE, DAY]).expect("a unit")
    }

    fn pick_period(&mut self, times: &[i64]) -> Range<i64> {
        let one = self.pick_time(times);
        let other = if self.dice.below(4) == 0 { one + MINUTE } else { self.pick_time(times) };
        one.min(other)..one.max(other)
    }
}

fn player_id(name: &str) -> PlayerId {
    PlayerId::new(name).expect("an ID")
}

fn to_period(times: &Range<i64>) -> Period {
    Period::new(Some(Micros(times.start)), Some(Micros(times.end)))
}

fn sum_before<'a>(entries: impl IntoIterator<Item = &'a Entry>, time: i64) -> Balances {
    let mut chips = Balances::default();
    for entry in entries.into_iter().filter(|entry| entry.at < time) {
        chips.in_wallets += entry.payment - entry.bought;
        chips.at_seats += entry.bought + entry.result;
    }
    chips
}

/// Checks each row of the books, or of a player's statement. `entries` has only what they count.
async fn check_books(
    store: &dyn ReportStore,
    entries: &[&Entry],
    player: Option<&str>,
    times: &Range<i64>,
    zone: Option<&str>,
) {
    let mut books = PeriodBooks::new(to_period(times), zone.map(|name| TimeZone::get(name).expect("a zone")), NOW);
    let mut snapshot = Snapshot::load(store, 0).await.expect("a snapshot");
    snapshot.fill_in_books(&mut books, &entries[0].currency, player.map(player_id).as_ref()).await.expect("books");

    let mut start = times.start;
    for row in books.rows() {
        let end = row.period.bounds()[1].expect("an end").0;
        let sum = |times: Range<i64>, figure: fn(&Entry) -> i128| -> i128 {
            entries.iter().filter(|entry| times.contains(&entry.at)).map(|entry| figure(entry)).sum()
        };
        let chips_at = |time| {
            let rake = if player.is_none() { -sum(0..time, |it| it.result) } else { 0 };
            Balances { uncollected_rake: rake, ..sum_before(entries.iter().copied(), time) }
        };

        let found = (row.movements.deposits, -row.movements.withdrawals, row.movements.result - row.movements.rake);
        let figures: [fn(&Entry) -> i128; 3] = [|it| it.payment.max(0), |it| it.payment.min(0), |it| it.result];
        assert_eq!(found, figures.map(|figure| sum(start..end, figure)).into(), "{player:?} {start}..{end} {zone:?}");
        assert_eq!([row.opening, row.closing()], [start, end].map(chips_at), "{player:?} {start}..{end} {zone:?}");
        start = end;
    }
    assert_eq!(start, times.end);
}

async fn books_and_balances_equal_a_plain_sum(db: &TestDb) {
    let opened = db.store().await;
    let store = report_store(&*opened);
    let currencies = [Currency::default(), Currency::new("play").expect("a currency")];
    let plan = Plan { seed: 3, players: 8, hands: 150, pairs: Vec::new(), shared_hands: 0, cheating: 0.0 };
    let (table, seq, seat) = (TableId([0; 16]), Seq(1), Seat::LAST);
    let at_seats = [TransferKind::BuyIn { table, seq, seat }, TransferKind::CashOut { table, seq, seat }];
    let kinds = [[TransferKind::Deposit, TransferKind::Withdrawal], at_seats].concat();

    let mut room = Room::new(1);
    let mut seated = Vec::new();
    for (number, (hand, events)) in plan.simulate_hands().enumerate() {
        let (currency, facts) = (&currencies[number % 2], Facts::from_hand(&hand, &events));
        // The players sit down late, so that only some of their hands are in a session.
        for player in facts.players().filter(|_| number >= 50) {
            if !seated.contains(&(currency, player_id(player))) {
                let row = SeatRow { stamp: room.next_stamp(0), change: SeatChange::Taken, chips: 1 };
                count::add_seat_change(&mut room.batch, currency, &player_id(player), row);
                seated.push((currency, player_id(player)));
            }
        }
        let stamp = room.next_stamp(0);
        room.add_hand(currency, stamp, &facts);
        let player = facts.players().next().expect("a player");
        let kind = room.dice.pick(&kinds).expect("a kind");
        // Ten thousand of the largest transfers exceed 64 bits.
        let (chips, times) = if number % 7 == 0 { (Chips::MAX, 10_000) } else { (Chips::new(7).expect("chips"), 1) };
        room.add_transfers(currency, player, kind, chips, times);
        if number % 10 == 9 {
            room.store_batch(store).await;
        }
    }

    let times: Vec<i64> = room.entries.iter().map(|entry| entry.at).collect();
    for (round, zone) in ZONES.into_iter().cycle().take(80).enumerate() {
        let (period, currency) = (room.pick_period(&times), &currencies[round / 4 % 2]);
        let entries: Vec<&Entry> = room.entries.iter().filter(|entry| entry.currency == *currency).collect();
        let mut by_player = BTreeMap::<&str, Vec<&Entry>>::new();
        for entry in &entries {
            by_player.entry(&entry.player).or_default().push(entry);
        }

        check_books(store, &entries, None, &period, zone).await;
        let (player, own) = by_player.iter().cycle().nth(round / 3).expect("a player");
        check_books(store, own, Some(player), &period, zone).await;

        let snapshot = Snapshot::load(store, 0).await.expect("a snapshot");
        let found = snapshot.into_balances(currency, Micros(period.end), ReadTime { now: NOW, replayed: None }).await;
        let expected = by_player.into_iter().filter_map(|(player, own)| {
            let has_transfer = own.iter().any(|it| it.at < period.end && (it.payment, it.bought) != (0, 0));
            let chips = sum_before(own, period.end);
            (has_transfer || chips.at_seats != 0).then(|| (player.to_owned(), chips))
        });
        assert_eq!(found.expect("balances").players, expected.collect(), "at {}", period.end);
    }
}

async fn sessions_equal_those_of_all_seat_changes(db: &TestDb) {
    let opened = db.store().await;
    let store = report_store(&*opened);
    let mut room = Room::new(2);
    let mut sessions = Vec::<(Stamp, Option<Stamp>)>::new();
    let mut earlier = None;

    for round in 0..600 {
        // The session at table 0 lasts for a large part of the room's life.
        let table = if round % 250 == 100 { 0 } else { 1 + u8::from(room.dice.below(2) == 0) };
        match sessions.iter_mut().find(|(began, ended)| began.table == TableId([table; 16]) && ended.is_none()) {
            Some(_) if room.dice.below(4) == 0 => _ = room.add_seat_change(table, SeatChange::ChipsAdded),
            Some((_, ended)) => *ended = Some(room.add_seat_change(table, SeatChange::Left)),
            None => sessions.push((room.add_seat_change(table, SeatChange::Taken), None)),
        }
        if round % 100 == 99 {
            room.store_batch(store).await;
        }
        // A later page of a list still covers only the entries of its first page.
        if round == 299 {
            earlier = Some((Snapshot::load(store, 0).await.expect("a snapshot"), room.size));
        }
    }

    let snapshots = [earlier.expect("a snapshot"), (Snapshot::load(store, 0).await.expect("a snapshot"), room.size)];
    let times: Vec<i64> = sessions.iter().map(|(began, _)| began.at.0).collect();
    for ((snapshot, size), limit) in snapshots.iter().cycle().zip([usize::MAX, 1, 40].repeat(60)) {
        let period = room.pick_period(&times);
        let known = sessions.iter().rev().filter(|(began, _)| began.index < *size);
        let known = known.map(|(began, ended)| (began.at, ended.filter(|it| it.index < *size).map(|it| it.at)));
        let expected =
            known.filter(|(began, ended)| began.0 < period.end && ended.is_none_or(|at| at.0 >= period.start));

        let found = snapshot.sessions(&Currency::default(), &player_id("ann"), &to_period(&period), limit).await;
        let found: Vec<_> = found.expect("sessions").iter().map(|it| (it.began_at, it.ended_at)).collect();
        assert_eq!(found, expected.take(limit).collect::<Vec<_>>(), "{period:?}, {limit} of {size}");
    }
}

async fn recent_reports_read_no_old_rows(db: &TestDb) {
    let opened = db.store().await;
    let store = report_store(&*opened);
    let (currency, ann) = (Currency::default(), player_id("ann"));
    let mut room = Room::new(3);
    for _ in 0..300 {
        room.add_transfers(&currency, "ann", TransferKind::Deposit, Chips::MAX, 1);
        room.add_seat_change(1, SeatChange::Taken);
        room.add_seat_change(1, SeatChange::Left);
    }
    room.store_batch(store).await;

    // Reading any of these rows is an error.
    let old = room.now - 5 * DAY;
    let damage = format!(
        "UPDATE report_totals SET figure = figure + 100 WHERE span < 3 AND start < {old}; \
         UPDATE report_seats SET kind = 100 WHERE at < {old}"
    );
    db.tamper(&damage).await;

    let yesterday = room.now - DAY..room.now;
    let entries: Vec<&Entry> = room.entries.iter().collect();
    check_books(store, &entries, None, &yesterday, ZONES[1]).await;
    check_books(store, &entries, Some("ann"), &yesterday, None).await;

    let snapshot = Snapshot::load(store, 0).await.expect("a snapshot");
    assert_ne!(snapshot.sessions(&currency, &ann, &to_period(&yesterday), usize::MAX).await.expect("sessions"), []);
    assert!(snapshot.sessions(&currency, &ann, &Period::new(None, None), usize::MAX).await.is_err());
    let read_at = ReadTime { now: NOW, replayed: None };
    let balances = snapshot.into_balances(&currency, Micros(yesterday.start), read_at).await.expect("balances");
    assert_eq!(balances.total, sum_before(entries, yesterday.start));
}

async fn statement_reads_no_hands_of_other_tables(db: &TestDb) {
    let opened = db.store().await;
    let store = report_store(&*opened);
    let plan = Plan { seed: 4, players: 24, hands: 60, pairs: Vec::new(), shared_hands: 0, cheating: 0.0 };
    let hands: Vec<Facts> = plan.simulate_hands().map(|(hand, events)| Facts::from_hand(&hand, &events)).collect();
    let (currency, player) = (Currency::default(), hands[0].players().next().expect("a player"));

    // One hand ends each half minute. Those without the player are at another table, and reading them is an error.
    let mut room = Room::new(4);
    let row = SeatRow { stamp: Stamp { at: Micros(START), ..room.next_stamp(1) }, change: SeatChange::Taken, chips: 1 };
    count::add_seat_change(&mut room.batch, &currency, &player_id(player), row);
    let mut others = Vec::new();
    for (facts, number) in hands.iter().zip(1..) {
        let is_own = facts.players().any(|id| id == player);
        let stamp = Stamp { at: Micros(START + number * MINUTE / 2), ..room.next_stamp(is_own.into()) };
        room.add_hand(&currency, stamp, facts);
        others.extend((!is_own).then(|| stamp.index.to_string()));
    }
    room.store_batch(store).await;
    db.tamper(&format!("UPDATE report_hands SET facts = table_id WHERE n IN ({})", others.join(", "))).await;

    let own: Vec<&Entry> = room.entries.iter().filter(|entry| entry.player == player).collect();
    let times = START + 3 * MINUTE..START + 22 * MINUTE;
    check_books(store, &own, Some(player), &times, None).await;

    let mut of_room = PeriodBooks::new(to_period(&times), None, NOW);
    let mut snapshot = Snapshot::load(store, 0).await.expect("a snapshot");
    assert!(snapshot.fill_in_books(&mut of_room, &currency, None).await.is_err());
}

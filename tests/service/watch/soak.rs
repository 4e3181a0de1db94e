//! Soak test with many watchers of many tables on two dealers. One dealer is killed periodically, and watchers switch
//! dealers at random. Each watcher must receive every event once and in order, with only the cards that they may see.
//!
//! For a long run: `RAZZ_SOAK_TABLES=50 RAZZ_SOAK_WATCHERS=200 RAZZ_SOAK_SECONDS=120 tests/run --test service soak`.

use std::collections::BTreeMap;
use std::net::SocketAddr;
use std::time::Duration;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::lab::bots::{Plan, TableBots};
use razz_dealer::internal::lab::players::Dice;
use razz_dealer::internal::ledger::{Seq, TableId};
use razz_dealer::internal::record::TableRecord;
use razz_dealer::internal::store::Store;
use razz_dealer::pb::{self, GameEvent, GameEventType};
use support::command::{ServeProcess, command, free_address};
use support::fleet::Fleet;
use support::wait::{WithTimeout, eventually};
use tokio::sync::watch;
use tokio::task::JoinSet;

const VIEWERS: [&str; 3] = ["", "bot-ada", "bot-bela"];

/// How long a watcher waits after the end of play to confirm that no extra event arrives.
const QUIET_PERIOD: Duration = Duration::from_secs(3);

fn env_or_default(name: &str, default: usize) -> usize {
    std::env::var(name).map_or(default, |value| value.parse().expect("a number"))
}

fn start_dealer(fleet: &Fleet, addr: SocketAddr) -> ServeProcess {
    let addr = addr.to_string();
    let url = fleet.database.dealer_url();
    let key = fleet.key_file();
    ServeProcess::spawn(command(&["serve", "--listen", &addr, "--database", &url, "--key-file", &key, "--log-json"]))
}

async fn create_table(client: &mut Client, number: usize) -> String {
    let table_id = format!("0198c0de-0000-7000-8000-{number:012x}");
    let stakes = Some(pb::Stakes { small_bet: 20, ..pb::Stakes::default() });
    let rules = Some(pb::HouseRules { preset: pb::RulesPreset::FullTilt.into(), ..pb::HouseRules::default() });
    let rake = Some(pb::Rake { none: true, ..pb::Rake::default() });
    let settings = Some(pb::TableSettings { stakes, rules, rake, ..pb::TableSettings::default() });
    let create = pb::CreateTableRequest { table_id: table_id.clone(), settings, request_id: "create".to_owned() };
    client.tables.create_table(create).await.expect("a table");
    table_id
}

async fn initial_resume_token(client: &mut Client, table_id: &str) -> String {
    let request = pb::WatchTableRequest { table_id: table_id.to_owned(), ..pb::WatchTableRequest::default() };
    let mut stream = client.watch.watch_table(request).await.expect("a stream").into_inner();
    stream.message().with_timeout("a message").await.expect("no error").expect("a first message").resume_token
}

/// Repeatedly connects and disconnects a player, so that table events race with hand events.
async fn toggle_connection(mut client: Client, table_id: String, stopped: watch::Receiver<bool>) {
    for number in (0..u32::MAX).take_while(|_| !*stopped.borrow()) {
        let request = pb::SetConnectedRequest {
            table_id: table_id.clone(),
            player_id: "bot-chen".to_owned(),
            connected: Some(number % 2 == 0),
            request_id: format!("flap-{number}"),
        };
        // Ignore errors, since the call fails while the bot has no seat. The test counts the calls that were recorded.
        let _ = client.tables.set_connected(request).await;
        tokio::time::sleep(Duration::from_millis(500)).await;
    }
}

/// Waits for each table's last record. Bots that stop during a hand keep their seats until the dealer has finished it.
async fn wait_until_empty(client: &mut Client, table_ids: &[String]) {
    for table_id in table_ids {
        let request = pb::GetTableRequest { table_id: table_id.clone(), ..pb::GetTableRequest::default() };
        eventually("the bots to leave", async || {
            let response = client.tables.get_table(request.clone()).await.expect("a response").into_inner();
            response.table.expect("a table").players.is_empty()
        })
        .await;
    }
}

/// The positions of a player's down cards among their seven cards.
const DOWN_CARD_POSITIONS: [usize; 3] = [0, 1, 6];

/// Checks the cards in each message as it arrives (R32). A check after the hand could not detect a card that was shown
/// too early.
#[derive(Default)]
struct CardCheck {
    viewer: &'static str,
    /// The number of the hand that the events have reached.
    hand_number: i32,
    /// The number of cards dealt to each seat in the current hand.
    dealt: BTreeMap<i32, usize>,
}

impl CardCheck {
    fn check_message(&mut self, message: &pb::WatchTableResponse) {
        let Some(hand) = &message.table.as_ref().expect("a table").hand else {
            assert!(!message.events.iter().any(is_in_hand), "events without a hand: {message:?}");
            return;
        };
        let viewer = self.viewer;
        assert_eq!(support::low_cards::find_mismatch(hand), None, "for {viewer:?}");

        // The table state can be ahead of the events, even by whole hands, and cards that it shows are not secret. For
        // the events of a finished hand, `assert_same_events` checks which cards may be seen.
        let check = |hand_number: i32, owner: &str, first: usize, cards: &[String]| {
            let is_over = hand_number < hand.hand_number || hand.status() != pb::HandStatus::Playing;
            let is_shown = hand
                .players
                .iter()
                .any(|entry| entry.player_id == owner && entry.status() == pb::HandPlayerStatus::Shown);
            for (position, card) in (first..).zip(cards) {
                if owner == viewer || !DOWN_CARD_POSITIONS.contains(&position) {
                    assert_ne!(card, "??", "{viewer:?} must see card {position} of {owner}: {message:?}");
                } else if !is_over && !is_shown {
                    assert_eq!(card, "??", "{viewer:?} must not see card {position} of {owner}: {message:?}");
                }
            }
        };

        for player in &hand.players {
            check(hand.hand_number, &player.player_id, 0, &player.cards);
        }
        for event in &message.events {
            if event.r#type() == GameEventType::HandStarted {
                self.hand_number += 1;
                self.dealt.clear();
            } else if event.r#type() == GameEventType::CardsDealt {
                let dealt = self.dealt.entry(event.seat).or_default();
                check(self.hand_number, &event.player_id, *dealt, &event.cards);
                *dealt += event.cards.len();
            }
        }
    }
}

/// Watches a table, reconnecting as often as needed, and returns all received events. After the end of play, `total`
/// holds the number of events to wait for.
async fn collect_events(
    addrs: [SocketAddr; 2],
    table_id: String,
    as_player: &'static str,
    mut resume_token: String,
    seed: u64,
    total: watch::Receiver<usize>,
) -> Vec<GameEvent> {
    // A connection carries a limited number of streams, so each watcher uses separate connections.
    let clients = addrs.map(Client::lazy);
    let mut dice = Dice::new(seed, 0);
    let mut received = Vec::new();
    let mut check = CardCheck { viewer: as_player, ..CardCheck::default() };

    loop {
        let mut client = clients[usize::try_from(dice.below(2)).expect("0 or 1")].clone();
        let table_id = table_id.clone();
        let token = resume_token.clone();
        let request = pb::WatchTableRequest { table_id, as_player: as_player.to_owned(), resume_token: token };
        let Ok(stream) = client.watch.watch_table(request).await else {
            tokio::time::sleep(Duration::from_millis(50)).await;
            continue;
        };

        let mut stream = stream.into_inner();
        for _ in 0..=dice.below(40) {
            match tokio::time::timeout(QUIET_PERIOD, stream.message()).await {
                Ok(Ok(Some(message))) => {
                    check.check_message(&message);
                    received.extend(message.events);
                    resume_token = message.resume_token;
                }
                // The dealer was killed.
                Ok(_) => break,
                Err(_) if received.len() >= *total.borrow() => return received,
                Err(_) => {}
            }
        }
    }
}

fn is_in_hand(event: &GameEvent) -> bool {
    event.r#type < GameEventType::SeatTaken.into() && event.r#type() != GameEventType::DeckOpened
}

/// Reads the events of all the table's hands from their stored histories.
async fn recorded_events(client: &mut Client, table_id: &str, as_player: &str) -> Vec<GameEvent> {
    let filter = Some(pb::HandFilter { table_id: table_id.to_owned(), ..pb::HandFilter::default() });
    let mut hands = Vec::new();
    let mut page_token = String::new();
    loop {
        let list = pb::ListHandsRequest { filter: filter.clone(), page_size: 100, page_token };
        let page = client.histories.list_hands(list).await.expect("a list").into_inner();
        hands.extend(page.hands.into_iter().map(|hand| hand.hand_id));
        page_token = page.next_page_token;
        if page_token.is_empty() {
            break;
        }
    }

    let mut events = Vec::new();
    for hand_id in hands.into_iter().rev() {
        let get = pb::GetHandHistoryRequest { hand_id, as_player: as_player.to_owned() };
        let history = client.histories.get_hand_history(get).await.expect("a history").into_inner();
        // Without authentication the caller is an auditor and sees each `actor`. Watchers never do, so clear the field.
        events.extend(history.events.into_iter().filter(is_in_hand).map(|event| GameEvent { actor: None, ..event }));
    }
    events
}

/// Asserts that the received events match the recorded events. A card may be hidden when it is dealt and shown in the
/// history. [`CardCheck`] has already checked which cards were hidden.
fn assert_same_events(label: &str, received: &[GameEvent], recorded: &[GameEvent]) {
    for (received, recorded) in received.iter().zip(recorded) {
        let bare = |event: &GameEvent| GameEvent { text: String::new(), cards: Vec::new(), ..event.clone() };
        assert_eq!(bare(received), bare(recorded), "{label}");
        assert_eq!(received.cards.len(), recorded.cards.len(), "{label}: {received:?} and {recorded:?}");
        let is_dealt = received.r#type() == GameEventType::CardsDealt;
        let fits = |(received, recorded): (&String, &String)| received == recorded || (is_dealt && received == "??");
        assert!(received.cards.iter().zip(&recorded.cards).all(fits), "{label}: {received:?} and {recorded:?}");
    }
    assert_eq!(received.len(), recorded.len(), "{label}");
}

/// Returns the timestamp of each table record after the first, in microseconds.
async fn table_change_times(store: &dyn Store, table_id: &str) -> Vec<i64> {
    let table = TableId(uuid::Uuid::parse_str(table_id).expect("an id").into_bytes());
    // Skip the first record, which created the table.
    let records = store.table_records(table, Seq(1), 1_000_000).await.expect("records");
    records.iter().map(|entry| TableRecord::decode(&entry.record.bytes).expect("a record").origin.at.0).collect()
}

fn event_time_micros(event: &GameEvent) -> i64 {
    let time = event.time.expect("a time");
    time.seconds * 1_000_000 + i64::from(time.nanos / 1_000)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn watchers_receive_each_event_once_despite_dealer_crashes() {
    // These minimums ensure that the run has tested something.
    const MIN_EVENTS_PER_WATCHER: usize = 50;
    const MIN_FLAPS_PER_WATCHER: usize = 2;
    let tables = env_or_default("RAZZ_SOAK_TABLES", 4);
    let watchers = env_or_default("RAZZ_SOAK_WATCHERS", 16);
    let seconds = env_or_default("RAZZ_SOAK_SECONDS", 8);
    let fleet = Fleet::create().await;
    let addrs = [free_address(), free_address()];
    let mut crashing = start_dealer(&fleet, addrs[0]);
    let _stable = start_dealer(&fleet, addrs[1]);
    let mut client = Client::lazy(addrs[1]);
    let mut ids = Vec::new();
    for number in 1..=tables {
        ids.push(create_table(&mut client, number).await);
    }

    // Start the watchers, spread over the tables and the kinds of viewer.
    let mut listening = Vec::new();
    for index in 0..watchers {
        let (table, viewer) = (ids[index % tables].clone(), VIEWERS[index / tables % VIEWERS.len()]);
        let token = initial_resume_token(&mut client, &table).await;
        let total = watch::Sender::new(usize::MAX);
        let received =
            tokio::spawn(collect_events(addrs, table.clone(), viewer, token, index as u64, total.subscribe()));
        listening.push((table, viewer, total, received));
    }

    // Start the bots, and a player at each table whose connection comes and goes.
    let (stop, stopped) = watch::channel(false);
    let (mut playing, mut flapping) = (Vec::new(), JoinSet::new());
    for (index, table_id) in ids.iter().enumerate() {
        let plan = Plan { table_id: table_id.clone(), players: 3, buy_in: None, pace: Duration::from_millis(20) };
        let bots = TableBots::new(Client::lazy(addrs[index % 2]), plan, index as u64);
        flapping.spawn(toggle_connection(client.clone(), table_id.clone(), stopped.clone()));
        let mut stopped = stopped.clone();
        let stop = async move { drop(stopped.wait_for(|stop| *stop).await) };
        playing.push(tokio::spawn(bots.play(stop, |_| {})));
    }

    // Kill and restart one dealer every four seconds.
    for _ in 0..seconds / 4 {
        tokio::time::sleep(Duration::from_secs(4)).await;
        crashing.kill();
        crashing = start_dealer(&fleet, addrs[0]);
    }

    stop.send(true).expect("bots play");
    for bots in playing {
        bots.with_timeout("the bots to stop").await.expect("joined").expect("played to the end");
    }
    flapping.join_all().await;
    wait_until_empty(&mut client, &ids).await;
    let store = fleet.database.store().await;

    // Read what was recorded, and tell each watcher how many events to wait for.
    let (mut histories, mut count, mut flaps) = (BTreeMap::new(), 0, 0);
    for (table, viewer, total, _) in &listening {
        let key = (table.clone(), *viewer);
        if !histories.contains_key(&key) {
            let recorded =
                (recorded_events(&mut client, table, viewer).await, table_change_times(&*store, table).await);
            histories.insert(key.clone(), recorded);
        }
        total.send_replace(histories[&key].0.len() + histories[&key].1.len());
    }

    // Compare what each watcher received with the records.
    for (table, viewer, _, received) in listening {
        let (recorded, times) = &histories[&(table.clone(), viewer)];
        let received = received.with_timeout("the last event").await.expect("joined");
        let (received, changes): (Vec<_>, _) = received.into_iter().partition(is_in_hand);
        let received_times: Vec<_> = changes.iter().map(event_time_micros).collect();
        assert_eq!(&received_times, times, "one event for each change of {table}");
        flaps += changes.iter().filter(|event| event.r#type() == GameEventType::ConnectionChanged).count();
        assert_same_events(&format!("{viewer:?} at {table}"), &received, recorded);
        count += received.len();
    }

    assert!(count > MIN_EVENTS_PER_WATCHER * watchers, "only {count} events");
    assert!(flaps > MIN_FLAPS_PER_WATCHER * watchers, "only {flaps} changes of a connection");
    println!("{watchers} watchers heard {count} events of hands, and {flaps} changes of a connection");
    fleet.reconcile().await;
}

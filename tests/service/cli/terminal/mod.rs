//! Tests of how `razz-dealer watch` draws a table, and of how `razz-dealer bots` plays.

mod names;
mod spectator_delay;

use std::path::Path;
use std::time::Duration;

use razz_dealer::internal::cli::watch::draw::{Scene, draw};
use razz_dealer::internal::client::Client;
use razz_dealer::internal::lab::bots::{Step, next_step};
use razz_dealer::pb::{self, ActionType, HandPlayerStatus, HandStatus};
use support::command::{Process, ServeProcess, command, run};
use support::six_max::{NO_DELAY, SixMaxTable};
use support::wait::{TIMEOUT, eventually};

const PLAYERS: [&str; 2] = ["bot-ada", "bot-bela"];

fn table_player(seat: i32, player: &str, chips: i64) -> pb::TablePlayer {
    pb::TablePlayer { seat, player_id: player.to_owned(), chips, ..pb::TablePlayer::default() }
}

fn hand_player(seat: i32, player: &str, stack: i64, bet: i64, cards: &str) -> pb::HandPlayer {
    let cards = cards.split(' ').map(str::to_owned).collect();
    let status = HandPlayerStatus::In.into();
    pb::HandPlayer { seat, player_id: player.to_owned(), status, stack, bet, cards, ..pb::HandPlayer::default() }
}

fn legal_action(action: ActionType, chips: i64, total_bet: i64) -> pb::LegalAction {
    pb::LegalAction { action: action.into(), chips, total_bet, all_in: false }
}

const fn seconds(seconds: i64) -> prost_types::Duration {
    prost_types::Duration { seconds, nanos: 0 }
}

/// Returns a table at which four players are in a hand and a fifth is waiting for the next one.
fn sample_table() -> pb::Table {
    let mut players = vec![
        hand_player(1, "ann", 380, 20, "?? ?? 4h 8c Kd"),
        hand_player(2, "bob", 400, 40, "As 3d 5h 7c 9s"),
        hand_player(4, "cleo", 0, 40, "?? ?? 2c 6d Td"),
        hand_player(5, "a-player-with-a-long-name", 1_000_000, 0, "?? ?? Qh"),
    ];
    "9-7-5-3-A (nine-seven low)".clone_into(&mut players[1].best_hand);
    players[3].status = HandPlayerStatus::Folded.into();

    let turn = pb::Turn {
        player_id: "ann".to_owned(),
        seat: 1,
        legal_actions: vec![
            legal_action(ActionType::Fold, 0, 0),
            legal_action(ActionType::Call, 20, 40),
            legal_action(ActionType::Raise, 60, 80),
        ],
        time_left: Some(seconds(42)),
        time_bank: Some(seconds(30)),
        deadline: None,
    };

    let pot = |amount| pb::Pot { amount, ..pb::Pot::default() };
    let hand = pb::Hand {
        hand_id: "a-hand".to_owned(),
        hand_number: 12,
        status: HandStatus::Playing.into(),
        street: pb::Street::Fifth.into(),
        turn: Some(turn),
        players,
        pots: vec![pot(120), pot(24)],
        total_pot: 244,
        ..pb::Hand::default()
    };

    let stakes = pb::Stakes { small_bet: 20, ..pb::Stakes::default() };
    let settings = pb::TableSettings {
        display_name: "Friday night".to_owned(),
        stakes: Some(stakes),
        seat_count: 8,
        ..pb::TableSettings::default()
    };
    pb::Table {
        settings: Some(settings),
        players: vec![
            table_player(1, "ann", 380),
            table_player(2, "bob", 400),
            table_player(4, "cleo", 0),
            table_player(5, "a-player-with-a-long-name", 1_000_000),
            table_player(7, "dan", 500),
        ],
        hand: Some(hand),
        next_hand_number: 13,
        ..pb::Table::default()
    }
}

fn render(scene: &Scene<'_>, width: usize, height: usize) -> String {
    let lines = draw(scene, width, height);
    lines.iter().map(|line| line.render(width, false) + "\n").collect()
}

fn scene(table: &pb::Table) -> Scene<'_> {
    Scene { table, age: Duration::ZERO, events: &[], trouble: "" }
}

fn assert_text_eq(found: &str, expected: &str) {
    assert!(found == expected, "found:\n{found}\nexpected:\n{expected}");
}

#[test]
fn mucked_hand_stays_face_down() {
    let mut table = sample_table();
    let bob = &mut table.hand.as_mut().expect("a hand").players[1];
    *bob = hand_player(2, "bob", 400, 0, "As 3d 5h 7c 9s Jc 2d");
    bob.status = HandPlayerStatus::Mucked.into();

    let screen = render(&scene(&table), 100, 24);

    assert!(screen.contains("?? ??  5♥ 7♣ 9♠ J♣  ??  mucked"), "{screen}");
}

#[test]
fn wide_terminal_shows_the_full_table() {
    let table = sample_table();
    let events = ["Fifth street.", "Seat 2 bets 40.", "Seat 4 calls 40, all-in."].map(str::to_owned);
    // Of the 42 seconds left, 30 are time bank. The other 12 have run for 1.5 seconds, and the rest is rounded up.
    let age = Duration::from_millis(1500);

    let expected = "\
Friday night  20/40 limit, 5 of 8 seats taken
Hand 12, fifth street, pot 244 (main pot: 120, side pot 1: 24)

  Seat Player                 Chips   Bet  Cards
> 1    ann                      380    20  ?? ??  4♥ 8♣ K♦
  2    bob                      400    40  A♠ 3♦  5♥ 7♣ 9♠         9-7-5-3-A
  4    cleo                       0    40  ?? ??  2♣ 6♦ T♦         all-in
  5    a-player-with-a-long 1000000        ?? ??  Q♥               folded
  7    dan                      500        waiting for the next hand

ann: [Fold] [Call 20] [Raise to 80]  11 s, then 30 s of time bank

Fifth street.
Seat 2 bets 40.
Seat 4 calls 40, all-in.
";

    assert_text_eq(&render(&Scene { events: &events, age, ..scene(&table) }, 100, 24), expected);
}

#[test]
fn narrow_terminal_shows_only_essential_lines() {
    let expected = "\
Friday night  20/40 limit, 5 of 8 seats taken
Hand 12, fifth street, pot 244 (main pot: 120, side pot 1: 2
  Seat Player     Chips   Bet  Cards
> 1    ann          380    20  ?? ??  4♥ 8♣ K♦
  2    bob          400    40  A♠ 3♦  5♥ 7♣ 9♠         9-7-5
  4    cleo           0    40  ?? ??  2♣ 6♦ T♦         all-i
  5    a-player 1000000        ?? ??  Q♥               folde
  7    dan          500        waiting for the next hand
ann: [Fold] [Call 20] [Raise to 80]
12 s, then 30 s of time bank
";

    assert_text_eq(&render(&scene(&sample_table()), 60, 10), expected);
}

#[test]
fn forty_column_terminal_shows_all_cards_and_buttons() {
    let mut table = sample_table();
    let long = "0198c0de-0000-7000-8000-000000000001";
    table.hand.as_mut().expect("a hand").turn.as_mut().expect("a turn").player_id = long.to_owned();

    let expected = "\
Friday night  20/40 limit, 5 of 8 seats
Hand 12, fifth street, pot 244 (main pot
   Player   Cards                  Chips
>1 ann      ?? ??  4♥ 8♣ K♦          380
 2 bob      A♠ 3♦  5♥ 7♣ 9♠          400
 4 cleo     ?? ??  2♣ 6♦ T♦            0
 5 a-player ?? ??  Q♥              1000k
 7 dan                               500
0198c0de: [Fold] [Call 20] [Raise to 80]
12 s, then 30 s of time bank
";

    assert_text_eq(&render(&scene(&table), 40, 10), expected);
}

#[test]
fn settled_hand_is_drawn_with_its_result() {
    let mut table = sample_table();
    let hand = table.hand.as_mut().expect("a hand");
    hand.turn = None;
    hand.status = HandStatus::Settled.into();
    "Main pot: seat 4 wins 120. Side pot 1: seat 2 wins 124 with 9-7-5-3-A (nine-seven low)."
        .clone_into(&mut hand.result);
    hand.players.iter_mut().for_each(|player| player.bet = 0);
    hand.players[1].won = 124;
    hand.players[1].status = HandPlayerStatus::Shown.into();
    table.players.remove(0);

    let expected = "\
Friday night  20/40 limit, 4 of 8 seats taken
Hand 12, fifth street, pot 244 (main pot: 120, side pot 1: 24)

  Seat Player         Chips   Bet  Cards
  1    ann                         ?? ??  4♥ 8♣ K♦         has left
  2    bob              400        A♠ 3♦  5♥ 7♣ 9♠         won 124  9-7-5-3-A
  4    cleo               0        ?? ??  2♣ 6♦ T♦
  5    a-player-wit 1000000        ?? ??  Q♥               folded
  7    dan              500        waiting for the next hand

Main pot: seat 4 wins 120. Side pot 1: seat 2 wins 124 with 9-7-5-3-A
(nine-seven low).
No connection
";

    assert_text_eq(&render(&Scene { trouble: "No connection", ..scene(&table) }, 80, 24), expected);
}

#[test]
fn display_names_cannot_inject_escape_sequences() {
    let mut table = sample_table();
    table.settings.as_mut().expect("settings").display_name = "\x1b[2J\u{9b}2J\u{7}".to_owned();

    let text = render(&scene(&table), 100, 24);
    assert!(text.chars().all(|letter| letter == '\n' || !letter.is_control()), "{text:?}");

    let lines = draw(&scene(&table), 100, 24);
    let coloured: String = lines.iter().map(|line| line.render(100, true)).collect();
    assert!(coloured.contains("\x1b[1;31m4♥\x1b[0m") && !coloured.contains("\x1b[2J"), "{coloured:?}");
}

/// Applies `change` to the sample table, and returns the bots' next step.
fn next_step_after(change: impl Fn(&mut pb::Table, &mut pb::Hand)) -> Option<Step> {
    let mut table = sample_table();
    let mut hand = table.hand.take().expect("a hand");
    PLAYERS[0].clone_into(&mut table.players[0].player_id);
    PLAYERS[0].clone_into(&mut hand.players[0].player_id);
    PLAYERS[1].clone_into(&mut table.players[4].player_id);
    change(&mut table, &mut hand);
    table.hand = Some(hand);
    next_step(&table, &PLAYERS)
}

fn settle(hand: &mut pb::Hand) {
    hand.turn = None;
    hand.status = HandStatus::Settled.into();
}

#[test]
fn bots_choose_next_step_from_table_state() {
    let [ada, bela] = PLAYERS;

    assert_eq!(next_step_after(|_, _| {}), None, "a real player must act");
    let turn = |_: &mut pb::Table, hand: &mut pb::Hand| hand.turn.as_mut().expect("a turn").player_id = ada.to_owned();
    assert_eq!(next_step_after(turn), Some(Step::Act(ada, "a-hand".to_owned())));
    assert_eq!(next_step_after(|_, hand| settle(hand)), Some(Step::Deal(13)));

    assert_eq!(next_step_after(|table, _| drop(table.players.remove(4))), Some(Step::Sit(bela)));
    assert_eq!(next_step_after(|table, _| table.players[0].chips = 0), None, "all-in is not broke");

    let broke = |table: &mut pb::Table, hand: &mut pb::Hand| {
        settle(hand);
        table.players[0].chips = 0;
    };
    assert_eq!(next_step_after(broke), Some(Step::Refill(ada, 13)));
    assert_eq!(next_step_after(|table, _| table.players[4].sitting_out = true), Some(Step::SitIn(bela)));

    let auto_deal = |table: &mut pb::Table, hand: &mut pb::Hand| {
        settle(hand);
        let settings = table.settings.as_mut().expect("settings");
        settings.deal_after = Some(seconds(5));
    };
    assert_eq!(next_step_after(auto_deal), None, "this table deals by itself");

    let full = |table: &mut pb::Table, _: &mut pb::Hand| {
        table.players.remove(4);
        table.settings.as_mut().expect("settings").seat_count = 4;
    };
    assert_eq!(next_step_after(full), None, "no seat is free");
}

fn serve(listen: &str, database: &Path) -> ServeProcess {
    let url = format!("sqlite:{}", database.display());
    ServeProcess::spawn(command(&["serve", "--listen", listen, "--database", &url, "--log-json"]))
}

/// Waits until the dealer's only table has dealt hand `hand_number`, and returns the table.
async fn wait_for_hand(client: &mut Client, hand_number: i32) -> pb::Table {
    eventually("the bots to play", async || {
        let tables = client.tables.list_tables(pb::ListTablesRequest::default()).await.expect("tables").into_inner();
        let table = tables.tables.into_iter().next()?;
        let get = pb::GetTableRequest { table_id: table.table_id, as_player: String::new() };
        let table = client.tables.get_table(get).await.expect("a table").into_inner().table.expect("a table");
        (table.next_hand_number > hand_number).then_some(table)
    })
    .await
}

/// Checks that the output of `watch` reports each hand exactly once, even across an outage of the dealer.
fn assert_every_hand_once(output: &str) {
    let number = |line: &str| line.split_once(" Hand ")?.1.split_once(" begins")?.0.parse::<i32>().ok();
    let hands: Vec<i32> = output.lines().filter_map(number).collect();
    assert!(hands.len() > 1 && hands.windows(2).all(|pair| pair[0] + 1 == pair[1]), "{hands:?}");
    assert!(!output.contains('\x1b'), "a file gets no escape sequences");
}

/// Waits until all players have left the table.
async fn wait_until_empty(client: &mut Client, table_id: &str) {
    eventually("the bots to leave", async || {
        let get = pb::GetTableRequest { table_id: table_id.to_owned(), as_player: String::new() };
        let table = client.tables.get_table(get).await.expect("a table").into_inner().table.expect("a table");
        table.players.is_empty()
    })
    .await;
}

#[tokio::test]
async fn bots_refuse_to_start_if_table_is_full_or_closed() {
    let folder = tempfile::tempdir().expect("a folder");
    let service = serve("127.0.0.1:0", &folder.path().join("bots.db"));
    let address = service.addr().to_string();
    let mut client = service.client().await;
    let mut six_max = SixMaxTable::new(1, 100, NO_DELAY);
    for request in six_max.setup_requests() {
        request.send(&mut client).await.expect("seated");
    }

    let set_seat_count = async |client: &mut Client, seat_count: i32| {
        let settings = Some(pb::TableSettings { seat_count, ..pb::TableSettings::default() });
        let update_mask = Some(prost_types::FieldMask { paths: vec!["seat_count".to_owned()] });
        let table_id = six_max.id.clone();
        let request_id = format!("{seat_count} seats");
        let update = pb::UpdateTableRequest { table_id, settings, update_mask, request_id, sit_players_out: false };
        client.tables.update_table(update).await.expect("updated");
    };
    let args = ["bots", &six_max.id, "--connect", &address, "--players", "3"];

    set_seat_count(&mut client, 6).await;
    let full = run(&args);
    assert!(full.code == Some(2) && full.err.contains("is full: all 6 seats are taken"), "{}{}", full.out, full.err);

    // With eight seats, two of the three bots fit in.
    set_seat_count(&mut client, 8).await;
    let bots = Process::start(&args);
    eventually("a full table", async || {
        six_max.get_table(&mut client, "").await.expect("the table").players.len() >= 8
    })
    .await;

    // On a slow machine, the bots have dealt by now. The other players never act, so that hand must be voided.
    let close =
        pb::CloseTableRequest { table_id: six_max.id.clone(), request_id: "close".to_owned(), after_hand: true };
    client.tables.close_table(close).await.expect("closing");
    if six_max.get_table(&mut client, "").await.expect("the table").hand.is_some() {
        support::six_max::void_latest_hand(&mut client, &six_max).await;
    }

    let ended = bots.finish(TIMEOUT);
    assert!(
        ended.code == Some(0) && ended.out.contains("no seat for more than 2 of the 3"),
        "{}{}",
        ended.out,
        ended.err
    );
    assert!(ended.out.contains(&format!("razz-dealer watch {} --connect {address}\n", six_max.id)), "{}", ended.out);

    let closed = run(&args);
    assert!(closed.code == Some(2) && closed.err.contains("is closed"), "{}{}", closed.out, closed.err);
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn bots_and_watchers_resume_after_dealer_crash() {
    let folder = tempfile::tempdir().expect("a folder");
    let database = folder.path().join("bots.db");
    let service = serve("127.0.0.1:0", &database);
    let address = service.addr().to_string();
    let bots = Process::start(&["bots", "--connect", &address, "--players", "3", "--pace", "0"]);
    let before = wait_for_hand(&mut service.client().await, 3).await;

    let output = folder.path().join("told");
    let mut watch = command(&["watch", "--connect", &address]);
    watch.stdout(std::fs::File::create(&output).expect("a file"));
    let watch = Process::spawn(watch);
    eventually("the first output", async || std::fs::metadata(&output).expect("the file").len() > 0).await;

    service.kill();
    let service = serve(&address, &database);
    let mut client = service.client().await;
    let table = wait_for_hand(&mut client, before.next_hand_number + 2).await;
    // The watcher may reconnect later than the bots.
    let later = format!(" Hand {} begins", table.next_hand_number + 1);
    eventually("a later hand", async || std::fs::read_to_string(&output).is_ok_and(|output| output.contains(&later)))
        .await;

    // The watcher has reported every hand once. 130 is the exit code after Ctrl-C.
    watch.signal("INT");
    let ended = watch.finish(TIMEOUT);
    assert_eq!(ended.code, Some(130), "{}", ended.err);
    assert!(ended.err.contains("no connection, trying again"), "{}", ended.err);
    let output = std::fs::read_to_string(output).expect("text");
    assert_every_hand_once(&output);
    assert!(output.starts_with("Seats: 1 bot-ada, 2 bot-bela, 3 bot-chen\n"), "{output}");
    assert_eq!(output.matches("Seats: ").count(), 1, "nobody has come or left");

    // The bots leave, and their wallets then hold all that they deposited.
    bots.signal("INT");
    let ended = bots.finish(TIMEOUT);
    assert_eq!(ended.code, Some(0), "{}{}", ended.out, ended.err);
    wait_until_empty(&mut client, &table.table_id).await;

    let mut deposited = 0;
    let mut held = 0;
    for player_id in ["bot-ada", "bot-bela", "bot-chen"].map(str::to_owned) {
        let list = pb::ListTransfersRequest { player_id: player_id.clone(), page_size: 1000, ..Default::default() };
        let transfers = client.wallets.list_transfers(list).await.expect("transfers").into_inner().transfers;
        let deposits = transfers.iter().filter(|transfer| transfer.r#type() == pb::TransferType::Deposit);
        deposited += deposits.map(|deposit| deposit.amount).sum::<i64>();
        let get = pb::GetWalletRequest { player_id, ..Default::default() };
        held += client.wallets.get_wallet(get).await.expect("a wallet").into_inner().wallet.expect("it").balance;
    }

    assert!(deposited > 0 && held == deposited, "{held} of {deposited}");
}

//! `razz-dealer demo`: plays one hand through the real service over a socket, and prints it street by street.

mod web;

use std::net::SocketAddr;
use std::sync::Arc;

use anyhow::{Context, anyhow};

use crate::audit;
use crate::audit::{IntactTable, VerifyTableError};
use crate::cli::exit::{CLEAN, FINDING};
use crate::client::{Client, view_of};
use crate::dealer::Decks;
use crate::engine::{Action, Card, Chips, Offer, Seat, SeatView, ShowdownStatus, Standing, View};
use crate::lab::embedded::Embedded;
use crate::lab::players::{self, Bots};
use crate::ledger::TableId;
use crate::pb::{self, Coded};
use crate::world::World;

/// Options of `demo`.
#[derive(Clone, Copy, Debug, clap::Args)]
pub struct DemoArgs {
    /// Seed the demo, so that the same number always gives the same cards and actions. Without a seed, the deck is
    /// random. With --web, the seed affects only the decisions of the live bots.
    #[arg(long, value_name = "N")]
    seed: Option<u64>,
    /// Run a club with bots and three days of hand history, and serve its console until you press Ctrl-C.
    #[arg(long)]
    web: bool,
    /// The loopback address to serve the console on. The default is a free port on 127.0.0.1.
    #[arg(long, value_name = "ADDR", requires = "web", value_parser = web::parse_loopback_address)]
    listen: Option<SocketAddr>,
}

/// The players and their buy-ins. Two stacks are short, so that side pots can occur.
const PLAYERS: [(&str, i64); 6] =
    [("Ada", 400), ("Bela", 400), ("Chen", 130), ("Dora", 400), ("Emil", 70), ("Fay", 400)];
/// The amount deposited into each player's wallet.
const DEPOSIT: i64 = 1000;
const SMALL_BET: i64 = 20;
const TABLE_ID: &str = "0198c0de-0000-7000-8000-000000000001";
/// The start time of the simulated clock that `--seed` uses, in microseconds. That clock advances by a millisecond each
/// time it is read.
const SEEDED_START: i64 = 1_750_000_000_000_000;

/// Plays one hand and prints it, or runs the demo club if `--web` is given.
///
/// # Errors
/// If the service fails to start, or fails while running.
pub async fn run(args: DemoArgs) -> anyhow::Result<u8> {
    if args.web {
        return Box::pin(web::run(args.listen, args.seed)).await;
    }

    let (world, decks, players_seed) = if let Some(seed) = args.seed {
        let decks = Decks::Scripted(Arc::new(move |_, hand| Some(players::deck(seed, hand))));
        (World::scripted(SEEDED_START, 1000, seed), decks, seed)
    } else {
        let world = World::system();
        let seed = u64::from_be_bytes(world.random()?);
        (world, Decks::OsEntropy, seed)
    };

    let service = Embedded::start(world, decks).await?;
    let mut demo = Demo { client: Client::connect(service.addr()).await?, bots: Bots::new(players_seed), requests: 0 };

    demo.seat_players().await?;
    demo.play().await?;
    let balanced = demo.print_balances().await?;

    let table = TableId(uuid::Uuid::try_parse(TABLE_ID)?.into_bytes());
    let record = audit::verify_table(service.store(), table).await;
    service.shut_down().await?;
    Ok(print_verification(&record, balanced))
}

struct Demo {
    client: Client,
    bots: Bots,
    /// The number of request IDs generated so far.
    requests: u32,
}

impl Demo {
    fn next_request_id(&mut self) -> String {
        self.requests += 1;
        format!("demo-{}", self.requests)
    }

    async fn seat_players(&mut self) -> anyhow::Result<()> {
        let settings = pb::TableSettings {
            stakes: Some(pb::Stakes { small_bet: SMALL_BET, ..pb::Stakes::default() }),
            rules: Some(pb::HouseRules { preset: pb::RulesPreset::FullTilt.into(), ..pb::HouseRules::default() }),
            rake: Some(pb::Rake { amount: 1, step: 20, none_on_third_street: true, ..pb::Rake::default() }),
            ..pb::TableSettings::default()
        };
        let table_id = TABLE_ID.to_owned();
        let request_id = self.next_request_id();
        let create = pb::CreateTableRequest { table_id, settings: Some(settings), request_id };
        let table =
            self.client.tables.create_table(create).await?.into_inner().table.context("the response has no table")?;
        print_stakes(&table);

        for (seat, (name, chips)) in (1..).zip(PLAYERS) {
            let player_id = name.to_lowercase();
            let request_id = self.next_request_id();
            let deposit =
                pb::DepositRequest { player_id: player_id.clone(), amount: DEPOSIT, request_id, ..Default::default() };
            self.client.wallets.deposit(deposit).await?;

            let table_id = TABLE_ID.to_owned();
            let request_id = self.next_request_id();
            let sit = pb::TakeSeatRequest {
                table_id,
                player_id,
                buy_in: chips,
                seat,
                request_id,
                ..pb::TakeSeatRequest::default()
            };
            self.client.tables.take_seat(sit).await?;
            say!("  Seat {seat}: {name} sits down with {chips}.");
        }
        Ok(())
    }

    async fn play(&mut self) -> anyhow::Result<()> {
        let table_id = TABLE_ID.to_owned();
        let request_id = self.next_request_id();
        let deal = pb::DealRequest { table_id, hand_number: 1, request_id, during_pause: false };
        let mut hand = self.client.dealer.deal(deal).await?.into_inner().hand.context("the response has no hand")?;
        let mut view = decode_hand(&hand)?;
        print_deal(&view);

        while let Some(turn) = hand.turn.take() {
            let player_view = self.fetch_player_view(&hand.hand_id, &turn.player_id).await?;
            let (seat, action) = self.bots.choose(&player_view).context("the player has no legal action")?;
            let offer = view.legal.offer(action).context("the player chose an action that is not legal")?;

            let act = pb::ActRequest {
                hand_id: hand.hand_id,
                player_id: turn.player_id,
                action: action.code(),
                expected_seq: hand.seq,
                request_id: self.next_request_id(),
                as_player: String::new(),
            };
            hand = self.client.dealer.act(act).await?.into_inner().hand.context("the response has no hand")?;

            let next = decode_hand(&hand)?;
            print_action(&view, seat, offer, &next);
            view = next;
        }

        print_settlement(&view, &hand.result);
        Ok(())
    }

    /// Loads the hand as one of its players sees it.
    async fn fetch_player_view(&mut self, hand: &str, player: &str) -> anyhow::Result<View> {
        let get = pb::GetHandRequest { hand_id: hand.to_owned(), as_player: player.to_owned() };
        decode_hand(&self.client.dealer.get_hand(get).await?.into_inner().hand.context("the response has no hand")?)
    }

    /// Collects the rake and prints all balances. Returns whether they add up to the total deposited.
    async fn print_balances(&mut self) -> anyhow::Result<bool> {
        let collect = pb::CollectRakeRequest { table_id: TABLE_ID.to_owned(), request_id: self.next_request_id() };
        let house = self.client.wallets.collect_rake(collect).await?.into_inner().wallet.unwrap_or_default().balance;
        let get = pb::GetTableRequest { table_id: TABLE_ID.to_owned(), as_player: String::new() };
        let table = self.client.tables.get_table(get).await?.into_inner().table.unwrap_or_default();

        say!("\nWhere the chips are");
        let mut sum = house;
        for (seat, (name, _)) in (1..).zip(PLAYERS) {
            let get = pb::GetWalletRequest { player_id: name.to_lowercase(), ..Default::default() };
            let wallet = self.client.wallets.get_wallet(get).await?.into_inner().wallet.unwrap_or_default().balance;
            let stack = table.players.iter().find(|found| found.seat == seat).map_or(0, |found| found.chips);
            say!("  {name:<6}{wallet:>6} in the wallet{stack:>6} at the table");
            sum += wallet + stack;
        }

        let deposited = DEPOSIT * i64::try_from(PLAYERS.len())?;
        say!("  House {house:>6} of rake");
        say!("  All   {sum:>6}, and {deposited} were deposited");
        Ok(sum == deposited)
    }
}

fn decode_hand(hand: &pb::Hand) -> anyhow::Result<View> {
    view_of(hand).ok_or_else(|| anyhow!("the service sent a hand that cannot be read"))
}

/// Returns the demo's exit code, given whether its checks passed.
const fn exit_code(passed: bool) -> u8 {
    if passed { CLEAN } else { FINDING }
}

fn player_name(seat: Seat) -> &'static str {
    PLAYERS.get(usize::from(seat.number()) - 1).map_or("somebody", |player| player.0)
}

fn format_cards(cards: &[Card]) -> String {
    cards.iter().map(Card::to_string).collect::<Vec<_>>().join(" ")
}

fn print_stakes(table: &pb::Table) {
    let stakes = table.settings.as_ref().and_then(|settings| settings.stakes).unwrap_or_default();
    say!(
        "Razz {}/{} limit, ante {}, bring-in {}, with the rules of Full Tilt. The rake is 1 of each full 20.",
        stakes.small_bet,
        stakes.small_bet * 2,
        stakes.ante.unwrap_or_default(),
        stakes.bring_in
    );
}

fn print_deal(hand: &View) {
    say!("\nHand {}: everybody antes, and {} are in the pot.", hand.number, hand.total_pot);
    print_street(hand);
    if let Some(seat) = hand.legal.seat {
        say!("  {} has the highest card and must open.", player_name(seat));
    }
}

fn print_street(hand: &View) {
    let words = hand.street.words();
    say!("\n{}{}", words[..1].to_uppercase(), &words[1..]);
    for seat in hand.seats.iter().filter(|seat| seat.standing != Standing::Folded) {
        let all_in = if seat.standing == Standing::AllIn { ", all-in" } else { "" };
        let down = if seat.down.is_empty() { "?? ".repeat(seat.down_count) } else { format_cards(&seat.down) + " " };
        say!("  {:<5} {down}/ {} ({} behind{all_in})", player_name(seat.seat), format_cards(&seat.board), seat.stack);
    }
    if let Some(card) = hand.common {
        say!("  The common card is everybody's seventh card: {card}.");
    }
}

/// Prints a player's action and what the dealer did in response.
fn print_action(before: &View, seat: Seat, offer: Offer, after: &View) {
    let all_in = if offer.all_in { ", all-in" } else { "" };
    let to = offer.to;
    let wager = before.seats.iter().find(|view| view.seat == seat).map_or(Chips::ZERO, |view| view.wager);
    let text = match offer.action {
        Action::Fold => "folds".to_owned(),
        Action::Check => "checks".to_owned(),
        Action::Call => format!("calls {}", to.less(wager)),
        Action::BringIn => format!("brings it in for {to}"),
        Action::Complete => format!("completes to {to}"),
        Action::Bet => format!("bets {to}"),
        Action::Raise => format!("raises to {to}"),
        Action::Show => "shows".to_owned(),
        Action::Muck => "mucks".to_owned(),
    };
    say!("  {} {text}{all_in}.", player_name(seat));

    print_uncalled_bets(before, seat, offer, after);
    if after.street != before.street {
        print_street(after);
    }
    for view in after.seats.iter().filter(|view| !before.shown_order.contains(&view.seat)) {
        print_shown_cards(view);
    }
}

/// Prints any uncalled bet that was returned at the end of the betting round.
fn print_uncalled_bets(before: &View, seat: Seat, offer: Offer, after: &View) {
    for (old, new) in before.seats.iter().zip(&after.seats) {
        let added = if old.seat == seat { offer.to.less(old.wager) } else { Chips::ZERO };
        let returned = (old.put_in + added).less(new.put_in);
        if !returned.is_zero() {
            say!("  {} gets back {returned} that nobody matched.", player_name(new.seat));
        }
    }
}

fn print_shown_cards(view: &SeatView) {
    if view.showing == ShowdownStatus::Shown {
        let words = view.best_hand.as_deref().unwrap_or_default();
        say!(
            "  {} shows {} / {}: {words}.",
            player_name(view.seat),
            format_cards(&view.down),
            format_cards(&view.board)
        );
    }
}

fn print_settlement(hand: &View, result: &str) {
    // The API's text names the winners by their seats.
    let mut result = result.replace("Seat ", "seat ");
    for view in &hand.seats {
        result = result.replace(&format!("seat {}", view.seat), player_name(view.seat));
    }

    say!("\nThe result");
    say!("  {result}");
    say!("\nStacks");
    for seat in &hand.seats {
        let change = seat.stack.units() - seat.brought.units();
        say!("  {:<5} {:>5} ({change:+})", player_name(seat.seat), seat.stack);
    }
}

/// Prints the result of verifying the records, and returns the exit code.
fn print_verification(result: &Result<IntactTable, VerifyTableError>, balanced: bool) -> u8 {
    say!("\nThe record");
    match result {
        Ok(IntactTable { records, hands, hash }) => {
            say!(
                "  {records} records, {hands} hand: the chain is complete, and a replay gives the same events and \
                 transfers."
            );
            say!("  The last hash depends on all records: {hash}");
        }
        Err(error) => say!("  NOT complete: {error}"),
    }
    if !balanced {
        say!("  The chips do NOT add up to what was deposited.");
    }

    let program = if std::env::var_os("CARGO").is_some() { "cargo run --" } else { "razz-dealer" };
    say!("\nNext, play against the bots in your browser:\n  {program} demo --web");
    exit_code(result.is_ok() && balanced)
}

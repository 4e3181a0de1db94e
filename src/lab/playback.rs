//! Replays recorded hands through the real service, and compares the results with the recording.

use std::sync::Arc;

use anyhow::anyhow;
use parking_lot::Mutex;
use uuid::Uuid;

use crate::client::{CallError, Client, view_of};
use crate::dealer::{Decks, Limits};
use crate::engine::{Action, Deck, Event, HouseRules, Seat, View};
use crate::history::phh::play::{FallbackRules, Game, Replayed, replay};
use crate::history::phh::{ParsedHand, Problem, RecordedHand, RecordedRake};
use crate::lab::embedded::Embedded;
use crate::ledger::HandId;
use crate::pb;
use crate::pb::Coded;
use crate::record::HandRecord;
use crate::store::Store;
use crate::world::World;

/// Why a hand could not be played to its end.
#[derive(Debug)]
pub enum ReplayError {
    /// The file contains something that the rules do not allow. The first field is the line number.
    File(usize, Problem),
    /// The service failed.
    Service(anyhow::Error),
}

/// Plays a hand in the engine, and then again through `service` if one is given.
///
/// # Errors
/// If the recorded hand breaks the rules, or the service fails.
pub async fn replay_parsed_hand(
    service: Option<&mut Service>,
    parsed: &ParsedHand,
    fallback: FallbackRules,
) -> Result<Replayed, ReplayError> {
    let mut replayed = replay(parsed, fallback).map_err(|(line, problem)| ReplayError::File(line, problem))?;
    if let Some(service) = service {
        let hand = RecordedHand { deck: replayed.game.deck.clone(), ..parsed.recorded.clone() };
        let disagreement =
            replay_through_service(service, &hand, &replayed.game).await.map_err(|error| match error {
                CallError::Refused(reason) => ReplayError::File(hand.line, Problem::Refused(reason)),
                CallError::Failed(error) => ReplayError::Service(error),
            })?;
        replayed.difference = disagreement.or(replayed.difference);
    }
    Ok(replayed)
}

/// Replays the actions of `game` through the service. Returns a description of the first disagreement with the engine,
/// if any.
async fn replay_through_service(
    service: &mut Service,
    hand: &RecordedHand,
    game: &Game,
) -> Result<Option<String>, CallError> {
    let (mut table, mut view) = service.deal(hand, game.hand.rules()).await?;
    for turn in &game.turns {
        if view.legal != turn.legal {
            return Ok(describe_mismatch("the legal actions", &view.legal, &turn.legal));
        }
        view = table.act(&view, turn.seat, turn.action, None).await?;
    }
    if view.legal != game.hand.legal() {
        return Ok(describe_mismatch("the legal actions", &view.legal, &game.hand.legal()));
    }

    let mut stacks = view.seats.iter().map(|seat| (seat.seat.number(), seat.stack.units())).collect();
    if game.hand.is_played_out() {
        view = table.settle().await?;
        // Read the stacks from the table instead of the hand, so that the comparison also checks the payout.
        stacks = table.fetch_stacks().await?;
    }

    let expected: Vec<_> = game.hand.stacks().iter().map(|(seat, stack)| (seat.number(), stack.units())).collect();
    let rake = view.awards.iter().map(|award| award.rake).sum();
    Ok(describe_mismatch("the order of showing", &table.read_showdown_order().await?, &game.showdown)
        .or_else(|| describe_mismatch("the stacks", &stacks, &expected))
        .or_else(|| describe_mismatch("the rake", &rake, &game.hand.rake_taken())))
}

fn describe_mismatch<T: PartialEq + std::fmt::Debug>(what: &str, service: &T, engine: &T) -> Option<String> {
    (service != engine).then(|| format!("the service and the engine disagree on {what}: {service:?} and {engine:?}"))
}

/// The size of the table cache. A few tables are enough, because each table is used for only one hand.
const CACHE_BYTES: usize = 256 * 1024;

/// A service that runs in this process, and the client that replays hands through it.
pub struct Service {
    embedded: Embedded,
    client: Client,
    /// The deck of the next deal. Only one hand is played at a time.
    deck: Arc<Mutex<Option<Deck>>>,
    /// The number of tables created so far.
    tables: u32,
}

/// A table with one hand in play.
struct Table<'a> {
    client: &'a mut Client,
    store: &'a dyn Store,
    id: String,
    /// The latest state of the hand.
    hand: pb::Hand,
    /// The number of request IDs generated so far.
    requests: u32,
}

impl Service {
    /// Starts the service.
    ///
    /// # Errors
    /// If the service cannot be started.
    pub async fn start() -> anyhow::Result<Service> {
        let deck: Arc<Mutex<Option<Deck>>> = Arc::default();
        let shared = Arc::clone(&deck);
        let scripted = Decks::Scripted(Arc::new(move |_, _| shared.lock().clone()));
        let limits = Limits { cache_bytes: CACHE_BYTES, ..Limits::default() };
        let embedded = Embedded::start_with_limits(World::system(), scripted, limits).await?;
        let client = Client::connect(embedded.addr()).await?;
        Ok(Service { embedded, client, deck, tables: 0 })
    }

    /// Stops the service.
    ///
    /// # Errors
    /// If the service had failed.
    pub async fn shut_down(self) -> anyhow::Result<()> {
        // Drop the client first, because the server waits for all connections to close.
        drop(self.client);
        self.embedded.shut_down().await
    }

    /// Creates a table, seats the players and deals.
    ///
    /// # Errors
    /// If the service refuses a request or fails.
    async fn deal(&mut self, hand: &RecordedHand, rules: &HouseRules) -> Result<(Table<'_>, View), CallError> {
        self.tables += 1;
        let id = Uuid::from_u128(u128::from(self.tables));
        *self.deck.lock() = Some(hand.deck.clone());
        let client = &mut self.client;
        let store = self.embedded.store();
        let mut table = Table { client, store, id: id.to_string(), hand: pb::Hand::default(), requests: 0 };

        let settings = pb::TableSettings {
            stakes: Some(pb::Stakes { small_bet: hand.small_bet, ante: Some(hand.ante), bring_in: hand.bring_in }),
            rules: Some(pb::house_rules(rules)),
            rake: Some(hand.rake.map_or(pb::Rake { none: true, ..pb::Rake::default() }, encode_rake)),
            // Delay automatic settlement, so that the stacks can be compared both before and after it.
            settle_after: Some(prost_types::Duration { seconds: 3600, nanos: 0 }),
            ..pb::TableSettings::default()
        };
        let table_id = table.id.clone();
        let request_id = table.next_request_id();
        let create = pb::CreateTableRequest { table_id, settings: Some(settings), request_id };
        table.client.tables.create_table(create).await?;

        for (number, player) in (1..).zip(&hand.players) {
            table.seat_player(&format!("table-{}-p{number}", self.tables), player.seat, player.stack).await?;
        }

        let table_id = table.id.clone();
        let request_id = table.next_request_id();
        let deal = pb::DealRequest { table_id, hand_number: 1, request_id, during_pause: false };
        let hand = table.client.dealer.deal(deal).await?.into_inner().hand;
        let view = table.update_hand(hand)?;
        Ok((table, view))
    }
}

impl Table<'_> {
    fn next_request_id(&mut self) -> String {
        self.requests += 1;
        format!("replay-{}", self.requests)
    }

    fn update_hand(&mut self, hand: Option<pb::Hand>) -> Result<View, CallError> {
        self.hand = hand.unwrap_or_default();
        view_of(&self.hand).ok_or_else(|| CallError::Failed(anyhow!("the service sent a hand that cannot be read")))
    }

    async fn seat_player(&mut self, name: &str, seat: Seat, chips: i64) -> Result<(), CallError> {
        let player_id = name.to_owned();
        let request_id = self.next_request_id();
        let deposit =
            pb::DepositRequest { player_id: player_id.clone(), amount: chips, request_id, ..Default::default() };
        self.client.wallets.deposit(deposit).await?;

        let table_id = self.id.clone();
        let seat = i32::from(seat.number());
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
        Ok(())
    }

    /// Sends a player's action. `to` is the total wager according to the file. If it is set, first checks that it
    /// equals the legal amount.
    pub async fn act(&mut self, hand: &View, seat: Seat, action: Action, to: Option<i64>) -> Result<View, CallError> {
        if let (Some(to), Some(offer)) = (to, hand.legal.offer(action))
            && offer.to.units() != to
        {
            return Err(CallError::Refused(format!("the amount for {action} is {}, not {to}", offer.to)));
        }

        let player = hand.seats.iter().find(|view| view.seat == seat);
        let act = pb::ActRequest {
            hand_id: self.hand.hand_id.clone(),
            player_id: player.map_or_default(|view| view.player.to_string()),
            action: action.code(),
            expected_seq: self.hand.seq,
            request_id: self.next_request_id(),
            as_player: String::new(),
        };
        let hand = self.client.dealer.act(act).await?.into_inner().hand;
        self.update_hand(hand)
    }

    /// Settles the hand.
    pub async fn settle(&mut self) -> Result<View, CallError> {
        let hand_id = self.hand.hand_id.clone();
        let request_id = self.next_request_id();
        let settle = pb::SettleRequest { hand_id, request_id };
        let hand = self.client.dealer.settle(settle).await?.into_inner().hand;
        self.update_hand(hand)
    }

    /// Returns the seats that have shown or mucked their cards, in the order in which they did so.
    async fn read_showdown_order(&self) -> Result<Vec<Seat>, CallError> {
        let id = Uuid::try_parse(&self.hand.hand_id).map_err(|error| CallError::Failed(error.into()))?;
        let stored = self.store.hand(HandId(id.into_bytes())).await.map_err(|error| CallError::Failed(error.into()))?;
        let mut seats = Vec::new();
        for sealed in stored.records {
            let record = HandRecord::decode(&sealed.bytes).map_err(|error| CallError::Failed(error.into()))?;
            seats.extend(record.events.iter().filter_map(|event| match event {
                Event::HandShown { seat, .. } | Event::HandMucked { seat } => Some(*seat),
                _ => None,
            }));
        }
        Ok(seats)
    }

    /// Returns each seat and its chips after the hand, in seat order.
    async fn fetch_stacks(&mut self) -> Result<Vec<(u8, i64)>, CallError> {
        let get = pb::GetTableRequest { table_id: self.id.clone(), as_player: String::new() };
        let players = self.client.tables.get_table(get).await?.into_inner().table.unwrap_or_default().players;
        Ok(players.iter().filter_map(|player| Some((u8::try_from(player.seat).ok()?, player.chips))).collect())
    }
}

fn encode_rake(rake: RecordedRake) -> pb::Rake {
    let caps = rake.cap.map(|max_rake| (2..=8).map(|player_count| pb::RakeCap { player_count, max_rake }).collect());
    let RecordedRake { amount, step, none_on_third_street, .. } = rake;
    pb::Rake { none: false, amount, step, caps: caps.unwrap_or_default(), none_on_third_street }
}

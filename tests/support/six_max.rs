//! A six-player test table, and requests for it that can be stored and retried unchanged.

use razz_dealer::internal::client::{Client, view_of};
use razz_dealer::internal::engine::{Action, PlayerId, View};
use razz_dealer::internal::lab::players::Bots;
use razz_dealer::internal::ledger::{HandId, TableId};
use razz_dealer::pb::{self, Coded};
use tonic::Status;

pub const PLAYERS: u8 = 6;
pub const SMALL_BET: i64 = 10;

/// The value of `settle_after_ms` that settles a hand together with its last action.
pub const NO_DELAY: u32 = 0;

/// A request that changes a table, a hand or a wallet.
#[derive(Clone, PartialEq, Debug)]
pub enum Request {
    Create(pb::CreateTableRequest),
    Deposit(pb::DepositRequest),
    Sit(pb::TakeSeatRequest),
    AddChips(pb::AddChipsRequest),
    Leave(pb::LeaveSeatRequest),
    Deal(pb::DealRequest),
    Act(pb::ActRequest),
    Settle(pb::SettleRequest),
    Update(pb::UpdateTableRequest),
}

/// The dealer's response to a successful `Request`.
#[derive(Clone, PartialEq, Debug, Default)]
pub struct Reply {
    /// The sequence number of the hand, table or wallet that the request targets.
    pub seq: i32,
    /// The hand, if the request targets a hand.
    pub hand: Option<pb::Hand>,
    /// The table, if the request targets a table.
    pub table: Option<pb::Table>,
    /// The wallet, if the request moves chips into or out of a wallet.
    pub wallet: Option<pb::Wallet>,
}

impl Reply {
    pub fn with_hand(hand: Option<pb::Hand>) -> Reply {
        Reply { seq: hand.as_ref().expect("a hand").seq, hand, ..Reply::default() }
    }

    pub fn with_table(table: Option<pb::Table>, wallet: Option<pb::Wallet>) -> Reply {
        Reply { seq: table.as_ref().expect("a table").seq, table, wallet, ..Reply::default() }
    }

    pub fn with_wallet(wallet: Option<pb::Wallet>) -> Reply {
        Reply { seq: wallet.as_ref().expect("a wallet").seq, wallet, ..Reply::default() }
    }
}

impl Request {
    pub async fn send(&self, client: &mut Client) -> Result<Reply, Status> {
        Ok(match self.clone() {
            Request::Create(request) => {
                Reply::with_table(client.tables.create_table(request).await?.into_inner().table, None)
            }
            Request::Update(request) => {
                Reply::with_table(client.tables.update_table(request).await?.into_inner().table, None)
            }
            Request::Sit(request) => {
                let response = client.tables.take_seat(request).await?.into_inner();
                Reply::with_table(response.table, response.wallet)
            }
            Request::AddChips(request) => {
                let response = client.tables.add_chips(request).await?.into_inner();
                Reply::with_table(response.table, response.wallet)
            }
            Request::Leave(request) => {
                let response = client.tables.leave_seat(request).await?.into_inner();
                Reply::with_table(response.table, response.wallet)
            }
            Request::Deal(request) => Reply::with_hand(client.dealer.deal(request).await?.into_inner().hand),
            Request::Act(request) => Reply::with_hand(client.dealer.act(request).await?.into_inner().hand),
            Request::Settle(request) => Reply::with_hand(client.dealer.settle(request).await?.into_inner().hand),
            Request::Deposit(request) => Reply::with_wallet(client.wallets.deposit(request).await?.into_inner().wallet),
        })
    }

    pub fn id(&self) -> &str {
        match self {
            Request::Create(request) => &request.request_id,
            Request::Deposit(request) => &request.request_id,
            Request::Sit(request) => &request.request_id,
            Request::AddChips(request) => &request.request_id,
            Request::Leave(request) => &request.request_id,
            Request::Deal(request) => &request.request_id,
            Request::Act(request) => &request.request_id,
            Request::Settle(request) => &request.request_id,
            Request::Update(request) => &request.request_id,
        }
    }
}

pub fn player_id(text: &str) -> PlayerId {
    PlayerId::new(text).expect("a player's id")
}

pub fn table_id(text: &str) -> TableId {
    TableId(uuid::Uuid::try_parse(text).expect("a table's id").into_bytes())
}

pub fn hand_id(text: &str) -> HandId {
    HandId(uuid::Uuid::try_parse(text).expect("a hand's id").into_bytes())
}

pub fn decode_view(hand: &pb::Hand) -> View {
    view_of(hand).expect("a hand as this version sends it")
}

/// Converts milliseconds to a duration field such as `settle_after`. Zero leaves the field unset.
pub fn duration_ms(millis: u32) -> Option<prost_types::Duration> {
    let nanos = i32::try_from(millis % 1000 * 1_000_000).expect("less than a second");
    (millis > 0).then(|| prost_types::Duration { seconds: (millis / 1000).into(), nanos })
}

/// Builds the requests for a six-player table, and generates their request IDs.
#[derive(Clone)]
pub struct SixMaxTable {
    pub id: String,
    /// Each player's buy-in. The same amount stays in the player's wallet.
    pub chips: i64,
    settle_after_ms: u32,
    request_count: u64,
}

impl SixMaxTable {
    /// Returns the table with this number, which makes its table, player and request IDs unique.
    pub fn new(number: u8, chips: i64, settle_after_ms: u32) -> SixMaxTable {
        SixMaxTable {
            id: format!("0198c0de-0000-7000-8000-0000000000{number:02x}"),
            chips,
            settle_after_ms,
            request_count: 0,
        }
    }

    pub fn table_id(&self) -> TableId {
        table_id(&self.id)
    }

    pub fn player(&self, seat: u8) -> String {
        format!("{}-{seat}", &self.id[34..])
    }

    fn request_id(&mut self) -> String {
        self.request_count += 1;
        format!("{}-{}", &self.id[34..], self.request_count)
    }

    /// Returns the table's settings: Full Tilt rules, with a rake of one chip in 20.
    pub fn settings(&self) -> pb::TableSettings {
        let preset = pb::RulesPreset::FullTilt.into();
        pb::TableSettings {
            stakes: Some(pb::Stakes { small_bet: SMALL_BET, ..pb::Stakes::default() }),
            rules: Some(pb::HouseRules { preset, ..pb::HouseRules::default() }),
            rake: Some(pb::Rake { amount: 1, step: 20, none_on_third_street: true, ..pb::Rake::default() }),
            settle_after: duration_ms(self.settle_after_ms),
            ..pb::TableSettings::default()
        }
    }

    /// Builds the requests that create the table, fund the players' wallets and seat the players.
    pub fn setup_requests(&mut self) -> Vec<Request> {
        let table_id = self.id.clone();
        let settings = Some(self.settings());
        let request_id = self.request_id();
        let mut requests = vec![Request::Create(pb::CreateTableRequest { table_id, settings, request_id })];
        for seat in 1..=PLAYERS {
            let player_id = self.player(seat);
            let buy_in = self.chips;
            let request_id = self.request_id();
            let deposit = pb::DepositRequest {
                player_id: player_id.clone(),
                amount: 2 * buy_in,
                request_id,
                ..Default::default()
            };
            let table_id = self.id.clone();
            let seat = i32::from(seat);
            let request_id = self.request_id();
            let sit =
                pb::TakeSeatRequest { table_id, player_id, buy_in, seat, request_id, ..pb::TakeSeatRequest::default() };
            requests.extend([Request::Deposit(deposit), Request::Sit(sit)]);
        }
        requests
    }

    /// Builds a request to deal the hand with this number.
    pub fn deal(&mut self, hand_number: i32) -> Request {
        let table_id = self.id.clone();
        let request_id = self.request_id();
        Request::Deal(pb::DealRequest { table_id, hand_number, request_id, during_pause: false })
    }

    /// Builds the request for an action by the player whose turn it is. The response shows the cards that `as_player`
    /// may see, or only the public cards if `as_player` is empty.
    pub fn act(&mut self, hand: &pb::Hand, action: Action, as_player: &str) -> Request {
        Request::Act(pb::ActRequest {
            hand_id: hand.hand_id.clone(),
            player_id: hand.turn.as_ref().expect("somebody's turn").player_id.clone(),
            action: action.code(),
            expected_seq: hand.seq,
            request_id: self.request_id(),
            as_player: as_player.to_owned(),
        })
    }

    pub fn settle(&mut self, hand: &pb::Hand) -> Request {
        Request::Settle(pb::SettleRequest { hand_id: hand.hand_id.clone(), request_id: self.request_id() })
    }

    pub fn add_chips(&mut self, seat: u8, amount: i64) -> Request {
        let table_id = self.id.clone();
        let player_id = self.player(seat);
        let request_id = self.request_id();
        Request::AddChips(pb::AddChipsRequest { table_id, player_id, amount, request_id })
    }

    pub fn leave(&mut self, seat: u8) -> Request {
        let table_id = self.id.clone();
        let player_id = self.player(seat);
        let request_id = self.request_id();
        Request::Leave(pb::LeaveSeatRequest {
            table_id,
            player_id,
            request_id,
            after_hand: false,
            ..pb::LeaveSeatRequest::default()
        })
    }

    /// Fetches the table as `as_player` sees it. An empty `as_player` gives the public view.
    pub async fn get_table(&self, client: &mut Client, as_player: &str) -> Result<pb::Table, Status> {
        let get = pb::GetTableRequest { table_id: self.id.clone(), as_player: as_player.to_owned() };
        Ok(client.tables.get_table(get).await?.into_inner().table.expect("a table"))
    }

    /// Fetches the latest hand as `as_player` sees it. An empty `as_player` gives the public view.
    pub async fn get_hand(&self, client: &mut Client, as_player: &str) -> Result<pb::Hand, Status> {
        Ok(self.get_table(client, as_player).await?.hand.expect("a hand"))
    }
}

/// Sends a request, and panics if it fails.
pub async fn send_ok(client: &mut Client, request: &Request) -> Reply {
    request.send(client).await.unwrap_or_else(|status| panic!("{request:?}: {status:?}"))
}

/// Voids the latest hand.
pub async fn void_latest_hand(client: &mut Client, table: &SixMaxTable) -> pb::Hand {
    let hand_id = table.get_hand(client, "").await.expect("a hand").hand_id;
    let void = pb::VoidHandRequest { request_id: format!("void {hand_id}"), hand_id, reason: "a test".to_owned() };
    client.dealer.void_hand(void).await.expect("voided").into_inner().hand.expect("a hand")
}

/// Clears `settle_time` in a response. Each dealer computes that time from the age of the last record, so it varies
/// slightly.
pub fn clear_settle_time(mut reply: Reply) -> Reply {
    let in_table = reply.table.as_mut().and_then(|table| table.hand.as_mut());
    for hand in reply.hand.iter_mut().chain(in_table) {
        hand.settle_time = None;
    }
    reply
}

/// Returns the expected response to a retry of `request`: the current state of everything in the `first` response,
/// passed through [`clear_settle_time`].
pub async fn expected_retry_reply(client: &mut Client, request: &Request, first: &Reply) -> Reply {
    let as_player = if let Request::Act(act) = request { act.as_player.clone() } else { String::new() };
    if let Some(pb::Hand { hand_id, .. }) = &first.hand {
        let get = pb::GetHandRequest { hand_id: hand_id.clone(), as_player };
        return clear_settle_time(Reply::with_hand(
            client.dealer.get_hand(get).await.expect("a hand").into_inner().hand,
        ));
    }
    let mut wallet = None;
    if let Some(pb::Wallet { player_id, .. }) = &first.wallet {
        let get = pb::GetWalletRequest { player_id: player_id.clone(), ..Default::default() };
        wallet = client.wallets.get_wallet(get).await.expect("a wallet").into_inner().wallet;
    }
    let Some(pb::Table { table_id, .. }) = &first.table else { return Reply::with_wallet(wallet) };
    let get = pb::GetTableRequest { table_id: table_id.clone(), as_player };
    clear_settle_time(Reply::with_table(
        client.tables.get_table(get).await.expect("a table").into_inner().table,
        wallet,
    ))
}

/// Creates the table and seats all players, through one dealer.
pub async fn set_up_table(client: &mut Client, table: &mut SixMaxTable) {
    for request in table.setup_requests() {
        send_ok(client, &request).await;
    }
}

/// Builds the next request at a table that plays continuously, based on the public view in the `last` response.
pub fn next_request(table: &mut SixMaxTable, bots: &mut Bots, last: &Reply) -> Request {
    let hand = last.hand.as_ref().expect("a hand");
    match bots.choose(&decode_view(hand)) {
        Some((_, action)) => table.act(hand, action, ""),
        None if hand.status() == pb::HandStatus::PlayedOut => table.settle(hand),
        None => table.deal(hand.hand_number + 1),
    }
}

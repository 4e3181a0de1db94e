//! Requests that are safe to retry, each sent with a deadline.

use std::collections::BTreeMap;
use std::time::Duration;

use tonic::{Code, Status};
use tonic_types::StatusExt;

use super::{Client, reason};
use crate::pb;

/// A request that is safe to retry. Every request that changes state has a `request_id`.
#[derive(Clone, PartialEq, Debug)]
pub enum Request {
    /// Creates a table. The caller must choose the table's ID.
    CreateTable(pb::CreateTableRequest),
    /// Deposits chips into a wallet.
    Deposit(pb::DepositRequest),
    /// Seats a player.
    TakeSeat(pb::TakeSeatRequest),
    /// Moves chips from a player's wallet to their seat.
    AddChips(pb::AddChipsRequest),
    /// Frees a seat.
    LeaveSeat(pb::LeaveSeatRequest),
    /// Deals a player in again after they sat out.
    SitIn(pb::SitInRequest),
    /// Deals a hand.
    Deal(pb::DealRequest),
    /// Performs a player's action.
    Act(pb::ActRequest),
    /// Settles a hand and pays its winners.
    Settle(pb::SettleRequest),
    /// Reads a hand.
    GetHand(pb::GetHandRequest),
    /// Reads a table with its latest hand.
    GetTable(pb::GetTableRequest),
}

/// The response to a successful request.
#[derive(Clone, PartialEq, Debug)]
pub struct Done {
    /// The sequence number of the hand, table or wallet after the call.
    pub seq: i32,
    /// The hand, if the response contains one.
    pub hand: Option<pb::Hand>,
}

/// The error of a call that was rejected or got no response.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{reason}: {message}")]
pub struct Failed {
    /// The name of a `razz.dealer.v1.ErrorReason` without its prefix. If the status has no reason, this is `NO_ANSWER`,
    /// `DEADLINE_EXCEEDED` or the name of the gRPC code.
    pub reason: String,
    /// Whether a retry may succeed, at this dealer or another. The request takes effect at most once, however often it
    /// is sent.
    pub again: bool,
    /// The error message from the dealer or the transport.
    pub message: String,
    /// The error's metadata, such as `balance`. `error_reason.proto` lists the keys for each reason.
    pub facts: BTreeMap<String, String>,
}

impl Request {
    /// Sends the request, and waits at most `within` for the response.
    ///
    /// # Errors
    /// Fails if the request is rejected, or no response arrives in time.
    pub async fn send(&self, client: &mut Client, within: Duration) -> Result<Done, Failed> {
        // The dealer gets the deadline too, but this local timeout also fires if the connection is dead.
        match tokio::time::timeout(within, self.call(client, within)).await {
            Ok(answer) => answer?.ok_or_else(|| Failed::new("INTERNAL", false, "the dealer's response is empty")),
            Err(_) => Err(Failed::new(OVERDUE, true, &format!("no response within {within:?}"))),
        }
    }

    async fn call(&self, client: &mut Client, within: Duration) -> Result<Option<Done>, Status> {
        let (table, hand) = match self {
            Request::CreateTable(asked) => {
                (client.tables.create_table(timed(asked, within)).await?.into_inner().table, None)
            }
            Request::TakeSeat(asked) => (client.tables.take_seat(timed(asked, within)).await?.into_inner().table, None),
            Request::AddChips(asked) => (client.tables.add_chips(timed(asked, within)).await?.into_inner().table, None),
            Request::LeaveSeat(asked) => {
                (client.tables.leave_seat(timed(asked, within)).await?.into_inner().table, None)
            }
            Request::SitIn(asked) => (client.tables.sit_in(timed(asked, within)).await?.into_inner().table, None),
            Request::Deal(asked) => (None, client.dealer.deal(timed(asked, within)).await?.into_inner().hand),
            Request::Act(asked) => (None, client.dealer.act(timed(asked, within)).await?.into_inner().hand),
            Request::Settle(asked) => (None, client.dealer.settle(timed(asked, within)).await?.into_inner().hand),
            Request::GetHand(asked) => (None, client.dealer.get_hand(timed(asked, within)).await?.into_inner().hand),
            Request::GetTable(asked) => {
                let table = client.tables.get_table(timed(asked, within)).await?.into_inner().table;
                return Ok(table.map(|table| Done { seq: table.seq, hand: table.hand }));
            }
            Request::Deposit(asked) => {
                let wallet = client.wallets.deposit(timed(asked, within)).await?.into_inner().wallet;
                return Ok(wallet.map(|wallet| Done { seq: wallet.seq, hand: None }));
            }
        };
        let seq = hand.as_ref().map(|hand| hand.seq).or(table.map(|table| table.seq));
        Ok(seq.map(|seq| Done { seq, hand }))
    }

    /// Returns the `request_id`, or an empty string for a read-only request.
    pub fn id(&self) -> &str {
        match self {
            Request::CreateTable(asked) => &asked.request_id,
            Request::Deposit(asked) => &asked.request_id,
            Request::TakeSeat(asked) => &asked.request_id,
            Request::AddChips(asked) => &asked.request_id,
            Request::LeaveSeat(asked) => &asked.request_id,
            Request::SitIn(asked) => &asked.request_id,
            Request::Deal(asked) => &asked.request_id,
            Request::Act(asked) => &asked.request_id,
            Request::Settle(asked) => &asked.request_id,
            Request::GetHand(_) | Request::GetTable(_) => "",
        }
    }

    /// Returns the ID of the hand, table or player that the request targets, which is the scope of its `request_id`.
    pub fn scope(&self) -> &str {
        match self {
            Request::Deposit(asked) => &asked.player_id,
            Request::CreateTable(asked) => &asked.table_id,
            Request::TakeSeat(asked) => &asked.table_id,
            Request::AddChips(asked) => &asked.table_id,
            Request::LeaveSeat(asked) => &asked.table_id,
            Request::SitIn(asked) => &asked.table_id,
            Request::Deal(asked) => &asked.table_id,
            Request::Act(asked) => &asked.hand_id,
            Request::Settle(asked) => &asked.hand_id,
            Request::GetHand(asked) => &asked.hand_id,
            Request::GetTable(asked) => &asked.table_id,
        }
    }
}

fn timed<T: Clone>(asked: &T, within: Duration) -> tonic::Request<T> {
    let mut request = tonic::Request::new(asked.clone());
    request.set_timeout(within);
    request
}

const OVERDUE: &str = "DEADLINE_EXCEEDED";

impl Failed {
    pub(super) fn new(reason: &str, again: bool, message: &str) -> Failed {
        Failed { reason: reason.to_owned(), again, message: message.to_owned(), facts: BTreeMap::new() }
    }

    /// Returns the metadata value for `fact`, parsed as an integer.
    pub fn number(&self, fact: &str) -> Option<i64> {
        self.facts.get(fact)?.parse().ok()
    }
}

impl From<Status> for Failed {
    fn from(status: Status) -> Failed {
        let failed = |reason: &str, again| Failed::new(reason, again, status.message());
        match (reason(&status), status.code()) {
            (_, Code::DeadlineExceeded) => failed(OVERDUE, true),
            // A status with a reason comes from the dealer itself.
            (reason, code) if !reason.is_empty() => {
                let facts = status.get_details_error_info().map(|info| info.metadata.into_iter().collect());
                let again = matches!(code, Code::Unavailable | Code::ResourceExhausted);
                Failed { facts: facts.unwrap_or_default(), ..failed(&reason, again) }
            }
            // tonic reports lost connections and its own timeouts with these codes.
            (_, Code::Unavailable | Code::Unknown | Code::Internal | Code::Cancelled) => failed("NO_ANSWER", true),
            (_, code) => failed(&format!("{code:?}"), false),
        }
    }
}

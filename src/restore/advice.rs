//! Says how to correct a rejected line of the list.

use prost::Message;
use serde_json::json;

use super::{Output, SEAMLESS_REFERENCE};
use crate::client::FailedCall;
use crate::grpc::{Call, StaffClient};
use crate::ledger::HOUSE;
use crate::pb;
use crate::sha256::sha256;
use crate::text::escape_json;

const LEAVE_SEAT: &str = " If the player had left one of those seats, insert LeaveSeat.";
const FUND_THE_HOUSE: &str =
    "Insert CollectRake before it. If the rake came from lost hands, insert a Deposit for \"house\".";

#[derive(Default)]
pub(super) struct Advice {
    /// The tables at which the player has a seat.
    seats: Vec<String>,
    text: String,
    /// A line that the operator may insert. It is never sent from here, because only a person can tell if it is right.
    suggested_line: Option<String>,
}

impl Advice {
    fn new(text: impl Into<String>) -> Advice {
        Advice { text: text.into(), ..Advice::default() }
    }

    pub fn print(&self, out: &dyn Output, line_number: usize) {
        for table in &self.seats {
            say!(out, "  The player has a seat at table {table}.");
        }
        say!(out, "line {line_number}: {}", self.text);
        if let Some(line) = &self.suggested_line {
            say!(out, "{}", escape_json(line));
        }
    }
}

pub(super) async fn advise_on_rejection(
    client: &StaffClient,
    call: &Call,
    reason: &str,
) -> Result<Option<Advice>, FailedCall> {
    let (chips, advice) = match (reason, call) {
        ("BALANCE_TOO_LOW", Call::Withdraw(request)) => {
            let chips = PlayerChips::read(client, &request.player_id, &request.currency).await?;
            let advice = advise_on_withdrawal(request, &chips);
            (chips, advice)
        }
        ("BALANCE_TOO_LOW", Call::SeizeChips(request)) => {
            let chips = PlayerChips::read(client, &request.player_id, &request.currency).await?;
            let advice = advise_on_seizure(&chips);
            (chips, advice)
        }
        ("BALANCE_TOO_LOW", Call::PayFromHouse(_)) => return Ok(Some(Advice::new(FUND_THE_HOUSE))),
        ("BALANCE_TOO_LOW", Call::PayIntoPool(request)) if request.player_id == HOUSE => {
            return Ok(Some(Advice::new(FUND_THE_HOUSE)));
        }
        ("BALANCE_TOO_LOW", Call::PayIntoPool(request)) => {
            let chips = PlayerChips::read(client, &request.player_id, &request.currency).await?;
            let advice = advise_on_debit(&**request, (&request.player_id, &request.currency), request.amount, &chips);
            (chips, advice)
        }
        ("BALANCE_TOO_LOW", Call::PayToHouse(request)) => {
            let chips = PlayerChips::read(client, &request.player_id, &request.currency).await?;
            let advice = advise_on_debit(&**request, (&request.player_id, &request.currency), request.amount, &chips);
            (chips, advice)
        }
        ("BALANCE_TOO_LOW", Call::PayFromPool(_)) => {
            let text = "The prize pool lacks an entry or a guarantee. If you have deleted one, put it back, or insert \
                        a PayIntoPool with a guarantee of the house before this line.";
            return Ok(Some(Advice::new(text)));
        }
        ("STILL_IN_HAND", Call::LeaveSeat(request)) => {
            return Ok(client.read_table(&request.table_id).await?.hand.as_ref().map(advise_on_open_hand));
        }
        _ => return Ok(None),
    };
    Ok(Some(Advice { seats: chips.tables.into_iter().map(|table| table.table_id).collect(), ..advice }))
}

/// Where a player's chips in one currency are.
struct PlayerChips {
    balance: i64,
    tables: Vec<pb::Table>,
}

impl PlayerChips {
    async fn read(client: &StaffClient, player: &str, currency: &str) -> Result<PlayerChips, FailedCall> {
        let balance = client.read_balance(player, currency).await?;
        if player == HOUSE {
            return Ok(PlayerChips { balance, tables: Vec::new() });
        }

        // Older releases could close a table at which players were seated.
        let (player_id, currency) = (player.to_owned(), currency.to_owned());
        let filter = pb::ListTablesRequest { player_id, currency, include_closed: true, ..Default::default() };
        Ok(PlayerChips { balance, tables: client.read_tables(filter).await? })
    }

    const fn advice_on_seats(&self) -> &'static str {
        if self.tables.is_empty() { "" } else { LEAVE_SEAT }
    }
}

fn advise_on_withdrawal(withdrawal: &pb::WithdrawRequest, chips: &PlayerChips) -> Advice {
    if withdrawal.reference == SEAMLESS_REFERENCE {
        return Advice::new("Delete this payment of a seamless wallet, and leave the player's seat alone.");
    }
    if withdrawal.player_id == HOUSE {
        return Advice::new("Insert CollectRake before it. If the rake came from lost hands, delete it.");
    }
    if chips.tables.iter().filter_map(|table| table.settings.as_ref()).any(|table| table.tournament.is_some()) {
        return Advice::new("The player is in a tournament again. Delete it if that part will be played again.");
    }

    let missing = withdrawal.amount - chips.balance;
    let text = format!(
        "{missing} chips are missing. If this is a payment of a seamless wallet, delete it.{} Otherwise, to replace \
         lost winnings, insert this before it:",
        chips.advice_on_seats()
    );
    let deposit = format_covering_deposit(withdrawal, (&withdrawal.player_id, &withdrawal.currency), missing);
    Advice { suggested_line: Some(deposit), ..Advice::new(text) }
}

/// Advises on an entry, a fee or a correction. `wallet` is its player and currency.
fn advise_on_debit(request: &impl Message, wallet: (&str, &str), amount: i64, chips: &PlayerChips) -> Advice {
    let missing = amount - chips.balance;
    let seats = chips.advice_on_seats();
    let text = format!("{missing} chips are missing.{seats} To replace lost winnings, insert this before it:");
    Advice { suggested_line: Some(format_covering_deposit(request, wallet, missing)), ..Advice::new(text) }
}

fn format_covering_deposit(request: &impl Message, (player, currency): (&str, &str), amount: i64) -> String {
    // The request's own ID may be too long for a prefix.
    let id = hex::encode(&sha256(&[&request.encode_to_vec()])[..16]);
    let (player, currency) = (json!(player), json!(currency));
    let payment = format!(r#""playerId": {player}, "currency": {currency}, "amount": {amount}"#);
    format!(r#"{{"call": "Deposit", {payment}, "reference": "Winnings lost in a restore", "requestId": "cover-{id}"}}"#)
}

/// No deposit is suggested, because seized chips were not paid out.
fn advise_on_seizure(chips: &PlayerChips) -> Advice {
    Advice::new(format!(
        "The wallet has only {} chips.{} If the rest was won in lost hands, the losers have it back: reduce the amount \
         or delete the line, and review their refunds.",
        chips.balance,
        chips.advice_on_seats()
    ))
}

/// The hand is not settled from here, because staff may have voided it in the old database.
fn advise_on_open_hand(hand: &pb::Hand) -> Advice {
    if hand.settle_time.is_none() {
        return Advice::new("Move the hand's VoidHand line before this line.");
    }

    let line = format!(r#"{{"call": "Settle", "handId": "{}", "requestId": "settle-after-restore"}}"#, hand.hand_id);
    let text = "The hand waits for Settle. Unless staff must void it with VoidHand, insert this before the line:";
    Advice { suggested_line: Some(line), ..Advice::new(text) }
}

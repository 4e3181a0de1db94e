//! Repeats the lines of the list, and says how to correct a rejected one. Each has its original request ID, so none is
//! applied twice.

use std::collections::HashMap;

use prost::Message;
use serde_json::json;

use super::calls::{Call, read_table, read_tables};
use super::lines::{Action, Line};
use super::{LISTED_PREFIX, Output, SEAMLESS_REFERENCE};
use crate::client::{Client, FailedCall};
use crate::ledger::HOUSE;
use crate::pb;
use crate::pb::ErrorReason;
use crate::sha256::sha256;
use crate::store::restore_lock::RestoreLock;
use crate::text::{escape_json, escape_line};

/// What a line is about. The lines of one subject keep their order.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Subject<'a> {
    Player(&'a str),
    Caller(&'a str),
    Table(&'a str),
    Hand(&'a str),
    Tournament(&'a str),
    Lease,
}

fn subject_of(line: &Line) -> Subject<'_> {
    let call = match &line.action {
        Action::Call(call) => call,
        Action::SetLevel(level) => return Subject::Tournament(&level.currency),
    };
    match call {
        Call::SuspendPlayer(request) => Subject::Player(&request.player_id),
        Call::ReinstatePlayer(request) => Subject::Player(&request.player_id),
        Call::SeizeChips(request) => Subject::Player(&request.player_id),
        Call::Deposit(request) => Subject::Player(&request.player_id),
        Call::Withdraw(request) => Subject::Player(&request.player_id),
        Call::PayFromHouse(request) => Subject::Player(&request.player_id),
        Call::PayToHouse(request) => Subject::Player(&request.player_id),
        Call::PayIntoPool(request) => Subject::Player(&request.player_id),
        Call::PayFromPool(request) => Subject::Player(&request.player_id),
        Call::LeaveSeat(request) => Subject::Player(&request.player_id),
        Call::RevokeTokens(request) => Subject::Caller(&request.name),
        Call::RestoreTokens(request) => Subject::Caller(&request.name),
        Call::PauseTournament(request) => Subject::Table(&request.table_id),
        Call::ResumeTournament(request) => Subject::Table(&request.table_id),
        Call::CollectRake(request) => Subject::Table(&request.table_id),
        Call::SetCardKey(request) => Subject::Table(&request.table_id),
        Call::UpdateTable(request) => Subject::Table(&request.table_id),
        Call::CloseTable(request) => Subject::Table(&request.table_id),
        Call::EndLease(_) => Subject::Lease,
        Call::Settle(request) => Subject::Hand(&request.hand_id),
        Call::VoidHand(request) => Subject::Hand(&request.hand_id),
    }
}

/// Repeats the lines, prints why any of them failed, and returns how many are done.
///
/// After a rejection, the later lines of its subject wait, so that a later block on withdrawals cannot prevent an
/// earlier withdrawal. Payments into wallets also wait for every earlier seizure, because they may refund its chips.
/// A prize waits for every earlier entry in its currency, or it would be paid with those of other tournaments.
pub(super) async fn repeat_lines(
    client: &Client,
    lines: &[Line],
    lock: &mut RestoreLock,
    out: &dyn Output,
) -> anyhow::Result<usize> {
    // The number of the line that each subject waits for.
    let mut awaited: HashMap<Subject<'_>, usize> = HashMap::new();
    let mut unbooked_seizure = None;
    let mut unbooked_entries: HashMap<&str, usize> = HashMap::new();
    let mut done = 0;

    for line in lines {
        lock.check().await?;
        let subject = subject_of(line);
        if let (Action::Call(Call::Deposit(_) | Call::PayFromHouse(_)), Some(seizure)) =
            (&line.action, unbooked_seizure)
        {
            awaited.entry(subject).or_insert(seizure);
        }
        if let Action::Call(Call::PayFromPool(request)) = &line.action
            && let Some(&entry) = unbooked_entries.get(request.currency.as_str())
        {
            awaited.entry(subject).or_insert(entry);
        }

        if let Some(number) = awaited.get(&subject) {
            say!(out, "line {}: {} waits for line {number}", line.number, line.name());
        } else if let Err(failure) = apply(client, &line.action, out).await {
            if failure.again {
                let advice = format!("the room is still held, and it is safe to try again: line {}", line.number);
                return Err(anyhow::Error::new(failure).context(advice));
            }
            report_rejection(client, line, &failure, out).await;
            awaited.insert(subject, line.number);
        } else {
            done += 1;
        }

        if line.is_seizure() && awaited.contains_key(&subject) {
            unbooked_seizure = Some(line.number);
        }
        if let Action::Call(Call::PayIntoPool(request)) = &line.action
            && awaited.contains_key(&subject)
        {
            unbooked_entries.entry(&request.currency).or_insert(line.number);
        }
    }
    Ok(done)
}

async fn apply(client: &Client, action: &Action, out: &dyn Output) -> Result<(), FailedCall> {
    let call = match action {
        Action::Call(call) => call,
        Action::SetLevel(level) => return level.apply(client, out).await,
    };

    // A listed change may have become needless, as when a repeated suspension has freed the seat.
    let is_needless = |reason: ErrorReason| match call {
        Call::LeaveSeat(request) => request.request_id.starts_with(LISTED_PREFIX) && reason == ErrorReason::NotSeated,
        Call::SetCardKey(request) => request.request_id.starts_with(LISTED_PREFIX) && reason == ErrorReason::NotSeated,
        Call::UpdateTable(request) => {
            request.request_id.starts_with(LISTED_PREFIX) && reason == ErrorReason::TableClosed
        }
        _ => false,
    };
    match call.clone().send(client.clone()).await.map_err(FailedCall::from) {
        Err(failure) if is_needless(failure.reason.stated()) => Ok(()),
        result => result,
    }
}

async fn report_rejection(client: &Client, line: &Line, failure: &FailedCall, out: &dyn Output) {
    let reason = failure.reason.to_string();
    let parts = [line.name(), &reason, &failure.message].into_iter().filter(|part| !part.is_empty());
    say!(out, "line {}: {}", line.number, escape_line(&parts.collect::<Vec<_>>().join(": ")));

    let Action::Call(call) = &line.action else { return };
    match advise_on_rejection(client, call, failure.reason.stated()).await {
        Ok(Some(advice)) => advice.print(out, line.number),
        Ok(None) => {}
        Err(error) => say!(out, "line {}: The correction is unknown: {}", line.number, escape_line(&error.message)),
    }
}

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

async fn advise_on_rejection(client: &Client, call: &Call, reason: ErrorReason) -> Result<Option<Advice>, FailedCall> {
    let (chips, advice) = match (reason, call) {
        (ErrorReason::BalanceTooLow, Call::Withdraw(request)) => {
            let chips = PlayerChips::read(client, &request.player_id, &request.currency).await?;
            let advice = advise_on_withdrawal(request, &chips);
            (chips, advice)
        }
        (ErrorReason::BalanceTooLow, Call::SeizeChips(request)) => {
            let chips = PlayerChips::read(client, &request.player_id, &request.currency).await?;
            let advice = advise_on_seizure(&chips);
            (chips, advice)
        }
        (ErrorReason::BalanceTooLow, Call::PayFromHouse(_)) => return Ok(Some(Advice::new(FUND_THE_HOUSE))),
        (ErrorReason::BalanceTooLow, Call::PayIntoPool(request)) if request.player_id == HOUSE => {
            return Ok(Some(Advice::new(FUND_THE_HOUSE)));
        }
        (ErrorReason::BalanceTooLow, Call::PayIntoPool(request)) => {
            let chips = PlayerChips::read(client, &request.player_id, &request.currency).await?;
            let advice = advise_on_debit(&**request, (&request.player_id, &request.currency), request.amount, &chips);
            (chips, advice)
        }
        (ErrorReason::BalanceTooLow, Call::PayToHouse(request)) => {
            let chips = PlayerChips::read(client, &request.player_id, &request.currency).await?;
            let advice = advise_on_debit(&**request, (&request.player_id, &request.currency), request.amount, &chips);
            (chips, advice)
        }
        (ErrorReason::BalanceTooLow, Call::PayFromPool(_)) => {
            let text = "The prize pool lacks an entry or a guarantee. If you have deleted one, put it back, or insert \
                        a PayIntoPool with a guarantee of the house before this line.";
            return Ok(Some(Advice::new(text)));
        }
        (ErrorReason::StillInHand, Call::LeaveSeat(request)) => {
            return Ok(read_table(client, &request.table_id).await?.hand.as_ref().map(advise_on_open_hand));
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
    async fn read(client: &Client, player: &str, currency: &str) -> Result<PlayerChips, FailedCall> {
        let request = pb::GetWalletRequest { player_id: player.to_owned(), currency: currency.to_owned() };
        let balance = client.wallets.clone().get_wallet(request).await?.into_inner().wallet.unwrap_or_default().balance;
        if player == HOUSE {
            return Ok(PlayerChips { balance, tables: Vec::new() });
        }

        // Older releases could close a table at which players were seated.
        let (player_id, currency) = (player.to_owned(), currency.to_owned());
        let filter = pb::ListTablesRequest { player_id, currency, include_closed: true, ..Default::default() };
        Ok(PlayerChips { balance, tables: read_tables(client, filter).await? })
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

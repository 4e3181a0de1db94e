//! Repeats the lines of the list. Each has its original request ID, so none is applied twice.

use std::collections::HashMap;

use super::advice::advise_on_rejection;
use super::lines::{Action, Line};
use super::{LISTED_PREFIX, Output};
use crate::client::FailedCall;
use crate::grpc::{Call, StaffClient};
use crate::store::restore_lock::RestoreLock;
use crate::text::escape_line;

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
    client: &StaffClient,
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

async fn apply(client: &StaffClient, action: &Action, out: &dyn Output) -> Result<(), FailedCall> {
    let call = match action {
        Action::Call(call) => call,
        Action::SetLevel(level) => return level.apply(client, out).await,
    };

    // A listed change may have become needless, as when a repeated suspension has freed the seat.
    let is_needless = |reason: &str| match call {
        Call::LeaveSeat(request) => request.request_id.starts_with(LISTED_PREFIX) && reason == "NOT_SEATED",
        Call::SetCardKey(request) => request.request_id.starts_with(LISTED_PREFIX) && reason == "NOT_SEATED",
        Call::UpdateTable(request) => request.request_id.starts_with(LISTED_PREFIX) && reason == "TABLE_CLOSED",
        _ => false,
    };
    match client.send(call.clone()).await.map_err(FailedCall::from) {
        Err(failure) if is_needless(&failure.reason) => Ok(()),
        result => result,
    }
}

async fn report_rejection(client: &StaffClient, line: &Line, failure: &FailedCall, out: &dyn Output) {
    let parts = [line.name(), &failure.reason, &failure.message].into_iter().filter(|part| !part.is_empty());
    say!(out, "line {}: {}", line.number, escape_line(&parts.collect::<Vec<_>>().join(": ")));

    let Action::Call(call) = &line.action else { return };
    match advise_on_rejection(client, call, &failure.reason).await {
        Ok(Some(advice)) => advice.print(out, line.number),
        Ok(None) => {}
        Err(error) => say!(out, "line {}: The correction is unknown: {}", line.number, escape_line(&error.message)),
    }
}

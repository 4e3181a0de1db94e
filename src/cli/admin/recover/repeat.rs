//! Repeats the lines of the list. Each has its original request ID, so none is applied twice.

use std::collections::HashMap;

use super::advice::advise_on_rejection;
use super::lines::{Action, Line};
use super::shared::DEPARTURE_PREFIX;
use crate::client::FailedCall;
use crate::grpc::{Call, StaffClient};
use crate::text::escape_line;

/// What a line is about. The lines of one subject keep their order.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Subject<'a> {
    Player(&'a str),
    Caller(&'a str),
    Table(&'a str),
    Hand(&'a str),
    Tournament(&'a str),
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
        Call::LeaveSeat(request) => Subject::Player(&request.player_id),
        Call::RevokeTokens(request) => Subject::Caller(&request.name),
        Call::RestoreTokens(request) => Subject::Caller(&request.name),
        Call::PauseTournament(request) => Subject::Table(&request.table_id),
        Call::ResumeTournament(request) => Subject::Table(&request.table_id),
        Call::CollectRake(request) => Subject::Table(&request.table_id),
        Call::Settle(request) => Subject::Hand(&request.hand_id),
        Call::VoidHand(request) => Subject::Hand(&request.hand_id),
    }
}

/// Repeats the lines, prints why any of them failed, and returns how many are done.
///
/// After a rejection, the later lines of its subject wait, so that a later block on withdrawals cannot prevent an
/// earlier withdrawal. Payments into wallets also wait for every earlier seizure, because they may refund its chips.
pub(super) async fn repeat_lines(client: &StaffClient, lines: &[Line]) -> anyhow::Result<usize> {
    // The number of the line that each subject waits for.
    let mut awaited: HashMap<Subject<'_>, usize> = HashMap::new();
    let mut unbooked_seizure = None;
    let mut done = 0;

    for line in lines {
        let subject = subject_of(line);
        if let (Action::Call(Call::Deposit(_) | Call::PayFromHouse(_)), Some(seizure)) =
            (&line.action, unbooked_seizure)
        {
            awaited.entry(subject).or_insert(seizure);
        }

        if let Some(number) = awaited.get(&subject) {
            say!("line {}: {} waits for line {number}", line.number, line.name());
        } else if let Err(failure) = apply(client, &line.action).await {
            if failure.again {
                let advice = format!("the room is still held, and it is safe to try again: line {}", line.number);
                return Err(anyhow::Error::new(failure).context(advice));
            }
            report_rejection(client, line, &failure).await;
            awaited.insert(subject, line.number);
        } else {
            done += 1;
        }

        if line.is_seizure() && awaited.contains_key(&subject) {
            unbooked_seizure = Some(line.number);
        }
    }
    Ok(done)
}

async fn apply(client: &StaffClient, action: &Action) -> Result<(), FailedCall> {
    let call = match action {
        Action::Call(call) => call,
        Action::SetLevel(level) => return level.apply(client).await,
    };

    // A listed departure may already have happened, as when a repeated suspension has freed the seat.
    let is_listed_departure = matches!(call, Call::LeaveSeat(seat) if seat.request_id.starts_with(DEPARTURE_PREFIX));
    match client.send(call.clone()).await.map_err(FailedCall::from) {
        Err(failure) if is_listed_departure && failure.reason == "NOT_SEATED" => Ok(()),
        result => result,
    }
}

async fn report_rejection(client: &StaffClient, line: &Line, failure: &FailedCall) {
    let parts = [line.name(), &failure.reason, &failure.message].into_iter().filter(|part| !part.is_empty());
    say!("line {}: {}", line.number, escape_line(&parts.collect::<Vec<_>>().join(": ")));

    let Action::Call(call) = &line.action else { return };
    match advise_on_rejection(client, call, &failure.reason).await {
        Ok(Some(advice)) => advice.print(line.number),
        Ok(None) => {}
        Err(error) => say!("line {}: The correction is unknown: {}", line.number, escape_line(&error.message)),
    }
}

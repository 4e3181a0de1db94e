//! Puts the lost staff records and payments into one order, and turns them into lines. A seizure has one of each, and
//! an internal payment is in two wallets. Their records are joined into a single line.

use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};

use super::line::{Call, Line};
use super::{quote, split_wallet_key};
use crate::grpc::payment_type;
use crate::ledger::{Party, TransferKind};
use crate::record::{SEIZURE_REFERENCE, WalletRecord, payment_hash};
use crate::restore::LOST_HANDS_WARNING;
use crate::store::loss::Payment;
use crate::store::staff::{SHARED_CASE, StaffKind, StaffRecord, StaffRequest, unnamed_case_id};

/// Returns the lines in the order in which they must be repeated. `staff` must be oldest first. Adds to `notes` what
/// the reviewer must know.
pub(super) fn build_lines(
    staff: &[StaffRecord],
    mut payments: Vec<Payment>,
    notes: &mut Vec<String>,
) -> Result<Vec<Line>, ContradictoryOrder> {
    let mut lines: Vec<Line> = staff.iter().filter_map(staff_line).collect();
    let staff_count = lines.len();
    let mut streams = vec![(0..lines.len()).collect()];

    let seizures = lines.iter().enumerate().filter(|(_, line)| line.call == Call::SeizeChips);
    let mut unmatched: BTreeMap<_, _> = seizures.map(|(index, line)| (seizure_key(line), index)).collect();
    payments.sort_by(|one, other| (&one.wallet, one.seq).cmp(&(&other.wallet, other.seq)));
    let internal = add_internal_payments(&payments, &mut lines);
    for wallet in payments.chunk_by(|one, other| one.wallet == other.wallet) {
        let line_of = |payment: &Payment| match internal.get(&(payment.wallet.clone(), payment.request_id.clone())) {
            Some(&index) => index,
            None => add_payment(payment, &mut lines, &mut unmatched, notes),
        };
        streams.push(wallet.iter().map(line_of).collect());
    }
    let payment_count = streams[1..].iter().flatten().collect::<BTreeSet<_>>().len();

    for &index in unmatched.values() {
        notes.push(format!(
            "{} has no lost withdrawal. If it took chips that are now back, add its \"amount\" and \"currency\". \
             Otherwise delete its line",
            name_seizure(&lines[index])
        ));
    }
    if lines.iter().any(|line| line.call == Call::SeizeChips) {
        notes.push(LOST_HANDS_WARNING.to_owned());
    }
    notes.extend(describe_lost_stop(staff));
    notes.push(format!("lost staff records: {staff_count}, lost payments: {payment_count}"));

    merge_streams(&lines, &streams)
}

/// Returns `None` for a stop of play and its end, because only the last step of a restore may resume play.
fn staff_line(record: &StaffRecord) -> Option<Line> {
    let request = &record.request;
    let line = |call| Line {
        reason: request.reason.clone(),
        ..Line::new(call, request.id.clone(), request.caller.clone(), record.at)
    };
    let for_player = |call| Line { player_id: request.subject.clone(), case_id: case_id(request), ..line(call) };
    let for_caller = |call| Line { name: request.subject.clone(), ..line(call) };
    let for_table = |call| Line { table_id: request.subject.clone(), ..line(call) };

    Some(match request.kind {
        // The backup may be older than the player's first deposit.
        StaffKind::Suspend | StaffKind::Freeze => Line {
            block_withdrawals: request.kind == StaffKind::Freeze,
            allow_no_wallet: true,
            ..for_player(Call::SuspendPlayer)
        },
        StaffKind::Reinstate => for_player(Call::ReinstatePlayer),
        StaffKind::Seize => for_player(Call::SeizeChips),
        StaffKind::Revoke => for_caller(Call::RevokeTokens),
        StaffKind::Restore => for_caller(Call::RestoreTokens),
        StaffKind::Pause => for_table(Call::PauseTournament),
        StaffKind::Resume => for_table(Call::ResumeTournament),
        StaffKind::Stop | StaffKind::Reopen => return None,
    })
}

/// Names the record's case, because a request without an ID could open or select another one.
fn case_id(request: &StaffRequest) -> String {
    // Without an ID, such a suspension opens the same case again, and the platform's own retry of it still matches.
    let has_opened_unnamed_case = request.kind.is_suspension() && request.case_id == unnamed_case_id(&request.id);
    match request.case_id.as_str() {
        _ if has_opened_unnamed_case => String::new(),
        "" => SHARED_CASE.to_owned(),
        id => id.to_owned(),
    }
}

fn describe_lost_stop(staff: &[StaffRecord]) -> Option<String> {
    let mut requests = staff.iter().map(|record| &record.request);
    let last = requests.rfind(|request| matches!(request.kind, StaffKind::Stop | StaffKind::Reopen))?;
    (last.kind == StaffKind::Stop).then(|| {
        let reason = quote(&last.reason);
        format!("play was stopped in the old database, with the reason {reason}. Resolve it before you resume play")
    })
}

/// Adds a line for each internal payment. Either side has all that the line needs, so one may be damaged. Returns
/// the index of the line by the wallet and the request ID of each side.
fn add_internal_payments(payments: &[Payment], lines: &mut Vec<Line>) -> BTreeMap<(String, String), usize> {
    let mut indexes = BTreeMap::new();
    for payment in payments {
        let record = WalletRecord::decode(&payment.bytes).ok().filter(|record| matches_row(record, payment));
        let Some((other_side, record)) = record.and_then(|it| Some((it.transfer.other_side()?, it))) else { continue };
        let keys = [&record.transfer, &other_side].map(|side| (side.wallet().to_string(), payment.request_id.clone()));
        if indexes.contains_key(&keys[0]) {
            continue;
        }

        let Some(purpose) = other_side.kind.purpose() else { continue };
        let is_requested = other_side.kind == TransferKind::requested_side(purpose);
        let call = match purpose.parties() {
            (_, Party::Pool) => Call::PayIntoPool,
            (_, Party::House) => Call::PayToHouse,
            (Party::Pool, _) => Call::PayFromPool,
            _ => Call::PayFromHouse,
        };
        indexes.extend(keys.map(|key| (key, lines.len())));
        lines.push(Line {
            call,
            player_id: if is_requested { &other_side.player } else { &record.transfer.player }.to_string(),
            r#type: payment_type(purpose).as_str_name(),
            ..payment_line(payment, Some(&record))
        });
    }
    indexes
}

/// Adds a line for the payment, or adds its amount to the line of its seizure's staff record. Returns the line's index.
/// `unmatched` has the lines of the seizures whose withdrawals have not been found yet.
fn add_payment(
    payment: &Payment,
    lines: &mut Vec<Line>,
    unmatched: &mut BTreeMap<(String, String), usize>,
    notes: &mut Vec<String>,
) -> usize {
    let record = WalletRecord::decode(&payment.bytes).ok();
    if !record.as_ref().is_some_and(|record| matches_row(record, payment)) {
        let (request_id, wallet) = (quote(&payment.request_id), quote(&payment.wallet));
        notes.push(format!("the payment {request_id} of {wallet} is damaged. Check its line"));
    }

    let mut line = payment_line(payment, record.as_ref());
    let key = seizure_key(&line);
    if line.call == Call::Withdraw && is_seizure(record.as_ref(), unmatched.contains_key(&key)) {
        if let Some(index) = unmatched.remove(&key) {
            (lines[index].amount, lines[index].currency) = (line.amount, line.currency);
            return index;
        }

        line = Line { call: Call::SeizeChips, reference: String::new(), ..line };
        let seizure = name_seizure(&line);
        notes.push(format!("{seizure} has no lost staff record. Add its \"caseId\" and \"reason\" to its line"));
    }

    lines.push(line);
    lines.len() - 1
}

fn payment_line(payment: &Payment, record: Option<&WalletRecord>) -> Line {
    let (player, currency) = split_wallet_key(&payment.wallet);
    let call = if payment.amount > 0 { Call::Deposit } else { Call::Withdraw };
    let caller = record.map_or_default(|record| record.origin.caller.clone());
    Line {
        player_id: player.to_owned(),
        currency: currency.to_owned(),
        amount: payment.amount.unsigned_abs(),
        reference: record.and_then(|record| record.transfer.reference.as_deref()).unwrap_or_default().to_owned(),
        ..Line::new(call, payment.request_id.clone(), caller, payment.stored_at)
    }
}

fn matches_row(record: &WalletRecord, payment: &Payment) -> bool {
    let transfer = &record.transfer;
    let amount = if transfer.kind.is_gain() { transfer.chips.units() } else { -transfer.chips.units() };
    amount == payment.amount
        && transfer.wallet().as_str() == payment.wallet
        && record.origin.request_id == payment.request_id
}

/// Decides by the request hash. Any withdrawal can have a seizure's reference, and staff records are unsigned, so these
/// two count only if the record is damaged.
fn is_seizure(withdrawal: Option<&WalletRecord>, has_staff_record: bool) -> bool {
    let Some(record) = withdrawal else { return has_staff_record };
    if record.origin.request_hash == payment_hash(&record.transfer) {
        return false;
    }
    record.is_seizure() || has_staff_record || record.transfer.reference.as_deref() == Some(SEIZURE_REFERENCE)
}

/// Returns what the two records of a seizure have in common.
fn seizure_key(line: &Line) -> (String, String) {
    (line.player_id.clone(), line.request_id.clone())
}

fn name_seizure(line: &Line) -> String {
    format!("the seizure {} of {}", quote(&line.request_id), quote(&line.player_id))
}

#[derive(Debug, thiserror::Error)]
#[error(
    "the old database has its seizures or payments in one order in a wallet, and in another elsewhere. Have it \
     audited, and write the list yourself, as docs/operate/restore.md describes"
)]
pub(super) struct ContradictoryOrder;

/// Sorts lines by time, but keeps the order within each stream even if the database's clock was set back. A stream is a
/// list of indexes into `lines`. A seizure or an internal payment is in two streams, and gets a position that
/// suits both.
fn merge_streams(lines: &[Line], streams: &[Vec<usize>]) -> Result<Vec<Line>, ContradictoryOrder> {
    let mut successors = vec![Vec::new(); lines.len()];
    let mut waits_for = vec![0_u8; lines.len()];
    for stream in streams {
        for (&earlier, &later) in stream.iter().zip(stream.iter().skip(1)) {
            successors[earlier].push(later);
            waits_for[later] += 1;
        }
    }

    // SQLite's times are in whole milliseconds. A payment with the time of a suspension may have needed to precede it.
    let rank = |index: usize| Reverse((lines[index].time, lines[index].call == Call::SuspendPlayer, index));
    let mut ready: BinaryHeap<_> = (0..lines.len()).filter(|&index| waits_for[index] == 0).map(rank).collect();
    let mut merged = Vec::with_capacity(lines.len());
    while let Some(Reverse((.., oldest))) = ready.pop() {
        merged.push(lines[oldest].clone());
        for &later in &successors[oldest] {
            waits_for[later] -= 1;
            if waits_for[later] == 0 {
                ready.push(rank(later));
            }
        }
    }

    if merged.len() == lines.len() { Ok(merged) } else { Err(ContradictoryOrder) }
}

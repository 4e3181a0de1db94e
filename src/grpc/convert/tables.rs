//! Converts tables, wallets and transfers into API messages.

use super::fields::{BadRequest, invalid_field};
use super::hand::hand_to_proto;
use super::scalars::{chips_to_i64, display_name, saturating_i32, seat_number};
use crate::dealer::{DealerError, TableResponse, WalletResponse};
use crate::engine::{CurrentLevel, Interruptions, Micros, PlayerId, TableCommand, TableState, Tournament};
use crate::ledger::{Purpose, Seq, TableId, TransferKind};
use crate::pb;
use crate::pb::timestamp;
use crate::record::WalletRecord;
use crate::store::StoredTransfer;

pub fn table_to_proto(answer: &TableResponse, interruptions: Interruptions) -> pb::Table {
    let state = &answer.state;
    let occupants = state.seats.iter().filter_map(|(seat, occupant)| Some((seat, occupant.as_ref()?)));
    let view = answer.hand.as_ref().map(|hand| &hand.view);
    let has_missed_turns =
        |seat| view.is_some_and(|view| view.seats.iter().any(|dealt| dealt.seat == seat && dealt.has_missed_turns));

    let players = occupants.map(|(seat, occupant)| pb::TablePlayer {
        seat: seat_number(seat),
        player_id: occupant.player.to_string(),
        chips: chips_to_i64(answer.chips[seat]),
        sitting_out: occupant.sitting_out,
        leaving: occupant.leaving,
        disconnected: occupant.disconnected,
        card_key: occupant.card_key.as_ref().map_or_default(|key| key.bytes().to_vec()),
        display_name: display_name(occupant.name.as_ref()),
        plays_on: occupant.plays_on,
        away: (occupant.sitting_out || occupant.leaving)
            .then(|| state.is_away(seat) || occupant.sitting_out && has_missed_turns(seat)),
        cut_pledge: answer.pledges[seat].as_ref().map_or_default(|pledge| pledge.bytes().to_vec()),
    });
    let level = state.settings.tournament.as_ref().zip(answer.level);

    pb::Table {
        table_id: answer.id.to_string(),
        status: table_status(state).into(),
        settings: Some(pb::table_settings(&state.settings)),
        players: players.collect(),
        hand: answer.hand.as_ref().map(hand_to_proto),
        next_hand_number: saturating_i32(answer.next_hand),
        seq: saturating_i32(answer.tip.seq.0),
        record_hash: answer.tip.hash.0.to_vec(),
        play_stopped: interruptions.stop.is_stopped(),
        lease_lapsed: interruptions.lapse.is_stopped(),
        terms_changed: view.is_some_and(|view| view.have_terms_changed),
        create_time: Some(timestamp(state.created_at)),
        level: level.map(|(tournament, now)| current_level(tournament, now)),
        closing: state.closing,
    }
}

fn current_level(tournament: &Tournament, level: CurrentLevel) -> pb::CurrentLevel {
    pb::CurrentLevel {
        number: saturating_i32(level.number.into()),
        stakes: level.stakes.as_ref().map(pb::stakes),
        is_break: level.number > 0 && level.stakes.is_none(),
        next_level_time: level.ends_at.map(timestamp),
        paused: tournament.stops().pause_time.is_some(),
        time_left: tournament.time_left_in_paused_level().map(pb::duration_from_micros),
    }
}

const fn table_status(state: &TableState) -> pb::TableStatus {
    if state.closed { pb::TableStatus::Closed } else { pb::TableStatus::Open }
}

pub fn table_summary((table, state): &(TableId, TableState), now: Micros) -> pb::TableSummary {
    let players = state.seats.iter().filter_map(|(_, occupant)| Some(occupant.as_ref()?.player.to_string()));
    pb::TableSummary {
        table_id: table.to_string(),
        status: table_status(state).into(),
        settings: Some(pb::table_settings(&state.settings)),
        player_ids: players.collect(),
        level: state.settings.tournament.as_ref().map(|tournament| current_level(tournament, tournament.level_at(now))),
        closing: state.closing,
    }
}

pub fn wallet_to_proto(wallet: &WalletResponse) -> pb::Wallet {
    pb::Wallet {
        player_id: wallet.key.owner().to_string(),
        currency: wallet.key.currency().to_string(),
        balance: wallet.balance,
        seq: saturating_i32(wallet.tip.seq.0),
        record_hash: wallet.tip.hash.0.to_vec(),
    }
}

pub fn parse_departure(request: &pb::LeaveSeatRequest, player: PlayerId) -> Result<TableCommand, BadRequest> {
    match (request.play_on, request.cancellable) {
        (true, true) => Ok(TableCommand::AskToLeaveAfterPlay { player }),
        (true, false) => Ok(TableCommand::LeaveAfterPlay { player }),
        (false, true) => Err(invalid_field("cancellable", "no value unless play_on is set")),
        (false, false) => Ok(TableCommand::LeaveSeat { player, after_hand: request.after_hand }),
    }
}

pub fn transfer_to_proto(stored: &StoredTransfer) -> Result<pb::Transfer, DealerError> {
    let record = WalletRecord::decode(&stored.stored.record.bytes)?;
    Ok(transfer_from_record(record, stored.stored.record.seq, stored.stored.stored_at))
}

pub(super) fn transfer_from_record(record: WalletRecord, seq: Seq, stored_at: Micros) -> pb::Transfer {
    let kind = record.transfer.kind;
    let other_player = record.transfer.other_player.as_ref().map_or_default(ToString::to_string);
    let (paying_player_id, paid_player_id) =
        if kind.is_gain() { (other_player, String::new()) } else { (String::new(), other_player) };
    pb::Transfer {
        player_id: record.transfer.player.to_string(),
        seq: saturating_i32(seq.0),
        r#type: transfer_type(&kind).into(),
        amount: record.transfer.gain(),
        balance: record.balance.units(),
        time: stored_at.is_in_range().then(|| timestamp(stored_at)),
        table_id: kind.table().map_or_default(|(table, _)| table.to_string()),
        seat: kind.seat().map_or(0, seat_number),
        seized: record.is_seizure(),
        may_have_arrived_before: record.is_repeated_payment(),
        request_id: record.origin.request_id,
        currency: record.transfer.currency.to_string(),
        reference: record.transfer.reference.as_deref().unwrap_or_default().to_owned(),
        paid_player_id,
        paying_player_id,
        actor: None,
    }
}

const fn transfer_type(kind: &TransferKind) -> pb::TransferType {
    match kind {
        TransferKind::Deposit => pb::TransferType::Deposit,
        TransferKind::Withdrawal => pb::TransferType::Withdrawal,
        TransferKind::BuyIn { .. } => pb::TransferType::BuyIn,
        TransferKind::CashOut { .. } => pb::TransferType::CashOut,
        TransferKind::Rake { .. } => pb::TransferType::Rake,
        TransferKind::Received(purpose) | TransferKind::Paid(purpose) => payment_type(*purpose),
    }
}

pub(crate) const fn payment_type(purpose: Purpose) -> pb::TransferType {
    match purpose {
        Purpose::Bonus => pb::TransferType::Bonus,
        Purpose::Refund => pb::TransferType::Refund,
        Purpose::Prize => pb::TransferType::Prize,
        Purpose::ReturnedEntry => pb::TransferType::ReturnedEntry,
        Purpose::Entry => pb::TransferType::Entry,
        Purpose::Fee => pb::TransferType::Fee,
        Purpose::Correction => pb::TransferType::Correction,
        Purpose::Guarantee => pb::TransferType::Guarantee,
    }
}

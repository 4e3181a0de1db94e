//! Decodes the transfers in wallet records.

use super::{
    Decoded, bad_field, decode_chips, decode_currency, decode_player, decode_seat, decode_table_id, require_field,
};
use crate::engine::PlayerId;
use crate::ledger::{HOUSE, PRIZE_POOL, Party, Purpose, Seq, Transfer, TransferKind};
use crate::pb::record as pb;
use crate::pb::record::transfer::Kind;

pub(super) fn decode_transfer(transfer: &pb::Transfer) -> Decoded<Transfer> {
    let moved = decode_chips("transfer.chips", transfer.chips)?;
    if moved.is_zero() {
        return Err(bad_field("transfer.chips", "at least 1"));
    }

    let kind = require_field("transfer.kind", transfer.kind.as_ref())?;
    let is_house = transfer.player_id == HOUSE;
    let other_player = match kind {
        Kind::ToPlayer(to) if is_house && to.player_id != HOUSE => {
            Some(decode_player("transfer.to_player.player_id", &to.player_id)?)
        }
        Kind::FromHouse(_) if !is_house => None,
        Kind::ToPlayer(_) | Kind::FromHouse(_) => {
            return Err(bad_field("transfer.kind", "a payment between the house and a player"));
        }
        Kind::Paid(side) | Kind::Received(side) if !side.player_id.is_empty() => {
            Some(decode_player("transfer.payment.player_id", &side.player_id)?)
        }
        _ => None,
    };

    let kind = decode_transfer_kind(kind)?;
    let player = match PlayerId::new_owner(&transfer.player_id) {
        Some(owner) => owner,
        None => decode_player("transfer.player_id", &transfer.player_id)?,
    };
    check_parties(&player, kind, other_player.as_ref())?;
    Ok(Transfer {
        player,
        chips: moved,
        kind,
        currency: decode_currency("transfer.currency", &transfer.currency)?,
        reference: (!transfer.reference.is_empty()).then(|| transfer.reference.as_str().into()),
        other_player,
    })
}

/// Checks that an internal payment is between the wallets that its purpose allows, and that the prize pool has no other
/// transfers. So an audit finds any chips that left the pool except as a prize or a returned entry.
fn check_parties(owner: &PlayerId, kind: TransferKind, other_player: Option<&PlayerId>) -> Decoded<()> {
    let (own, other) = match kind {
        TransferKind::Paid(purpose) => purpose.parties(),
        TransferKind::Received(purpose) => (purpose.parties().1, purpose.parties().0),
        _ if owner.as_str() == PRIZE_POOL => return Err(bad_field("transfer.kind", "a payment of the prize pool")),
        _ => return Ok(()),
    };
    let named = other_player.map(|player| Party::of(player.as_str()));
    let is_allowed = Party::of(owner.as_str()) == own && named == (other == Party::Player).then_some(other);
    if is_allowed { Ok(()) } else { Err(bad_field("transfer.kind", "a payment between the wallets of its purpose")) }
}

fn decode_transfer_kind(kind: &Kind) -> Decoded<TransferKind> {
    let table = |at: &pb::AtTable| Ok((decode_table_id("transfer.table_id", &at.table_id)?, Seq(at.table_seq)));
    let seat = |at: &pb::AtTable| decode_seat("transfer.seat", at.seat);
    // Each purpose has exactly one encoding.
    let find_purpose = |code: i32, is_from_house: bool, expected| {
        let purpose = Purpose::from_code(code.into()).filter(|it| it.is_from_house_to_player() == is_from_house);
        purpose.ok_or_else(|| bad_field("transfer.purpose", expected))
    };
    let purpose = |code| find_purpose(code, true, "a bonus or a refund");
    let other_purpose = |side: &pb::PaymentSide| find_purpose(side.purpose, false, "a purpose of format 7");

    Ok(match kind {
        Kind::Deposit(pb::Deposit {}) => TransferKind::Deposit,
        Kind::Withdrawal(pb::Withdrawal {}) => TransferKind::Withdrawal,
        Kind::BuyIn(at) => {
            let (table, seq) = table(at)?;
            TransferKind::BuyIn { table, seq, seat: seat(at)? }
        }
        Kind::CashOut(at) => {
            let (table, seq) = table(at)?;
            TransferKind::CashOut { table, seq, seat: seat(at)? }
        }
        Kind::Rake(at) if at.seat == 0 => {
            let (table, seq) = table(at)?;
            TransferKind::Rake { table, seq }
        }
        Kind::Rake(_) => return Err(bad_field("transfer.seat", "0, because rake comes from no seat")),
        Kind::FromHouse(from) => TransferKind::Received(purpose(from.purpose)?),
        Kind::ToPlayer(to) => TransferKind::Paid(purpose(to.purpose)?),
        Kind::Received(side) => TransferKind::Received(other_purpose(side)?),
        Kind::Paid(side) => TransferKind::Paid(other_purpose(side)?),
    })
}

//! Decodes the transfers in wallet records.

use super::{
    Decoded, bad_field, decode_chips, decode_currency, decode_player, decode_seat, decode_table_id, require_field,
};
use crate::ledger::{HOUSE, Purpose, Seq, Transfer, TransferKind};
use crate::pb::record as pb;
use crate::pb::record::transfer::Kind;

pub(super) fn decode_transfer(transfer: &pb::Transfer) -> Decoded<Transfer> {
    let moved = decode_chips("transfer.chips", transfer.chips)?;
    if moved.is_zero() {
        return Err(bad_field("transfer.chips", "at least 1"));
    }

    let kind = require_field("transfer.kind", transfer.kind.as_ref())?;
    let is_house = transfer.player_id == HOUSE;
    let payee = match kind {
        Kind::ToPlayer(to) if is_house && to.player_id != HOUSE => {
            Some(decode_player("transfer.to_player.player_id", &to.player_id)?)
        }
        Kind::FromHouse(_) if !is_house => None,
        Kind::ToPlayer(_) | Kind::FromHouse(_) => {
            return Err(bad_field("transfer.kind", "a payment between the house and a player"));
        }
        _ => None,
    };

    let kind = decode_transfer_kind(kind)?;
    Ok(Transfer {
        player: decode_player("transfer.player_id", &transfer.player_id)?,
        chips: moved,
        kind,
        currency: decode_currency("transfer.currency", &transfer.currency)?,
        reference: (!transfer.reference.is_empty()).then(|| transfer.reference.as_str().into()),
        payee,
    })
}

fn decode_transfer_kind(kind: &Kind) -> Decoded<TransferKind> {
    let table = |at: &pb::AtTable| Ok((decode_table_id("transfer.table_id", &at.table_id)?, Seq(at.table_seq)));
    let seat = |at: &pb::AtTable| decode_seat("transfer.seat", at.seat);
    let purpose =
        |code: i32| Purpose::from_code(code.into()).ok_or_else(|| bad_field("transfer.purpose", "a bonus or a refund"));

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
        Kind::FromHouse(from) => TransferKind::FromHouse(purpose(from.purpose)?),
        Kind::ToPlayer(to) => TransferKind::ToPlayer(purpose(to.purpose)?),
    })
}

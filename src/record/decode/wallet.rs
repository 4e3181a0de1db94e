//! Decodes the transfers in wallet records.

use super::{Read, chips, currency, fault, given, player, seat, table_id};
use crate::ledger::{Seq, Transfer, TransferKind};
use crate::pb::record as pb;
use crate::pb::record::transfer::Kind;

pub(super) fn transfer(transfer: &pb::Transfer) -> Read<Transfer> {
    let moved = chips("transfer.chips", transfer.chips)?;
    if moved.is_zero() {
        return Err(fault("transfer.chips", "at least 1"));
    }
    let kind = kind(given("transfer.kind", transfer.kind.as_ref())?)?;
    Ok(Transfer {
        player: player("transfer.player_id", &transfer.player_id)?,
        chips: moved,
        kind,
        currency: currency("transfer.currency", &transfer.currency)?,
        reference: (!transfer.reference.is_empty()).then(|| transfer.reference.as_str().into()),
    })
}

fn kind(kind: &Kind) -> Read<TransferKind> {
    let table = |at: &pb::AtTable| Ok((table_id("transfer.table_id", &at.table_id)?, Seq(at.table_seq)));
    let seat = |at: &pb::AtTable| seat("transfer.seat", at.seat);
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
        Kind::Rake(_) => return Err(fault("transfer.seat", "0, because rake comes from no seat")),
    })
}

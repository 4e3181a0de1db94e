//! Computes request hashes. They distinguish a retry from another request, and a seizure from other withdrawals.

use sha2::{Digest, Sha256};

use super::{RequestHash, WalletRecord};
use crate::ledger::{Purpose, Transfer, TransferKind};

/// The reference of every seizure. The player can read it, so it names neither the case nor the reason.
pub(crate) const SEIZURE_REFERENCE: &str = "seizure";

/// Hashes the verb and the fields of a request, each prefixed with its length. The viewer of the response is not
/// hashed, because a retry may specify a different viewer.
pub(crate) fn request_hash(verb: &str, fields: &[&[u8]]) -> RequestHash {
    let mut sha = Sha256::new();
    sha.update(b"razz.request.v1");
    for field in std::iter::once(verb.as_bytes()).chain(fields.iter().copied()) {
        sha.update((field.len() as u64).to_be_bytes());
        sha.update(field);
    }
    sha.finalize().into()
}

/// Computes the request hash of a payment. Without a currency or a reference, it equals the hash that older dealers
/// stored, so a retry still matches. `expected_seq` is left out, so that a caller who reads the wallet again before
/// retrying still has the retry recognised. For an internal payment, pass the requested side.
pub(crate) fn payment_hash(transfer: &Transfer) -> RequestHash {
    let verb = match transfer.kind.purpose() {
        Some(Purpose::Bonus) => "PayBonus",
        Some(Purpose::Refund) => "PayRefund",
        Some(Purpose::Prize) => "PayPrize",
        Some(Purpose::ReturnedEntry) => "ReturnEntry",
        Some(Purpose::Entry) => "PayEntry",
        Some(Purpose::Fee) => "PayFee",
        Some(Purpose::Correction) => "PayCorrection",
        Some(Purpose::Guarantee) => "PayGuarantee",
        None if transfer.kind.is_gain() => "Deposit",
        None => "Withdraw",
    };
    hash_transfer(verb, transfer)
}

/// Computes the request hash in a seizure's withdrawal. It omits the case and the reason, so that it can be recomputed
/// from the signed record alone, and reveals neither of them.
pub(crate) fn seizure_hash(withdrawal: &Transfer) -> RequestHash {
    hash_transfer("SeizeChips", withdrawal)
}

/// Computes the request hash in a seizure's staff record. It ties that record to the wallet and the amount, for which
/// the record has no columns.
pub(crate) fn seizure_staff_hash(withdrawal: &Transfer, case_id: &str, reason: &str) -> RequestHash {
    request_hash("seize", &[&seizure_hash(withdrawal), case_id.as_bytes(), reason.as_bytes()])
}

fn hash_transfer(verb: &str, transfer: &Transfer) -> RequestHash {
    let wallet = transfer.wallet();
    let chips = transfer.chips.units().to_be_bytes();
    let mut fields = vec![wallet.as_str().as_bytes(), &chips];
    fields.extend(transfer.reference.as_deref().map(str::as_bytes));
    request_hash(verb, &fields)
}

impl WalletRecord {
    /// Whether `SeizeChips` wrote this record. A caller of `Withdraw` can imitate every field except the request hash.
    pub(crate) fn is_seizure(&self) -> bool {
        self.transfer.kind == TransferKind::Withdrawal && self.origin.request_hash == seizure_hash(&self.transfer)
    }
}

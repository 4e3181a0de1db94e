//! Sends any payment between two wallets through the method that its type belongs to.

use razz_dealer::internal::client::Client;
use razz_dealer::pb::{self, TransferType};
use tonic::Status;

use crate::requests::fresh_id;

/// Each type, with what it does to the wallets of the house, the prize pool and a player, in that order. In this order,
/// every payment is covered if the house and the player can pay.
pub const INTERNAL_PAYMENTS: [(TransferType, [i64; 3]); 8] = [
    (TransferType::Guarantee, [-1, 1, 0]),
    (TransferType::Entry, [0, 1, -1]),
    (TransferType::Prize, [0, -1, 1]),
    (TransferType::ReturnedEntry, [0, -1, 1]),
    (TransferType::Bonus, [-1, 0, 1]),
    (TransferType::Refund, [-1, 0, 1]),
    (TransferType::Fee, [1, 0, -1]),
    (TransferType::Correction, [1, 0, -1]),
];

#[derive(Clone, Debug, Default)]
pub struct Payment {
    pub kind: TransferType,
    pub player_id: String,
    pub amount: i64,
    pub currency: String,
    pub reference: String,
    pub request_id: String,
}

impl Payment {
    /// Builds a payment in the default currency. A guarantee comes from the house, whoever `player` is.
    pub fn new(kind: TransferType, player: &str, amount: i64) -> Payment {
        let player_id = if kind == TransferType::Guarantee { "house" } else { player }.to_owned();
        Payment { kind, player_id, amount, request_id: fresh_id(), ..Payment::default() }
    }

    /// Returns the transfer in the wallet of `player_id`.
    pub async fn send(self, client: &mut Client) -> Result<pb::Transfer, Status> {
        let Payment { kind, player_id, amount, currency, reference, request_id } = self;
        macro_rules! send {
            ($method:ident, $request:ident $(, $seq:ident)?) => {{
                let request = pb::$request {
                    player_id, amount, currency, reference, request_id, r#type: kind.into(), $($seq: None)?
                };
                client.wallets.$method(request).await?.into_inner().transfer
            }};
        }

        let transfer = match kind {
            TransferType::Bonus | TransferType::Refund => send!(pay_from_house, PayFromHouseRequest),
            TransferType::Fee | TransferType::Correction => send!(pay_to_house, PayToHouseRequest, expected_seq),
            TransferType::Entry | TransferType::Guarantee => send!(pay_into_pool, PayIntoPoolRequest, expected_seq),
            _ => send!(pay_from_pool, PayFromPoolRequest),
        };
        Ok(transfer.expect("a transfer"))
    }
}

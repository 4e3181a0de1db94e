//! A fuzz target for records from a damaged or forged database.

use razz_dealer::internal::engine::{Hand, PlayerId};
use razz_dealer::internal::history;
use razz_dealer::internal::ledger::{HandId, TableId};
use razz_dealer::internal::record::{ChainedRecord, HandRecord, Stream, TableRecord, Tip, WalletRecord};
use razz_dealer::internal::replay::{HandCards, PlayedHand, PlayedTable, PlayedWallet};
use support::fuzz::split_records;
use support::wallet_of;

use super::super::laws::chips_in_play;

/// Reads the input as the records of a hand, of a table and of a wallet. The records get valid hashes, as a forger
/// would give them.
pub fn records(data: &[u8]) {
    let records = split_records(data);
    for bytes in &records {
        assert_round_trip(bytes, HandRecord::decode, HandRecord::encode);
        assert_round_trip(bytes, TableRecord::decode, TableRecord::encode);
        assert_round_trip(bytes, WalletRecord::decode, WalletRecord::encode);
    }

    let hand = HandId([1; 16]);
    let forged = chain_records(&Stream::Hand(hand), &records);
    if let Ok(played) = PlayedHand::replay(hand, &forged) {
        assert_chips_conserved(&played.hand);
        HandCards::of(hand, &forged).expect("the same records");
        history::replay_with_events(hand, &forged).expect("the same records");
    }

    let table = TableId([1; 16]);
    let mut forged = chain_records(&Stream::Table(table), &records).into_iter();
    if let Some(Ok((mut played, _))) = forged.next().map(|first| PlayedTable::begin(table, &first)) {
        let _ = forged.try_for_each(|record| played.take(&record).map(drop));
    }

    let player = PlayerId::new("lucja-7").expect("an id");
    let mut wallet = PlayedWallet::empty(wallet_of(&player));
    let _ = chain_records(&Stream::Wallet(wallet_of(&player)), &records)
        .iter()
        .try_for_each(|record| wallet.take(record).map(drop));
}

/// Checks that a record which decodes is unchanged after it is encoded and decoded again.
fn assert_round_trip<T: PartialEq + std::fmt::Debug, E: PartialEq + std::fmt::Debug>(
    bytes: &[u8],
    read: impl Fn(&[u8]) -> Result<T, E>,
    write: impl Fn(&T) -> Vec<u8>,
) {
    if let Ok(record) = read(bytes) {
        assert_eq!(read(&write(&record)), Ok(record));
    }
}

fn chain_records(stream: &Stream, records: &[&[u8]]) -> Vec<ChainedRecord> {
    let mut tip = Tip::default();
    let next = |bytes: &&[u8]| {
        let sealed = ChainedRecord::next(stream, tip, bytes.to_vec());
        tip = sealed.tip();
        sealed
    };
    records.iter().map(next).collect()
}

/// Checks that no chip was created or lost in a replayed hand (promise 2).
fn assert_chips_conserved(hand: &Hand) {
    let (brought, in_play) = chips_in_play(hand);
    assert_eq!(brought, in_play, "chips were made or lost");
}

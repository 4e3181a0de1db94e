//! Tests the hash chain of a stream, as `record.proto` defines it. A changed, removed, added or moved record is
//! detected.

use std::collections::BTreeSet;

use razz_dealer::internal::ledger::HandId;
use razz_dealer::internal::record::{
    ChainedRecord, FORMAT, HandRecord, Hash, Seq, Stream, TableRecord, Tip, WalletRecord, chain,
};
use razz_dealer::internal::replay::{InvalidRecord, PlayedHand, PlayedTable, PlayedWallet};
use support::wallet_of;

use super::random_play::{TABLE, TableHistory, player, seal_stream};
use super::{golden, random_play};

fn hex(bytes: &[u8]) -> String {
    bytes.iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat()
}

#[test]
fn golden_records_keep_their_bytes_and_hashes() {
    for (record, stream, frozen) in golden::all() {
        let first = ChainedRecord::next(&stream, Tip::default(), record.encode());
        assert_eq!(hex(&first.bytes), frozen.bytes);
        assert_eq!((first.seq, hex(&first.hash.0).as_str()), (Seq(1), frozen.hashes[0]));

        // The second golden hash is that of the same record after this tip.
        let later = ChainedRecord::next(&stream, Tip { seq: Seq(257), hash: Hash([0x11; 32]) }, record.encode());
        assert_eq!((later.seq, hex(&later.hash.0).as_str()), (Seq(258), frozen.hashes[1]));
        assert_eq!(record.decode_same_kind(&first.bytes), Ok(record));
    }
}

#[test]
fn chain_hash_depends_on_every_input() {
    let previous = Hash([7; 32]);
    let seq = Seq(300);
    let bytes = golden::action().encode();
    // The three IDs have the same bytes, so only the kind of stream differs.
    let hand = Stream::Hand(HandId([b'x'; 16]));
    let streams = [
        &hand,
        &Stream::Table(razz_dealer::internal::ledger::TableId([b'x'; 16])),
        &Stream::Wallet(wallet_of(&player(&"x".repeat(16)))),
    ];

    // Vary one input at a time: the kind of stream, the record, the previous hash, the ID and the sequence number.
    let mut hashes: Vec<Hash> = streams.iter().map(|stream| chain(previous, stream, seq, &bytes)).collect();
    for place in 0..bytes.len() {
        let mut changed = bytes.clone();
        changed[place] ^= 1;
        hashes.push(chain(previous, &hand, seq, &changed));
        hashes.push(chain(previous, &hand, seq, &bytes[..place]));
    }
    for place in 0..previous.0.len() {
        let mut changed = previous;
        changed.0[place] ^= 0x80;
        hashes.push(chain(changed, &hand, seq, &bytes));
    }
    for place in 0..16 {
        let mut id = [b'x'; 16];
        id[place] ^= 1;
        hashes.push(chain(previous, &Stream::Hand(HandId(id)), seq, &bytes));
    }
    hashes.extend((0..u64::BITS).map(|bit| chain(previous, &hand, Seq(seq.0 ^ (1 << bit)), &bytes)));

    let different: BTreeSet<[u8; 32]> = hashes.iter().map(|hash| hash.0).collect();
    assert_eq!(different.len(), hashes.len());

    // The hash also covers where the ID ends. Both inputs concatenate to the bytes "ab", seven zeros and a one.
    let wallet =
        |id: &str, seq: u64, bytes: &[u8]| chain(previous, &Stream::Wallet(wallet_of(&player(id))), Seq(seq), bytes);
    assert_ne!(wallet("a", u64::from(b'b') << 56, &[1]), wallet("ab", 1, &[]));
}

/// Replays a whole stream, and returns an error for the first invalid record.
fn replay_stream(history: &TableHistory, stream: &Stream, records: &[ChainedRecord]) -> Result<(), InvalidRecord> {
    match stream {
        Stream::Hand(id) => PlayedHand::replay(*id, records).map(|_| ()),
        Stream::Table(id) => {
            let (mut table, _) = PlayedTable::begin(*id, &records[0])?;
            let mut hands = history.hands.iter().peekable();
            for record in &records[1..] {
                // Apply the hand, if any, that was dealt at the table's current tip.
                let begins =
                    |(_, hand): &&(HandId, Vec<HandRecord>)| hand[0].start.expect("a start").table_tip == table.tip;
                if let Some((id, hand)) = hands.next_if(begins) {
                    let hand = seal_stream(&Stream::Hand(*id), hand.iter().map(HandRecord::encode));
                    table.take_hand(&PlayedHand::replay(*id, &hand).expect("a hand"))?;
                }
                table.take(record)?;
            }
            Ok(())
        }
        Stream::Wallet(player) => {
            let mut wallet = PlayedWallet::empty(player.clone());
            records.iter().try_for_each(|record| wallet.take(record).map(|_| ()))
        }
    }
}

#[test]
fn replay_tells_a_newer_format_from_damage() {
    let history = TableHistory::generate(6);
    for stream in [Stream::Hand(HandId([1; 16])), Stream::Table(TABLE), Stream::Wallet(support::wallet_key("ann"))] {
        for (format, newer) in [(FORMAT, None), (FORMAT + 1, Some(FORMAT + 1))] {
            // The byte 8 is the protobuf tag of the format. In a known format, a record with no other field is damaged.
            let only_the_format = vec![8, u8::try_from(format).expect("one byte")];
            let result = replay_stream(&history, &stream, &seal_stream(&stream, [only_the_format]));

            assert_eq!(result.map_err(|error| error.newer), Err(newer), "{stream}");
        }
    }
}

#[test]
fn replay_detects_changed_removed_moved_and_added_records() {
    let history = TableHistory::generate(6);
    let (hand, records) = &history.hands[1];
    // Each case has a stream, another stream of the same kind, and the records of the first.
    let streams = [
        (
            Stream::Hand(*hand),
            Stream::Hand(HandId([1; 16])),
            records.iter().map(HandRecord::encode).collect::<Vec<_>>(),
        ),
        (
            Stream::Table(TABLE),
            Stream::Table(razz_dealer::internal::ledger::TableId([1; 16])),
            history.records.iter().map(TableRecord::encode).collect(),
        ),
        (
            Stream::Wallet(support::wallet_key("lucja-7")),
            Stream::Wallet(support::wallet_key("lucja-8")),
            random_play::wallet_history().iter().map(WalletRecord::encode).collect(),
        ),
    ];

    for (stream, other, records) in streams {
        let whole = seal_stream(&stream, records);
        assert_eq!(replay_stream(&history, &stream, &whole), Ok(()));
        let first_invalid_seq = |stream: &Stream, records: &[ChainedRecord]| {
            replay_stream(&history, stream, records).expect_err("it is found").seq.0
        };

        // The records are not valid in another stream.
        assert_eq!(first_invalid_seq(&other, &whole), 1, "in the place of {stream}");

        for place in 0..whole.len() - 1 {
            let seq = place as u64 + 1;
            // Any byte of the record would do.
            let mut changed = whole.clone();
            changed[place].bytes[10] ^= 1;
            assert_eq!(first_invalid_seq(&stream, &changed), seq, "changed in {stream}");

            // A forger can recompute the changed record's hash, but then the next record's hash does not match.
            let mut changed = whole.clone();
            let before = place.checked_sub(1).map_or(Tip::default(), |before| whole[before].tip());
            changed[place] = ChainedRecord::next(&stream, before, whole[place + 1].bytes.clone());
            assert!([seq, seq + 1].contains(&first_invalid_seq(&stream, &changed)), "forged in {stream}");

            let mut removed = whole.clone();
            removed.remove(place);
            assert_eq!(first_invalid_seq(&stream, &removed), seq + 1, "removed from {stream}");

            let mut moved = whole.clone();
            moved.swap(place, place + 1);
            assert_eq!(first_invalid_seq(&stream, &moved), seq + 1, "moved in {stream}");

            let mut added = whole.clone();
            added.insert(place, whole[place].clone());
            assert_eq!(first_invalid_seq(&stream, &added), seq, "added to {stream}");
        }
    }
}

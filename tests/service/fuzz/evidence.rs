//! Fuzz targets for untrusted evidence files and for the formats of the signed log.

use std::fmt::Debug;
use std::str::FromStr;

use razz_dealer::internal::evidence::{Checkpoint, Inclusion, Leaf, Signer, Verifier};
use razz_dealer::internal::fairness::Root;
use razz_dealer::internal::replay::PlayedHand;
use support::forger::{self, HAND, verdict};
use support::fuzz::split_records;

/// Verifies the input as an evidence file, and then as the records of a hand signed by the house.
pub fn evidence(data: &[u8]) {
    verdict(data);

    let records: Vec<Vec<u8>> = split_records(data).into_iter().map(<[u8]>::to_vec).collect();
    let chained = forger::chain_records(HAND, &records);
    let word = verdict(forger::signed_evidence(HAND, records).to_json(Root([0; 32])));

    assert!(!["NOT_SIGNED", "UNCHECKED"].contains(&word), "{word}");
    if word == "PROVED" {
        let hand = PlayedHand::replay(HAND, &chained).expect("a replay accepts what is proved").hand;
        let brought: i64 = hand.players().map(|(_, player)| player.brought.units()).sum();
        let left: i64 = hand.stacks().iter().map(|(_, stack)| stack.units()).sum();
        assert!(!hand.is_open() && (brought == left || brought == left + hand.rake_taken().units()));
    }
}

/// Reads the input as a leaf, a key, a checkpoint and an inclusion proof.
pub fn log(data: &[u8]) {
    if let Ok(leaf) = Leaf::decode(data) {
        assert_eq!(leaf.encode(), data, "a leaf has one encoding");
    }

    let Ok(text) = str::from_utf8(data) else { return };
    parse_and_round_trip::<Verifier>(text);
    if let Ok(signer) = text.parse::<Signer>() {
        let again: Signer = signer.to_secret_text().parse().expect("what was written");
        assert_eq!(again.verifier(), signer.verifier());
    }

    let inclusion = parse_and_round_trip::<Inclusion>(text);
    assert!(!inclusion.as_ref().is_some_and(|inclusion| inclusion.proves(data)), "no proof holds for its own text");

    let checkpoint = inclusion.map(|inclusion| inclusion.checkpoint().clone()).or_else(|| text.parse().ok());
    let signer = forger::signer();
    if let Some(checkpoint) =
        checkpoint.filter(|checkpoint: &Checkpoint| checkpoint.verify([signer.verifier()]).is_ok())
    {
        // Ed25519 signatures are deterministic, so the input must contain exactly the signature that the house would
        // create.
        let note = Checkpoint::sign(checkpoint.head(), &[signer]).expect("a key");
        assert!(note.lines().all(|line| text.contains(line)), "the house has not signed this");
    }
}

/// Parses `text`, and checks that the value is unchanged after it is formatted and parsed again.
fn parse_and_round_trip<T: FromStr<Err: Debug> + ToString + PartialEq + Debug>(text: &str) -> Option<T> {
    let value: T = text.parse().ok()?;
    assert_eq!(value.to_string().parse::<T>().expect("what was written"), value);
    Some(value)
}

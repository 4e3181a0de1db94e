//! Tests the Merkle tree and its proofs against the definitions in RFC 6962, and the text formats of keys, notes and
//! proofs.

use razz_dealer::internal::evidence::tree::{consistency_ranges, inclusion_ranges};
use razz_dealer::internal::evidence::{
    Checkpoint, Frontier, Head, Inclusion, SignatureError, Signer, TreeHash, Verifier,
};

fn split_point(size: usize) -> usize {
    size.next_power_of_two() / 2
}

/// Computes `MTH` as defined in section 2.1 of RFC 6962.
pub fn reference_root(leaves: &[Vec<u8>]) -> TreeHash {
    match leaves {
        [] => Head::default().root,
        [leaf] => TreeHash::of_leaf(leaf),
        _ => TreeHash::of_pair(
            reference_root(&leaves[..split_point(leaves.len())]),
            reference_root(&leaves[split_point(leaves.len())..]),
        ),
    }
}

/// Computes `PATH` as defined in section 2.1.1 of RFC 6962.
fn reference_path(index: usize, leaves: &[Vec<u8>]) -> Vec<TreeHash> {
    let (left, right) = leaves.split_at(split_point(leaves.len()));
    match leaves {
        [_] => Vec::new(),
        _ if index < left.len() => [reference_path(index, left), vec![reference_root(right)]].concat(),
        _ => [reference_path(index - left.len(), right), vec![reference_root(left)]].concat(),
    }
}

/// Computes `SUBPROOF` as defined in section 2.1.2 of RFC 6962.
fn reference_subproof(old: usize, leaves: &[Vec<u8>], is_whole: bool) -> Vec<TreeHash> {
    let (left, right) = leaves.split_at(split_point(leaves.len()));
    match is_whole {
        true if old == leaves.len() => Vec::new(),
        false if old == leaves.len() => vec![reference_root(leaves)],
        _ if old <= left.len() => [reference_subproof(old, left, is_whole), vec![reference_root(right)]].concat(),
        _ => [reference_subproof(old - left.len(), right, false), vec![reference_root(left)]].concat(),
    }
}

/// Returns every copy of `proof` with one hash changed or removed, and a copy with an extra hash.
fn damaged_proofs(proof: &[TreeHash]) -> Vec<Vec<TreeHash>> {
    let with = |at: usize, new: &[TreeHash]| [&proof[..at], new, &proof[at + 1..]].concat();
    let other = [TreeHash([9; 32])];
    (0..proof.len()).flat_map(|at| [with(at, &other), with(at, &[])]).chain([[proof, &other].concat()]).collect()
}

#[test]
fn merkle_proofs_match_rfc_6962_and_damaged_proofs_fail() {
    let leaves: Vec<Vec<u8>> = (0..35).map(|byte| vec![byte]).collect();
    let head = |size: usize| Head { size: size as u64, root: reference_root(&leaves[..size]) };
    let hashes = |ranges: Vec<std::ops::Range<u64>>| -> Vec<TreeHash> {
        let index = |number| usize::try_from(number).expect("small");
        ranges.into_iter().map(|range| reference_root(&leaves[index(range.start)..index(range.end)])).collect()
    };

    let mut tree = Frontier::default();
    for size in 1..=leaves.len() {
        let new = head(size);
        let all = &leaves[..size];
        tree.push(&leaves[size - 1]);
        assert_eq!(tree.head(), new);
        assert!(new.extends(head(0), &[]) && !head(size - 1).extends(new, &[]));

        for (at, leaf) in all.iter().enumerate() {
            let index = at as u64;
            let proof = reference_path(at, all);
            assert_eq!(hashes(inclusion_ranges(index, new.size)), proof);
            assert!(new.includes(index, leaf, &proof), "leaf {at} of {size}");
            assert!(!new.includes(index, b"other", &proof) && !new.includes(index + 1, leaf, &proof));
            assert!(!damaged_proofs(&proof).iter().any(|proof| new.includes(index, leaf, proof)));

            let old = head(at + 1);
            let proof = reference_subproof(at + 1, all, true);
            assert_eq!(hashes(consistency_ranges(old.size, new.size)), proof);
            assert!(new.extends(old, &proof), "from {old:?} to {size}");
            let forged = |head| Head { root: TreeHash([9; 32]), ..head };
            assert!(!new.extends(forged(old), &proof) && !forged(new).extends(old, &proof));
            assert!(!damaged_proofs(&proof).iter().any(|proof| new.extends(old, proof)));
        }
    }
}

#[test]
fn checkpoint_needs_valid_signature_from_its_own_log() {
    let key = |name, seed| Signer::new(name, &[seed; 32]).expect("a key");
    let keys = [key("log", 1), key("log", 2), key("log", 3), key("other", 1)];
    let note = Checkpoint::sign(Head { size: 12, root: TreeHash([5; 32]) }, &keys[..2]).expect("a note");
    let cosigned = Checkpoint::sign(Head::default(), &[keys[0].clone(), keys[3].clone()]).expect("a note");

    // Each case has a note, the index of the key that verifies it, and the result.
    let cases = [
        (note.clone(), 0, Ok(())),
        (note.clone(), 1, Ok(())),
        (note.clone(), 2, Err(SignatureError::UnknownKey)),
        (note.replace("\n12\n", "\n13\n"), 0, Err(SignatureError::Invalid)),
        (note.replace("\n\n", "\nextension\n\n"), 0, Err(SignatureError::Invalid)),
        (cosigned.clone(), 0, Ok(())),
        (cosigned, 3, Err(SignatureError::UnknownKey)),
    ];

    for (note, key, expected) in cases {
        let checkpoint: Checkpoint = note.parse().expect("a checkpoint");
        assert_eq!(checkpoint.verify([keys[key].verifier()]).map(|_| ()), expected, "key {key}: {note}");
    }
}

#[test]
fn log_keys_reject_non_canonical_text() {
    let key = Signer::new("poker.example/razz/1", &[7; 32]).expect("a key");
    let secret = key.to_secret_text();
    let public = key.verifier().to_string();

    assert_eq!(secret.parse::<Signer>().expect("a key").verifier(), &public.parse().expect("a key"));
    assert!(public.parse::<Signer>().is_err() && public.replace("/1+", "/2+").parse::<Verifier>().is_err());
    let mixed_up = secret.parse::<Verifier>().expect_err("a secret").to_string();
    assert!(mixed_up.contains("secret key") && !mixed_up.contains("PRIVATE"), "{mixed_up}");
    assert!(["", "a b", "a+b", "a\u{1b}", &"x".repeat(256)].iter().all(|name| Signer::new(name, &[7; 32]).is_err()));
}

#[test]
fn inclusion_proofs_reject_non_canonical_text() {
    let key = Signer::new("poker.example/razz/1", &[7; 32]).expect("a key");
    let note = Checkpoint::sign(Head { size: 12, root: TreeHash([5; 32]) }, &[key]).expect("a note");
    let proof = Inclusion::new(3, vec![TreeHash([6; 32])], &note).expect("a proof");
    let text = proof.to_string();
    assert_eq!([text.parse(), text.replace("index", "extra AAAA\nindex").parse()], [Ok(proof.clone()), Ok(proof)]);

    let hash = format!("{}\n", TreeHash([6; 32]));
    let signature = note.split("\n\n").nth(1).expect("a signature");
    // Each case replaces one part of the text. The long number and the repetitions exceed the limits of the format.
    let changes = [
        ("@v1", "@v2"),
        ("index 3", "index 03"),
        ("index 3", "index +3"),
        ("\n12\n", "\n012\n"),
        ("\n12\n", "\n18446744073709551616\n"),
        ("\n12\n", "\n"),
        ("\n", "\r\n"),
        ("=\n", "\n"),
        ("\u{2014}", "-"),
        (&hash, &hash.repeat(66)),
        (signature, ""),
        (signature, signature.trim_end()),
        (signature, &signature.repeat(101)),
    ];

    for (old, new) in changes {
        assert!(text.contains(old) && text.replace(old, new).parse::<Inclusion>().is_err(), "{old:?} as {new:?}");
    }
}

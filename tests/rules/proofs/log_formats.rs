//! Tests the limits and errors of the formats in `docs/audit/log-format.md`.

use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use razz_dealer::internal::evidence::tree::MAX_PROOF_HASHES;
use razz_dealer::internal::evidence::{
    Checkpoint, Head, Inclusion, Leaf, LeafError, SignatureError, Signer, TreeHash, Verifier,
};

use super::{ACCEPTED, assert_outcome};

const MAX_NOTE_BYTES: usize = 128 << 10;
const MAX_SIGNATURES: usize = 100;
const MAX_NAME_BYTES: usize = 255;
const HEAD: Head = Head { size: 12, root: TreeHash([5; 32]) };

fn signer(seed: u8) -> Signer {
    Signer::new("log", &[seed; 32]).expect("a key")
}

fn sign(head: Head, seed: u8) -> String {
    Checkpoint::sign(head, &[signer(seed)]).expect("a note")
}

fn signature_line(note: &str) -> &str {
    note.split_once("\n\n").expect("a signature").1
}

#[test]
fn malformed_checkpoint_is_rejected_with_its_reason() {
    let note = sign(HEAD, 1);
    let extended = |line: &str| note.replace("\n\n", &format!("\n{line}\n\n"));
    let padded = |bytes: usize| extended(&"x".repeat(bytes - extended("").len()));
    let signed = |times: usize| note.clone() + &signature_line(&note).repeat(times - 1);
    let cosigned = |name: &str, bytes| format!("{note}\u{2014} {name} {}\n", STANDARD.encode(vec![0; bytes]));
    let key_id_bytes = 4;
    let cases = [
        (padded(MAX_NOTE_BYTES), ACCEPTED),
        (padded(MAX_NOTE_BYTES + 1), "a note of at most 128 KiB"),
        (signed(MAX_SIGNATURES), ACCEPTED),
        (signed(MAX_SIGNATURES + 1), "at most 100 signatures"),
        (extended("\u{1f}"), "a note without control characters"),
        (note.trim_end().to_owned(), "a signed note"),
        (note.replace("\n\n", "\n"), "a signed note"),
        (cosigned("witness", key_id_bytes + 1), ACCEPTED),
        (cosigned("witness", key_id_bytes), "a signature line"),
        (cosigned("a+b", key_id_bytes + 1), "a signature line"),
        (extended("\nx"), "a checkpoint with three lines"),
        (note.replace("\n12\n", "\n"), "a checkpoint with three lines"),
        (note.replace("\n12\n", "\n012\n"), "a size in decimal digits"),
        (note.replace("\n12\n", "\n12\nAAAA"), "a root of 32 bytes"),
    ];

    for (text, expected) in cases {
        assert_outcome(text.parse::<Checkpoint>(), expected);
    }
}

#[test]
fn malformed_inclusion_proof_is_rejected_with_its_reason() {
    let proof = |hashes| Inclusion::new(3, vec![HEAD.root; hashes], &sign(HEAD, 1)).expect("a proof").to_string();
    let cases = [
        (proof(MAX_PROOF_HASHES), ACCEPTED),
        (proof(MAX_PROOF_HASHES + 1), "at most 65 hashes"),
        (proof(1).replace("index 3", "index 3\nAAAA"), "each of 32 bytes"),
        (proof(1).replace("\n\n", "\n"), "a proof, an empty line, and a checkpoint"),
        (proof(1).replace("@v1", "@v2"), "the first line"),
        (proof(1).replace("index", "extra ?\nindex"), "a line with `index`"),
    ];

    for (text, expected) in cases {
        assert_outcome(text.parse::<Inclusion>(), expected);
    }
}

#[test]
fn malformed_key_is_rejected_with_its_reason() {
    let named = |bytes| Signer::new(&"x".repeat(bytes), &[1; 32]);
    let renamed_secret = signer(1).to_secret_text().replace("+log+", "+other+");
    // A key is an algorithm byte, which is 1 for Ed25519, and 32 more bytes.
    let other_algorithm = format!("log+00000000+{}", STANDARD.encode([2; 33]));

    assert_outcome(named(MAX_NAME_BYTES), ACCEPTED);
    assert_outcome(named(MAX_NAME_BYTES + 1), "a name of 1 to 255 bytes");
    assert_outcome(renamed_secret.parse::<Signer>(), "a key that matches its id");
    assert_outcome(other_algorithm.parse::<Verifier>(), "with an Ed25519 key");
}

#[test]
fn false_signature_of_a_trusted_key_is_rejected_beside_a_true_one() {
    let trusted = [signer(1), signer(2)];
    let false_signature = |seed| signature_line(&sign(Head::default(), seed)).to_owned();
    // Each line signs another tree. The last two are ignored, because their key or its name is not trusted.
    let cases = [
        (false_signature(1), Some(SignatureError::Invalid)),
        (false_signature(2), Some(SignatureError::Invalid)),
        (false_signature(3), None),
        (false_signature(1).replace(" log ", " other "), None),
    ];

    for (added, error) in cases {
        let checkpoint: Checkpoint = (sign(HEAD, 1) + &added).parse().expect("a checkpoint");
        assert_eq!(checkpoint.verify(trusted.iter().map(Signer::verifier)).err(), error, "{added}");
    }
}

#[test]
fn empty_consistency_proof_cannot_hide_a_false_size_or_root() {
    let empty = Head::default();
    let empty_with_false_root = Head { size: 0, ..HEAD };
    // Each case has the old tree, the new tree, and whether an empty proof links them.
    let cases = [
        (empty, empty, true),
        (empty, empty_with_false_root, false),
        (empty_with_false_root, HEAD, false),
        (Head { size: HEAD.size + 1, ..HEAD }, HEAD, false),
    ];

    for (old, new, is_consistent) in cases {
        assert_eq!(new.extends(old, &[]), is_consistent, "from {old:?} to {new:?}");
    }
}

#[test]
fn leaf_must_have_a_known_kind_and_its_exact_layout() {
    let uuid = [1; 16];
    let number_and_hash = [1; 8 + 32];
    let leaf = |kind: u8, id: &[u8], rest: &[u8]| {
        [&[kind, id.len().try_into().expect("a short ID")], id, &number_and_hash, rest].concat()
    };
    // The kinds are the end of a hand, a table's record and a wallet's record.
    let valid = [leaf(b'E', &uuid, &uuid), leaf(b'T', &uuid, &[]), leaf(b'W', b"ann", &[])];
    let mut malformed = vec![leaf(b'E', b"short", &uuid), leaf(b'T', b"short", &[]), leaf(b'W', b"\n", &[])];
    // A valid leaf is also malformed once it is truncated or extended.
    for bytes in &valid {
        malformed.extend((0..bytes.len()).map(|length| bytes[..length].to_vec()));
        malformed.push([&bytes[..], &[0]].concat());
    }

    for bytes in valid {
        assert_eq!(Leaf::decode(&bytes).map(|leaf| leaf.encode()), Ok(bytes));
    }
    for bytes in malformed {
        assert_eq!(Leaf::decode(&bytes), Err(LeafError::Malformed), "{bytes:?}");
    }
    assert_eq!(Leaf::decode(&leaf(b'X', &uuid, &[])), Err(LeafError::UnknownKind));
}

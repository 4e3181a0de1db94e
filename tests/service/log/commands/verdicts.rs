//! Tests the log watcher's verdict on each kind of response from a dealer.

use razz_dealer::internal::evidence::tree::consistency_ranges;
use razz_dealer::internal::evidence::{Checkpoint, Frontier, Head, Signer};
use razz_dealer::internal::tlog::watcher::{CheckpointResponse, Verdict, verify_checkpoint_response};

/// The size of the saved checkpoint "abc".
const SAVED_SIZE: u64 = 3;

/// Returns the head of a tree with one leaf for each letter.
fn tree_head(letters: &str) -> Head {
    let mut tree = Frontier::default();
    for letter in letters.bytes() {
        tree.push(&[letter]);
    }
    tree.head()
}

fn signed_note(letters: &str, keys: &[&Signer]) -> String {
    let keys: Vec<Signer> = keys.iter().copied().cloned().collect();
    Checkpoint::sign(tree_head(letters), &keys).expect("a key")
}

/// Returns the consistency proof from `old_size` that a dealer with these leaves would send.
fn consistency_proof(letters: &str, old_size: u64) -> Vec<Vec<u8>> {
    let index = |number| usize::try_from(number).expect("small");
    let ranges = consistency_ranges(old_size, letters.len() as u64);
    ranges.into_iter().map(|range| tree_head(&letters[index(range.start)..index(range.end)]).root.0.to_vec()).collect()
}

#[test]
fn log_watcher_accepts_only_signed_consistent_checkpoints() {
    let key = |name, seed| Signer::new(name, &[seed; 32]).expect("a key");
    let own = key("a/1", 1);
    let next = key("a/1", 2);
    let stranger = key("a/2", 1);

    let signed_by = |letters, keys: &[&Signer]| CheckpointResponse::Signed {
        note: signed_note(letters, keys),
        proof: consistency_proof(letters, SAVED_SIZE),
    };
    let with_proof = |proof| CheckpointResponse::Signed { note: signed_note("abcde", &[&own]), proof };
    let with_note = |note| CheckpointResponse::Signed { note, proof: consistency_proof("abcde", SAVED_SIZE) };
    let cut = consistency_proof("abcde", SAVED_SIZE).into_iter().map(|hash| hash[1..].to_vec()).collect();

    // Each row lists the leaves of the saved checkpoint, the dealer's response, the expected verdict, and whether the
    // watcher waits before it raises an alarm.
    let table = [
        (None, signed_by("abc", &[&own]), "grown", false),
        (None, CheckpointResponse::Unsigned, "not started", false),
        (None, signed_by("abc", &[&next]), "signature", false),
        (None, signed_by("abc", &[&stranger]), "origin", false),
        (Some(""), with_proof(Vec::new()), "grown", false),
        (Some("abc"), signed_by("abc", &[&own]), "unchanged", false),
        (Some("abc"), signed_by("abcde", &[&own]), "grown", false),
        (Some("abc"), signed_by("abcde", &[&next, &own]), "grown", false),
        (Some("abc"), signed_by("abx", &[&own]), "fork", false),
        (Some("abc"), signed_by("xbcde", &[&own]), "fork", false),
        (Some("abc"), signed_by("acbde", &[&own]), "fork", false),
        (Some("abc"), with_proof(Vec::new()), "fork", false),
        (Some("abc"), with_proof(cut), "fork", false),
        (Some("abc"), with_note(signed_note("xbcde", &[&own])), "fork", false),
        (Some("abc"), signed_by("abc", &[&next]), "signature", false),
        (Some("abc"), signed_by("ab", &[&next]), "signature", false),
        (Some("abc"), with_note(signed_note("abcde", &[&own]).replace("\n5\n", "\n6\n")), "signature", false),
        (Some("abc"), signed_by("abcde", &[&stranger]), "origin", false),
        (Some("abc"), with_note(String::new()), "unreadable", false),
        (Some("abc"), signed_by("ab", &[&own]), "shrunk", true),
        (Some("abc"), CheckpointResponse::Unsigned, "erased", true),
        (Some("abc"), CheckpointResponse::Forked("leaf 1 is missing".to_owned()), "unproved", true),
    ];

    for (row, (saved, response, expected, waits)) in table.into_iter().enumerate() {
        let saved: Option<Checkpoint> =
            saved.map(|letters| signed_note(letters, &[&own]).parse().expect("a checkpoint"));
        let found = match verify_checkpoint_response(saved.as_ref(), std::slice::from_ref(own.verifier()), &response) {
            Ok(Verdict::Grown(_)) => ("grown", false),
            Ok(Verdict::Unchanged(_)) => ("unchanged", false),
            Ok(Verdict::NotStarted) => ("not started", false),
            Err(alarm) => (alarm.name(), alarm.may_be_transient()),
        };

        assert_eq!(found, (expected, waits), "row {row}");
    }
}

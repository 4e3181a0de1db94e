//! Tests the log watcher's verdict on each kind of response from a dealer.

use razz_dealer::evidence::tree::consistency_ranges;
use razz_dealer::evidence::{Checkpoint, Frontier, Head, Signer};
use razz_dealer::tlog::watcher::{Answer, Verdict, judge};

/// Returns the head of a tree with one leaf for each letter.
fn head(letters: &str) -> Head {
    let mut tree = Frontier::default();
    for letter in letters.bytes() {
        tree.push(&[letter]);
    }
    tree.head()
}

fn note(letters: &str, keys: &[&Signer]) -> String {
    let keys: Vec<Signer> = keys.iter().copied().cloned().collect();
    Checkpoint::sign(head(letters), &keys).expect("a key")
}

/// Returns the consistency proof from `old_size` that a dealer with these leaves would send.
fn proof(letters: &str, old_size: u64) -> Vec<Vec<u8>> {
    let index = |number| usize::try_from(number).expect("small");
    let ranges = consistency_ranges(old_size, letters.len() as u64);
    ranges.into_iter().map(|range| head(&letters[index(range.start)..index(range.end)]).root.0.to_vec()).collect()
}

#[test]
fn only_a_signed_and_proved_extension_is_kept() {
    let key = |name, seed| Signer::new(name, &[seed; 32]).expect("a key");
    let (own, next, stranger) = (key("a/1", 1), key("a/1", 2), key("a/2", 1));
    let by = |letters, keys: &[&Signer]| Answer::Signed { note: note(letters, keys), proof: proof(letters, 3) };
    let with = |proof| Answer::Signed { note: note("abcde", &[&own]), proof };
    let text = |note| Answer::Signed { note, proof: proof("abcde", 3) };
    let cut = proof("abcde", 3).into_iter().map(|hash| hash[1..].to_vec()).collect();
    // Each row lists the leaves of the saved checkpoint, the dealer's response, the expected verdict, and whether the
    // watcher waits before it raises an alarm.
    let table = [
        (None, by("abc", &[&own]), "grown", false),
        (None, Answer::Unsigned, "not started", false),
        (None, by("abc", &[&next]), "signature", false),
        (None, by("abc", &[&stranger]), "origin", false),
        (Some(""), with(Vec::new()), "grown", false),
        (Some("abc"), by("abc", &[&own]), "unchanged", false),
        (Some("abc"), by("abcde", &[&own]), "grown", false),
        (Some("abc"), by("abcde", &[&next, &own]), "grown", false),
        (Some("abc"), by("abx", &[&own]), "fork", false),
        (Some("abc"), by("xbcde", &[&own]), "fork", false),
        (Some("abc"), by("acbde", &[&own]), "fork", false),
        (Some("abc"), with(Vec::new()), "fork", false),
        (Some("abc"), with(cut), "fork", false),
        (Some("abc"), text(note("xbcde", &[&own])), "fork", false),
        (Some("abc"), by("abc", &[&next]), "signature", false),
        (Some("abc"), by("ab", &[&next]), "signature", false),
        (Some("abc"), text(note("abcde", &[&own]).replace("\n5\n", "\n6\n")), "signature", false),
        (Some("abc"), by("abcde", &[&stranger]), "origin", false),
        (Some("abc"), text(String::new()), "unreadable", false),
        (Some("abc"), by("ab", &[&own]), "shrunk", true),
        (Some("abc"), Answer::Unsigned, "erased", true),
        (Some("abc"), Answer::Forked("leaf 1 is missing".to_owned()), "unproved", true),
    ];
    for (row, (kept, answer, expected, waits)) in table.into_iter().enumerate() {
        let kept: Option<Checkpoint> = kept.map(|letters| note(letters, &[&own]).parse().expect("a checkpoint"));
        let found = match judge(kept.as_ref(), std::slice::from_ref(own.verifier()), &answer) {
            Ok(Verdict::Grown(_)) => ("grown", false),
            Ok(Verdict::Unchanged(_)) => ("unchanged", false),
            Ok(Verdict::NotStarted) => ("not started", false),
            Err(alarm) => (alarm.name(), alarm.may_be_transient()),
        };
        assert_eq!(found, (expected, waits), "row {row}");
    }
}

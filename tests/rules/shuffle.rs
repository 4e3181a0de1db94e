//! Tests the shuffle, deck encryption, key files and `World` (promises 3 and 4 in `docs/guarantees.md`). The seed
//! determines the order, which is exactly uniform. A sealed deck opens unchanged or not at all, and no secret can be
//! printed.

use std::assert_matches;
use std::fs;
#[cfg(unix)]
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;

use chacha20::ChaCha20Rng;
use chacha20::rand_core::{Rng, SeedableRng};
use razz_dealer::internal::engine::{Card, Deck};
use razz_dealer::internal::fairness::{
    DeckSecret, KeyId, SaltsKey, SealError, SealingKey, Seed, bounded, open, order, seal,
};
use razz_dealer::internal::keyfile::{KeyFileError, load_or_create};
use razz_dealer::internal::world::World;

const TABLE: [u8; 16] = ascending_bytes(0x10);
const HAND: u64 = 7;

/// The position of the key's ID in a sealed deck. It follows the version byte.
const KEY_ID: std::ops::Range<usize> = 1..17;

const fn ascending_bytes<const N: usize>(from: u8) -> [u8; N] {
    let mut bytes = [from; N];
    let mut index = 1;
    while index < N {
        bytes[index] = bytes[index - 1] + 1;
        index += 1;
    }
    bytes
}

fn format_deck(deck: &Deck) -> String {
    deck.order().map(|card| card.to_string()).join(" ")
}

/// The vectors come from an independent Python program. It implements HKDF and `ChaCha20` from RFC 5869 and RFC 8439,
/// and was checked against the `cryptography` package.
#[test]
fn deck_order_matches_test_vectors() {
    let vectors = [
        (
            ascending_bytes(0),
            "Qc 2c 7d 8d 3c 3d Js 6s Ks Th 8s 9h 9c Jh 3h Kd 2d 5h Qh 3s As Qd 6h 4s 8c 4h Ac Kc Jd Qs 2h Ah Ad 8h 9s \
             2s Jc 5c 5s 7c 6c 6d 9d Td Tc Kh 5d 7s 7h 4d 4c Ts",
        ),
        (
            [0xff; 32],
            "Kc 5c 3s 5d 6s Kh 9h 9c Jh 8h Th Ad Jd 8d 7h 7d 3d Js 2s 2c Qs 4s 4d Qc Ac 6d Td Ah 3c Ts 2d Tc 7s 6h As \
             Qh 8s 9s Kd 2h 8c 3h 7c Qd 4h 5s Jc Ks 5h 9d 6c 4c",
        ),
        // With this seed, rejection sampling discards eleven bytes of the stream.
        (
            [112; 32],
            "Js Qc 5h Kc 9h 6c 2d 7c 9d Qh Tc 6s 2c Jc Ac 7s 4s Ts Ah Kh 9s 6h 3d Ad 8h 9c Qs 7h 3s Ks 4c As 6d 7d 3c \
             Jh 2s 2h 8d 8c 8s 5c Th 3h Kd Td 5d Qd 4d Jd 5s 4h",
        ),
    ];

    for (seed, expected) in vectors {
        assert_eq!(format_deck(&order(&Seed::new(seed))), expected);
    }
}

/// Tries every byte with every number of choices. Each choice must occur equally often, and a rejected byte must cause
/// another draw.
#[test]
fn bounded_draw_is_exactly_uniform() {
    for choices in 1..=u8::MAX {
        let mut counts = vec![0u32; usize::from(choices)];
        let mut rejected = 0u32;
        for byte in 0..=u8::MAX {
            let mut drawn = 0;
            let choice = bounded(choices, || {
                drawn += 1;
                // The second byte is zero, which is never rejected.
                if drawn == 1 { byte } else { 0 }
            });
            if drawn <= 1 {
                counts[usize::from(choice)] += 1;
            } else {
                assert_eq!((drawn, choice), (2, 0), "{choices} choices, byte {byte}");
                rejected += 1;
            }
        }

        assert!(counts.iter().all(|&times| times == counts[0] && times > 0), "{choices} choices: {counts:?}");
        assert!(rejected < u32::from(choices), "{choices} choices: {rejected} of 256 are thrown away");
    }
}

/// Measures, for each deck position, how unevenly the cards are distributed, as chi-square with 51 degrees of freedom.
fn chi_square_per_position(shuffles: u32, mut deal: impl FnMut(u32) -> [u8; 52]) -> Vec<f64> {
    let mut counts = vec![[0u32; 52]; 52];
    for number in 0..shuffles {
        for (position, card) in deal(number).into_iter().enumerate() {
            counts[position][usize::from(card)] += 1;
        }
    }

    let expected = f64::from(shuffles) / 52.0;
    let square = |&count: &u32| (f64::from(count) - expected).powi(2) / expected;
    counts.iter().map(|cards| cards.iter().map(square).sum()).collect()
}

/// The chi-square limit. A fair shuffle has a mean of 51 and a standard deviation of 10, so it practically never
/// reaches 130 at any of the 52 positions.
const CHI_SQUARE_LIMIT: f64 = 130.0;
const SHUFFLES: u32 = 100_000;

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn shuffle_is_uniform_at_every_position() {
    let chi_squares = chi_square_per_position(SHUFFLES, |number| {
        let mut seed = [0; 32];
        seed[..4].copy_from_slice(&number.to_be_bytes());
        order(&Seed::new(seed)).order().map(Card::index)
    });

    for (position, statistic) in chi_squares.iter().enumerate() {
        // Counts that are too even are suspect too. The lower limit is four standard deviations below the mean.
        assert!((10.0..CHI_SQUARE_LIMIT).contains(statistic), "position {position}: chi-square {statistic}");
    }
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn chi_square_detects_biased_shuffle() {
    let mut rng = ChaCha20Rng::seed_from_u64(1);
    // The classic shuffle bug: swap each position with any position, instead of one that is not yet final.
    let chi_squares = chi_square_per_position(SHUFFLES, |_| {
        let mut cards = ascending_bytes::<52>(0);
        for place in 0..52 {
            let other = bounded(52, || rng.next_u32().to_le_bytes()[0]);
            cards.swap(place, usize::from(other));
        }
        cards
    });

    assert!(chi_squares.iter().any(|&statistic| statistic > CHI_SQUARE_LIMIT), "{chi_squares:?}");
}

fn sealing_key() -> SealingKey {
    SealingKey::new(ascending_bytes(0x80))
}

fn deck_secret() -> DeckSecret {
    DeckSecret::Seed(Seed::new(ascending_bytes(0)))
}

fn deck_from_secret(secret: &DeckSecret) -> Deck {
    secret.dealt().deck
}

fn sealed_deck() -> Vec<u8> {
    seal(&sealing_key(), ascending_bytes(0x40), TABLE, HAND, &deck_secret())
}

fn open_error(key: &SealingKey, table: [u8; 16], hand: u64, sealed: &[u8]) -> SealError {
    open(key, table, hand, sealed).expect_err("it must not open")
}

#[test]
fn sealed_deck_round_trips() {
    let opened = open(&sealing_key(), TABLE, HAND, &sealed_deck()).expect("opens");
    assert_matches!(&opened, DeckSecret::Seed(seed) if seed.bytes() == &ascending_bytes(0));
    assert_eq!(deck_from_secret(&opened), order(&Seed::new(ascending_bytes(0))));

    let scripted =
        DeckSecret::Script { deck: deck_from_secret(&deck_secret()), salts: SaltsKey::new(ascending_bytes(0x20)) };
    let scripted_sealed = seal(&sealing_key(), ascending_bytes(0x40), TABLE, HAND, &scripted);
    let opened = open(&sealing_key(), TABLE, HAND, &scripted_sealed).expect("opens");
    let DeckSecret::Script { deck, salts } = &opened else { panic!("{opened:?}") };
    assert_eq!((deck, salts.bytes()), (&deck_from_secret(&scripted), &ascending_bytes(0x20)));
    assert_eq!(scripted_sealed.len(), sealed_deck().len(), "length tells nothing");
}

/// The expected bytes come from an independent Python implementation of `HChaCha20` (draft-irtf-cfrg-xchacha) and
/// ChaCha20-Poly1305 (RFC 8439), each checked against its published test vector.
#[test]
fn sealed_deck_matches_test_vector() {
    let hex = sealed_deck().iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat();
    let expected = "02028fd79cc503162a3f0f61d0747a19d0404142434445464748494a4b4c4d4e4f5051525354555657\
                    f00c72f658f4f15cfc1a7ed9fda2905b3d57637c165089fadda2ec16594910d61f3c107d2b6d9f7d31\
                    d3e1496e935e5ac111aa14ac3ba470aee497577d66943d41e0e28462dbbc65c5721999e4aec9be4b57\
                    c90ba5ac24838c1871e33b4318d9f725c57962";

    assert_eq!(hex, expected);
    assert_eq!(sealing_key().id().to_string(), "028fd79cc503162a3f0f61d0747a19d0");
}

#[test]
fn tampered_sealed_deck_fails_to_open() {
    let original = sealed_deck();

    for at in 0..original.len() {
        let mut changed = original.clone();
        changed[at] ^= 1;
        let why = open_error(&sealing_key(), TABLE, HAND, &changed);
        match at {
            // The flipped bit turns version 2 into 3.
            0 => assert_eq!(why, SealError::UnknownVersion(3)),
            _ if KEY_ID.contains(&at) => {
                let id = KeyId(changed[KEY_ID].try_into().expect("16 bytes"));
                assert_eq!(why, SealError::WrongKey { id, given: sealing_key().id() });
            }
            _ => assert_eq!(why, SealError::Damaged, "byte {at}"),
        }
    }

    for length in 0..original.len() {
        assert_eq!(open_error(&sealing_key(), TABLE, HAND, &original[..length]), SealError::WrongLength(length));
    }
    let longer = [&original[..], &[0]].concat();
    assert_eq!(open_error(&sealing_key(), TABLE, HAND, &longer), SealError::WrongLength(longer.len()));
}

#[test]
fn sealed_deck_rejects_wrong_table_hand_or_key() {
    let mut other_table = TABLE;
    other_table[15] ^= 1;
    assert_eq!(open_error(&sealing_key(), other_table, HAND, &sealed_deck()), SealError::Damaged);
    assert_eq!(open_error(&sealing_key(), TABLE, HAND + 1, &sealed_deck()), SealError::Damaged);

    let other_key = SealingKey::new([9; 32]);
    let why = open_error(&other_key, TABLE, HAND, &sealed_deck());
    assert_eq!(why, SealError::WrongKey { id: sealing_key().id(), given: other_key.id() });

    // Forging the key ID does not let the other key open the deck.
    let mut forged = sealed_deck();
    forged[KEY_ID].copy_from_slice(&other_key.id().0);
    assert_eq!(open_error(&other_key, TABLE, HAND, &forged), SealError::Damaged);
}

#[test]
fn debug_output_hides_seeds_keys_and_decks() {
    assert_eq!(format!("{:?}", Seed::new(ascending_bytes(0))), "Seed(hidden)");
    assert_eq!(format!("{:?}", sealing_key()), "SealingKey(028fd79cc503162a3f0f61d0747a19d0, hidden)");
    assert_eq!(format!("{:?}", deck_secret()), "Seed(Seed(hidden))");
    let scripted =
        DeckSecret::Script { deck: deck_from_secret(&deck_secret()), salts: SaltsKey::new(ascending_bytes(0)) };
    assert_eq!(format!("{scripted:?}"), "Script { deck: Deck(hidden), salts: SaltsKey(hidden) }");
}

fn key_path(folder: &tempfile::TempDir) -> PathBuf {
    folder.path().join("dealer.key")
}

#[test]
fn key_file_is_created_once_with_mode_0600() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = key_path(&folder);
    let world = World::scripted(0, 1, 1);

    let created = load_or_create(&path, &world).expect("makes");
    let text = fs::read_to_string(&path).expect("reads");
    #[cfg(unix)]
    assert_eq!(fs::metadata(&path).expect("is there").permissions().mode() & 0o7777, 0o600);
    assert!(
        text.starts_with(&format!("razz-dealer-key v1 {} ", created.current().id())) && text.ends_with('\n'),
        "one line"
    );

    // A second call loads the same key.
    let read = load_or_create(&path, &world).expect("reads");
    let sealed = seal(created.current(), [1; 24], TABLE, HAND, &deck_secret());
    assert_eq!(
        deck_from_secret(&read.open(TABLE, HAND, &sealed).expect("is the same key")),
        deck_from_secret(&deck_secret())
    );
    assert_eq!(fs::read_to_string(&path).expect("reads"), text, "never written again");
    assert_eq!(fs::read_dir(folder.path()).expect("lists").count(), 1, "nothing else is left");
}

#[test]
#[cfg(unix)]
fn key_file_accessible_to_others_is_rejected() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = key_path(&folder);
    let world = World::scripted(0, 1, 1);
    load_or_create(&path, &world).expect("makes");

    for mode in [0o640, 0o604, 0o620, 0o601] {
        fs::set_permissions(&path, fs::Permissions::from_mode(mode)).expect("sets the mode");
        let why = load_or_create(&path, &world).expect_err("is refused").to_string();
        assert!(why.contains(&format!("{mode:04o}")) && why.contains("chmod 600"), "{why}");
    }

    fs::set_permissions(&path, fs::Permissions::from_mode(0o400)).expect("sets the mode");
    load_or_create(&path, &world).expect("its owner may be kept from writing");
}

#[test]
fn damaged_key_file_is_rejected_and_not_overwritten() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = key_path(&folder);
    let world = World::scripted(0, 1, 1);
    let created = load_or_create(&path, &world).expect("makes");
    let original = fs::read_to_string(&path).expect("reads");
    let hex = original.split_whitespace().last().expect("a key").to_owned();
    let other_digit = if hex.starts_with('0') { "1" } else { "0" };

    let damaged = [
        String::new(),
        "razz-dealer-key".to_owned(),
        format!("razz-dealer-key v1 {}", created.current().id()),
        original.replace(&hex, &hex[1..]),
        original.replace(&hex, &format!("x{}", &hex[1..])),
        original.replace(&hex, &format!("{other_digit}{}", &hex[1..])),
        original.replace("razz-dealer-key", "other-key"),
        format!("{original} more"),
        format!("razz-dealer-key {hex}"),
        // This file is far too long.
        original.repeat(600),
    ];

    for text in damaged {
        fs::write(&path, &text).expect("writes");
        let why = load_or_create(&path, &world).expect_err("is refused");
        assert_matches!(why, KeyFileError::Damaged { .. }, "{text}: {why}");
        assert!(!why.to_string().contains(&hex[2..10]), "the key is in no error text");
        assert_eq!(fs::read_to_string(&path).expect("reads"), text, "never overwritten");
    }

    // A newer version is not reported as damage.
    fs::write(&path, original.replace("v1", "v2")).expect("writes");
    let why = load_or_create(&path, &world).expect_err("is refused");
    assert_matches!(why, KeyFileError::UnknownVersion { found, .. } if found == "v2");
}

#[test]
fn key_file_creation_fails_without_entropy_or_directory() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = key_path(&folder);

    let why = load_or_create(&path, &World::without_entropy()).expect_err("is refused");
    assert_matches!(why, KeyFileError::NoEntropy(_));
    assert!(!path.exists());

    let nowhere = folder.path().join("no-such-folder").join("dealer.key");
    let why = load_or_create(&nowhere, &World::system()).expect_err("is refused");
    assert_matches!(why, KeyFileError::Unwritable { .. }, "{why}");
}

#[test]
fn scripted_clock_and_randomness_are_deterministic() {
    const START: i64 = 1_000;
    const STEP: i64 = 10;
    let sample = |seed| {
        let world = World::scripted(START, STEP, seed);
        let shared = world.clone();
        let random = [world.random::<32>(), shared.random::<32>()].map(|bytes| bytes.expect("draws"));
        (world.now(), shared.now(), random, world.uuid_v7(1_000).expect("makes"))
    };

    assert_eq!(sample(1), sample(1));

    // Clones share the clock and the random stream, and another seed gives another stream.
    let (first, second, random, _) = sample(1);
    assert_eq!((first, second), (START, START + STEP));
    assert_ne!(random[0], random[1]);
    let (_, _, of_other_seed, _) = sample(2);
    assert_ne!(random, of_other_seed);

    // The length of one draw does not affect the next.
    let world = World::scripted(0, 1, 1);
    world.random::<1000>().expect("draws");
    assert_eq!(world.random::<32>().expect("draws"), random[1]);
}

#[test]
fn system_clock_is_plausible() {
    const YEAR_MICROS: i64 = 31_556_952_000_000;

    let year = 1970 + World::system().now() / YEAR_MICROS;

    assert!((2025..2470).contains(&year), "{year}");
}

#[test]
fn system_randomness_varies() {
    let world = World::system();

    assert_ne!(world.random::<32>().expect("draws"), world.random::<32>().expect("draws"));
}

#[test]
fn world_without_entropy_gives_no_bytes_and_no_ids() {
    assert!(World::without_entropy().random::<1>().is_err());
    assert!(World::without_entropy().uuid_v7(0).is_err());
}

#[test]
fn generated_ids_are_uuid_v7_and_sort_by_time() {
    let world = World::system();
    let id = |micros: i64| world.uuid_v7(1_700_000_000_000_000 + micros).expect("makes");
    let ids: Vec<[u8; 16]> = (0..100).map(|millis| id(millis * 1000)).collect();

    assert!(ids.is_sorted_by(|earlier, later| earlier < later));
    // An ID begins with six bytes of milliseconds. The version is at the top of byte 6, and the variant of byte 8.
    assert_eq!(ids[0][..6], 1_700_000_000_000u64.to_be_bytes()[2..]);
    assert!(ids.iter().all(|id| id[6] >> 4 == 7 && id[8] >> 6 == 0b10));
    // Two IDs with the same timestamp still differ.
    assert_ne!(id(0), ids[0]);
}

//! Tests that an audit decrypts and checks each deck if it has the keys. Without them, it cannot detect a corrupt deck.

use razz_dealer::internal::audit::{Baselines, Extent, Scope, check, check_since};
use razz_dealer::internal::fairness::{DeckSecret, SaltsKey, SealingKey, Seed, seal};
use razz_dealer::internal::ledger::HandId;
use razz_dealer::internal::record::Micros;
use support::forged_db::{Operation, table_id};
use support::model::Model;
use support::test_dealer::{TestDb, sealing_key};

use super::incremental::hash_log;
use super::owner::{DbOwner, history, step};
use super::played_db::findings_match;

support::on_both_stores!(seed_reused_across_tables_is_a_finding);

fn encrypted_deck(key: &SealingKey, hand: HandId, number: u64, seed: u8) -> Vec<u8> {
    seal(key, [0; 24], hand.0, number, &DeckSecret::Seed(Seed::new([seed; 32])))
}

async fn check_deck_audit(mut owner: DbOwner) {
    let books = owner.books(&history());
    // The second hand of the first table is step 13 of the history, and uses seed 3.
    let hand = HandId::first_at(Micros(owner.start.0 + 13_000));

    let mut destroyed = encrypted_deck(&sealing_key(1), hand, 2, 3);
    destroyed[100] ^= 1;
    let unreadable = ["table 0101* hand 2 (*): its deck cannot be read: it was changed, or it is the deck of another"];
    let replaced = ["table 0101* hand 2 (*): *it was replaced by a deck that does not have the root"];
    // This scripted deck has the same cards and salts as the real deck, and therefore the same root.
    let seed = Seed::new([3; 32]);
    let script = DeckSecret::Script { salts: SaltsKey::of(&seed), deck: DeckSecret::Seed(seed).dealt().deck };
    let scripted = ["table 0101* hand 2 (*): *it is a script, but the first record calls it random"];

    // Each case has the key, the encrypted deck, the expected findings, and how many of the three decks are checked.
    let cases: [(u8, Vec<u8>, &[&str], u64); 6] = [
        (1, encrypted_deck(&sealing_key(1), hand, 2, 3), &[], 3),
        (1, destroyed, &unreadable, 3),
        (1, encrypted_deck(&sealing_key(1), HandId::default(), 2, 3), &unreadable, 3),
        (1, encrypted_deck(&sealing_key(1), hand, 2, 4), &replaced, 3),
        (1, seal(&sealing_key(1), [0; 24], hand.0, 2, &script), &scripted, 3),
        (2, encrypted_deck(&sealing_key(2), hand, 2, 4), &[], 2),
    ];

    owner.write(&books, &books, &books).await;
    for (sealer, deck, expected, opened) in cases {
        let key_id = owner.dialect().bytes_literal(&sealing_key(sealer).id().0);
        let deck = owner.dialect().bytes_literal(&deck);
        owner.run(&format!("UPDATE hands SET key_id = {key_id}, sealed = {deck} WHERE number = 2")).await;

        let without_keys = owner.audit(&Scope::default()).await;
        assert_eq!((without_keys.records.findings, without_keys.coverage.opened_decks), (vec![], 0));

        // An audit of the first table leaves out the one deck of the second.
        for (only, opened) in [(None, opened), (Some(table_id(1)), opened - 1)] {
            let report = owner.audit(&Scope { only, keys: Some(sealing_key(1).into()), ..Scope::default() }).await;
            let findings: Vec<String> = report.records.findings.iter().map(ToString::to_string).collect();
            assert!(findings_match(&findings, expected), "{findings:#?} and not {expected:#?}");
            assert_eq!(report.coverage.opened_decks, opened);
        }
    }
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn audit_with_keys_detects_altered_decks_on_sqlite() {
    check_deck_audit(DbOwner::sqlite().await).await;
}

#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn audit_with_keys_detects_altered_decks_on_postgres() {
    check_deck_audit(DbOwner::postgres().await).await;
}

/// Relies on every `Model` using the same seed for its first hand.
async fn seed_reused_across_tables_is_a_finding(db: &TestDb) {
    let store = db.store().await;
    let mut models = [Model::with_open_hand(&*store, 1).await, Model::with_open_hand(&*store, 2).await];
    let scope = Scope { keys: Some(models[0].key.clone().into()), ..Scope::default() };
    let mut baselines = Baselines::default();

    let after_first: &[&str] = &[];
    let after_second: &[&str] = &["table * hand 1 (*): its deck has the same seed as hand "];
    for (model, expected) in models.iter_mut().zip([after_first, after_second]) {
        model.commit(&*store, model.void("void")).await.expect("voided");
        hash_log(&store).await;

        let (incremental, next_baselines) =
            check_since(&*store, &scope, Some(&baselines), Extent::New, None, &mut |_| {}).await;

        let findings: Vec<String> = incremental.records.findings.iter().map(ToString::to_string).collect();
        assert!(findings_match(&findings, expected), "{findings:#?}");
        assert_eq!(check(&*store, &scope, &mut |_| {}).await.0.records.findings, incremental.records.findings);
        baselines = next_baselines.expect("a whole audit").expect("baselines");
    }

    store.close().await;
}

#[tokio::test]
async fn seed_reused_at_one_table_is_a_finding() {
    let mut owner = DbOwner::sqlite().await;
    let mut steps = history();
    steps[step::LAST_HAND].operation = Operation::Hand { table: 1, seed: 1, calls: 2 };
    owner.write_and_sign(&owner.books(&steps)).await;
    // The first hand also has seed 1, and is dealt 5 ms after the start.
    let expected =
        format!("table 0101* hand 2 (*): *same seed as hand {}", HandId::first_at(Micros(owner.start.0 + 5_000)));

    for only in [None, Some(table_id(1))] {
        let report = owner.audit(&Scope { only, keys: Some(sealing_key(1).into()), ..Scope::default() }).await;
        let findings: Vec<String> = report.records.findings.iter().map(ToString::to_string).collect();
        assert!(findings_match(&findings, &[&expected]), "{findings:#?}");
        assert_eq!(report.coverage.seed_window, 500_000, "the number of recent seeds that an audit remembers");
    }
}

//! Tests that an audit decrypts and checks each deck if it has the keys. Without them, it cannot detect a corrupt deck.

use razz_dealer::audit::{Extent, Marks, Scope, check, check_since};
use razz_dealer::fairness::{DeckSecret, SaltsKey, SealingKey, Seed, seal};
use razz_dealer::ledger::HandId;
use razz_dealer::record::Micros;
use support::books::{What, table_id};
use support::house::{Ground, key};
use support::model::Model;

use super::nights::hash_log;
use super::owner::{Owner, history};
use super::played::are_expected;

support::on_both!(a_seed_of_another_table_is_a_finding_once_the_hand_has_ended);

fn sealed(key: &SealingKey, hand: HandId, number: u64, seed: u8) -> Vec<u8> {
    seal(key, [0; 24], hand.0, number, &DeckSecret::Seed(Seed::new([seed; 32])))
}

async fn decks_are_opened(mut owner: Owner) {
    let books = owner.books(&history());
    // The second hand of the first table is step 13 of the history, and uses seed 3.
    let hand = HandId::first_at(Micros(owner.start.0 + 13_000));
    let mut destroyed = sealed(&key(1), hand, 2, 3);
    destroyed[100] ^= 1;
    let unreadable = ["table 0101* hand 2 (*): its deck cannot be read: it was changed, or it is the deck of another"];
    let replaced = ["table 0101* hand 2 (*): *it was replaced by a deck that does not have the root"];
    // This scripted deck has the same cards and salts as the real deck, and therefore the same root.
    let seed = Seed::new([3; 32]);
    let script = DeckSecret::Script { salts: SaltsKey::of(&seed), deck: DeckSecret::Seed(seed).dealt().deck };
    let scripted = ["table 0101* hand 2 (*): *it is a script, but the first record calls it random"];
    // Each case has the key, the encrypted deck, the expected findings, and how many of the three decks are checked.
    let cases: [(u8, Vec<u8>, &[&str], u64); 6] = [
        (1, sealed(&key(1), hand, 2, 3), &[], 3),
        (1, destroyed, &unreadable, 3),
        (1, sealed(&key(1), HandId::default(), 2, 3), &unreadable, 3),
        (1, sealed(&key(1), hand, 2, 4), &replaced, 3),
        (1, seal(&key(1), [0; 24], hand.0, 2, &script), &scripted, 3),
        (2, sealed(&key(2), hand, 2, 4), &[], 2),
    ];
    owner.write(&books, &books, &books).await;
    for (sealer, deck, expected, opened) in cases {
        let (key_id, deck) = (owner.dialect().bytes(&key(sealer).id().0), owner.dialect().bytes(&deck));
        owner.run(&format!("UPDATE hands SET key_id = {key_id}, sealed = {deck} WHERE number = 2")).await;
        let blind = owner.audit(&Scope::default()).await;
        assert_eq!((blind.records.findings, blind.coverage.opened_decks), (vec![], 0));
        for (only, opened) in [(None, opened), (Some(table_id(1)), opened - 1)] {
            let report = owner.audit(&Scope { only, keys: Some(key(1).into()), ..Scope::default() }).await;
            let findings: Vec<String> = report.records.findings.iter().map(ToString::to_string).collect();
            assert!(are_expected(&findings, expected), "{findings:#?} and not {expected:#?}");
            assert_eq!(report.coverage.opened_decks, opened);
        }
    }
}

#[tokio::test]
async fn decks_are_opened_on_sqlite() {
    decks_are_opened(Owner::of_file().await).await;
}

#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn decks_are_opened_on_postgres() {
    decks_are_opened(Owner::of_server().await).await;
}

/// Relies on every `Model` using the same seed for its first hand.
async fn a_seed_of_another_table_is_a_finding_once_the_hand_has_ended(ground: &Ground) {
    let store = ground.store().await;
    let mut models = [Model::dealt(&*store, 1).await, Model::dealt(&*store, 2).await];
    let (scope, mut marks) = (Scope { keys: Some(models[0].key.clone().into()), ..Scope::default() }, Marks::default());
    for (model, expected) in
        models.iter_mut().zip([&[][..], &["table * hand 1 (*): its deck has the same seed as hand "]])
    {
        model.commit(&*store, model.void("void")).await.expect("voided");
        hash_log(&store).await;
        let (night, reached) = check_since(&*store, &scope, &marks, Extent::New, &mut |_| {}).await;
        let findings: Vec<String> = night.records.findings.iter().map(ToString::to_string).collect();
        assert!(are_expected(&findings, expected), "{findings:#?}");
        assert_eq!(check(&*store, &scope, &mut |_| {}).await.0.records.findings, night.records.findings);
        marks = reached.expect("a whole audit").expect("marks");
    }
    store.close().await;
}

#[tokio::test]
async fn a_repeated_seed_at_one_table_is_a_finding() {
    let (mut owner, mut steps) = (Owner::of_file().await, history());
    steps[13].what = What::Hand { table: 1, seed: 1, calls: 2 };
    owner.sign(&owner.books(&steps)).await;
    let expected =
        format!("table 0101* hand 2 (*): *same seed as hand {}", HandId::first_at(Micros(owner.start.0 + 5_000)));
    for only in [None, Some(table_id(1))] {
        let report = owner.audit(&Scope { only, keys: Some(key(1).into()), ..Scope::default() }).await;
        let findings: Vec<String> = report.records.findings.iter().map(ToString::to_string).collect();
        assert!(are_expected(&findings, &[&expected]), "{findings:#?}");
        assert_eq!(report.coverage.seed_window, 500_000);
    }
}

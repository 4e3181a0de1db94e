//! Tests the checks of hands, of their decks, and of the rows that summarise a stream.

use std::sync::Arc;

use razz_dealer::internal::engine::{Currency, DeckOrigin, Event, Opening, TableEvent};
use razz_dealer::internal::fairness::{DeckSecret, HandRef, SaltsKey, Seed, seal};
use razz_dealer::internal::record::{HandRecord, OpenDeck};
use support::forger::open_deck;
use support::test_dealer::{sealing_key, seat};
use support::wallet_of;

use super::Expected::Finding;
use super::script::Step::{
    self, Append, Audit, Configure, Damage, Deal, FoldOut, Forge, ForgeHand, ForgeTable, OnlyTable, SitOut, Void,
    WithKey,
};
use super::{Case, assert_cases, edit_hand_record, hand_rows, last, table_rows, wallet_rows};
use crate::clock::room::{TABLE, chips, player};
use crate::memory::Data;

const OTHER_SEED: [u8; 32] = [7; 32];

fn edit_opening(data: &mut Data, number: u64, edit: impl FnOnce(&mut Opening)) {
    edit_hand_record(&mut hand_rows(data, number)[0], |record| {
        let Event::HandOpened(opening) = &mut record.events[0] else { panic!("no opening") };
        edit(Arc::make_mut(opening));
    });
}

/// Gives every hand the deck of `OTHER_SEED` and its root, but keeps the cards in the records. Removes the proofs of
/// those cards, which a voided hand does not need.
fn replace_decks(data: &mut Data) {
    let secret = DeckSecret::Seed(Seed::new(OTHER_SEED));
    for ((_, number), id) in data.numbers.clone() {
        data.hands.get_mut(&id).expect("a hand").deck.sealed = seal(&sealing_key(1), [0; 24], id.0, number, &secret);
        edit_opening(data, number, |opening| opening.bond.root = secret.dealt().commit(HandRef(id.0)).root().0);
        edit_hand_record(last(hand_rows(data, number)), |record| record.proof.nodes.clear());
    }
}

/// Replaces the opened seed with a script that has the same cards and salts, and therefore the same root.
fn open_as_script(record: &mut HandRecord) {
    let Some(OpenDeck::Seed(seed)) = record.proof.deck else { panic!("no seed") };
    let seed = Seed::new(seed);
    let script = DeckSecret::Script { salts: SaltsKey::of(&seed), deck: DeckSecret::Seed(seed).dealt().deck };
    record.proof.deck = Some(open_deck(&script));
}

/// Stores the first hand under the number 2.
fn renumber_hand(data: &mut Data) {
    let id = data.numbers.remove(&(TABLE, 1)).expect("a hand");
    data.numbers.insert((TABLE, 2), id);
    data.tables.get_mut(&TABLE).expect("a table").hands = 2;
}

#[tokio::test]
async fn deck_may_be_opened_only_as_the_first_record_says() {
    const OPEN_DECKS: Step = Configure(|settings| settings.hand.open_decks = true);
    const ADD_SEED: Step = ForgeHand(|record| record.proof.deck = Some(OpenDeck::Seed(OTHER_SEED)));
    const CALL_SCRIPTED: Step = Forge(|data| edit_opening(data, 1, |it| it.bond.origin = DeckOrigin::Scripted));
    const NOT_ALLOWED: &str = "it opens the deck, but the settings do not allow it";
    const OTHER_ORIGIN: &str = "the deck was not made as the first record says";
    const CASES: &[Case] = &[
        (&[Deal, FoldOut, ADD_SEED], &[Finding(NOT_ALLOWED)]),
        (&[OPEN_DECKS, Deal, Void, ADD_SEED], &[Finding(NOT_ALLOWED)]),
        (&[OPEN_DECKS, Deal, FoldOut], &[]),
        (&[OPEN_DECKS, Deal, FoldOut, CALL_SCRIPTED], &[Finding(OTHER_ORIGIN)]),
        (&[OPEN_DECKS, Deal, FoldOut, ForgeHand(open_as_script)], &[Finding(OTHER_ORIGIN)]),
        (&[OPEN_DECKS, Deal, FoldOut, CALL_SCRIPTED, ForgeHand(open_as_script)], &[]),
    ];

    assert_cases(&[], CASES).await;
}

#[tokio::test]
async fn stored_deck_must_match_its_row_and_its_finished_hand() {
    const CHANGE_KEY_ID: Step = Damage(|data| data.hands.values_mut().for_each(|hand| hand.deck.key_id[0] ^= 1));
    const OTHER_KEY: &str = "not with the key in its row";
    const OTHER_CARD: &str = "it shows a card that its deck has elsewhere";
    const CASES: &[Case] = &[
        (&[Deal, CHANGE_KEY_ID], &[Finding(OTHER_KEY)]),
        (&[Deal, CHANGE_KEY_ID, WithKey], &[Finding(OTHER_KEY)]),
        (&[Audit, Deal, CHANGE_KEY_ID], &[Finding(OTHER_KEY)]),
        (&[Deal, Void, Forge(replace_decks)], &[]),
        (&[Deal, Void, Forge(replace_decks), WithKey], &[Finding(OTHER_CARD)]),
        // The open hand has wrong cards and a reused seed, but a finding would reveal its hidden cards.
        (&[Deal, Void, Deal, Forge(replace_decks), WithKey], &[Finding(OTHER_CARD)]),
        (&[Deal, Void, Deal, Forge(replace_decks), WithKey, OnlyTable], &[Finding(OTHER_CARD)]),
        (
            &[Deal, FoldOut, Damage(|data| hand_rows(data, 1)[1].record.bytes.clear()), WithKey],
            &[Finding("record 2: its hash does not match")],
        ),
    ];

    assert_cases(&[], CASES).await;
}

#[tokio::test]
async fn incomplete_or_misnumbered_hand_is_a_finding() {
    const CASES: &[Case] = &[
        (
            &[Damage(renumber_hand)],
            &[Finding("the number is 2, replay gives 1"), Finding("it has number 2, but the hand before has 0")],
        ),
        (
            &[Forge(|data| edit_opening(data, 1, |opening| opening.dealt_in.reverse()))],
            &[Finding("each list names its seats once and in order"), Finding("HandOpened does not fit")],
        ),
        (
            &[Damage(|data| hand_rows(data, 1).truncate(1))],
            &[Finding("its end is missing"), Finding("the hash of the last hand that is over is")],
        ),
        (
            &[Damage(|data| hand_rows(data, 1).clear())],
            &[Finding("it has no records"), Finding("the hash of the last hand that is over is")],
        ),
        (
            &[Damage(|data| data.numbers.clear())],
            &[
                Finding("the number of hands is 1, replay gives 0"),
                Finding("the latest hand is"),
                Finding("the hash of the last hand that is over is"),
            ],
        ),
        (
            &[Damage(|data| data.hands.values_mut().for_each(|hand| hand.results.clear()))],
            &[Finding("the result is nothing, replay gives")],
        ),
    ];

    assert_cases(&[Deal, Void], CASES).await;
}

#[tokio::test]
async fn table_or_wallet_that_contradicts_its_records_is_a_finding() {
    const CASES: &[Case] = &[
        (
            &[
                SitOut,
                ForgeTable(|it| it.state.settings.currency = Currency::new("cup").expect("a currency")),
                Append("platform", || TableEvent::SatOut { seat: seat(1), sitting_out: false }),
            ],
            &[
                Finding("record 4: the table in it is not"),
                Finding("record 5: its currency is \"cup\", replay gives the default one"),
            ],
        ),
        (
            &[Damage(|data| table_rows(data).truncate(1)), Damage(|data| table_rows(data)[0].record.bytes.clear())],
            &[
                Finding("record 1: its hash does not match"),
                Finding("there is a transfer 3, but the last one should be 1"),
                Finding("it has no record that can be read"),
            ],
        ),
        (
            &[Damage(|data| data.tables.get_mut(&TABLE).expect("a table").chips.rake = chips(1))],
            &[
                Finding("the rake is 1, replay gives 0"),
                Finding("tables 2001, but deposits minus withdrawals are 2000"),
            ],
        ),
        (
            &[Damage(|data| _ = data.wallets.entry(wallet_of(&player(3))).or_default())],
            &[Finding("p3: it has no records")],
        ),
        (
            &[Damage(|data| wallet_rows(data)[0].transfer.chips = chips(1))],
            &[Finding("the transfer in its row is 1 from outside")],
        ),
        (
            &[Damage(|data| data.wallets.get_mut(&wallet_of(&player(1))).expect("a wallet").tip.seq.0 = 1)],
            &[
                Finding("the last record is 1 with the hash"),
                Finding("the balance is 0, replay gives 1000"),
                Finding("there is a record 2, but the last one should be 1"),
            ],
        ),
    ];

    assert_cases(&[], CASES).await;
}

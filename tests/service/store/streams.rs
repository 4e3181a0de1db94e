//! Tests writing and reading the record streams of hands, tables and wallets.

use std::time::Duration;

use razz_dealer::internal::ledger::{HandId, TableId};
use razz_dealer::internal::record::Tip;
use razz_dealer::internal::replay::{HandCards, PlayedHand, PlayedTable};
use razz_dealer::internal::store::{
    Commit, LobbyFilter, PlayTotals, StoreError, StoredHand, TransferQuery, TransferScope,
};
use support::model::{BuildCommit, Model, player, request_key};
use support::wallet_of;

use super::{SharedStore, assert_matches_model, assert_rejected};

pub(super) async fn empty_store_returns_empty_results(store: SharedStore) {
    let table = TableId([1; 16]);
    let hand = HandId([1; 16]);
    let ann = player("ann");

    assert_eq!(store.table(table).await, Ok(None));
    assert_eq!(store.position(table, Some(hand)).await, Ok(None));
    assert_eq!(store.hand(hand).await, Ok(StoredHand::default()));
    assert_eq!(store.hand_id(table, 1).await, Ok(None));
    assert_eq!(store.table_request(table, &request_key("a")).await, Ok(None));
    assert_eq!(store.wallet_request(&wallet_of(&ann), &request_key("a")).await, Ok(None));
    assert_eq!(store.transfers(&TransferQuery::all(TransferScope::wallet(wallet_of(&ann))), None, 9).await, Ok(vec![]));
    assert_eq!(store.transfers(&TransferQuery::all(TransferScope::Table(table)), None, 9).await, Ok(vec![]));
    assert_eq!(store.tables(None, 9).await, Ok(vec![]));
    assert_eq!(store.lobby(&LobbyFilter::default(), None, 9).await, Ok(vec![]));
    assert_eq!(store.open_hands(None, 9).await, Ok(vec![]));
    assert_eq!(store.in_play().await, Ok(PlayTotals::default()));
    assert_eq!(store.deck(hand).await, Ok(None));
    let (_, wallet) = store.wallet(&wallet_of(&ann)).await.expect("an empty wallet");
    assert_eq!((wallet.key, wallet.tip, wallet.balance), (wallet_of(&ann), Tip::default(), 0));
}

pub(super) async fn committed_records_can_be_read_back(store: SharedStore) {
    let mut model = Model::with_played_hand(&*store, 1).await;
    model.commit(&*store, model.settle("settle")).await.expect("settled");
    assert_matches_model(&*store, &model).await;
    let hand = model.hand.expect("a hand");

    let table = store.table(model.id).await.expect("a table").expect("the table");
    let record = PlayedTable::read(model.id, &table.record, table.previous).expect("the next record after `previous`");
    assert_eq!(record.state, *model.table.state());
    for (seat, player) in table.players.iter() {
        let occupant = model.table.state().seats[seat].as_ref();
        assert_eq!(player.as_ref(), occupant.map(|occupant| &occupant.player));
    }
    assert_eq!((table.id, table.hands, table.epoch), (model.id, 1, model.epoch));

    let position = store.position(model.id, Some(hand.id)).await.expect("a position").expect("the table's");
    assert_eq!((position.epoch, position.table, position.latest), (model.epoch, model.tip, model.latest_hand()));
    assert_eq!(position.hand, hand.tip);

    let stored = store.hand(hand.id).await.expect("a hand");
    assert!(stored.idle < Duration::from_mins(1), "{:?}", stored.idle);

    // A reader that catches up gets exactly the records after the one that it has seen.
    if let Some(reads) = store.parts().catch_up {
        for (count, seen) in (1..).zip(&stored.records) {
            let progress = reads.read_progress(model.id, hand.id, seen.seq).await.expect("read").expect("the table's");
            assert_eq!((progress.position, &progress.added.records[..]), (position, &stored.records[count..]));
            let idle = progress.added.idle;
            assert!(seen.seq == hand.tip.seq || (stored.idle..Duration::from_mins(2)).contains(&idle), "{idle:?}");
        }
        let ahead =
            reads.read_progress(model.id, hand.id, hand.tip.seq.next()).await.expect("read").expect("the table's");
        assert!(ahead.added.records.is_empty() && ahead.position.hand.seq <= hand.tip.seq, "{ahead:?}");
        assert_eq!(reads.read_progress(TableId([9; 16]), hand.id, hand.tip.seq).await, Ok(None));
    }

    let played = PlayedHand::replay(hand.id, &stored.records).expect("one chain from the first record on");
    assert_eq!(played.hand.outcome(), model.table.hand().outcome());
    let proof = HandCards::of(hand.id, &stored.records).expect("cards").proof().expect("a proof");
    assert_ne!(proof.cards, []);

    assert_eq!(store.hand_id(model.id, 1).await, Ok(Some(hand.id)));
    for other in [0, 2, u64::MAX] {
        assert_eq!(store.hand_id(model.id, other).await, Ok(None), "hand {other}");
    }
    // The second buy-in is the table's latest record.
    assert_eq!(store.table_request(model.id, &request_key("sit 2")).await, Ok(Some(table.record)));
}

const SIT_OUT: BuildCommit = |model, id| model.sit_out(1, id);
const DEPOSIT: BuildCommit = |model, id| model.deposit(1, id, 5);
const ADD_CHIPS: BuildCommit = |model, id| model.add_chips(1, id, 5);

/// Pairs of a stale command and the command that is committed after the stale one was decided. The first nine pairs run
/// before a hand starts, and the rest during a hand.
const STALE_COMMANDS: [(&str, BuildCommit, &str, BuildCommit); 15] = [
    ("a deal", Model::deal, "a change", SIT_OUT),
    ("a deal", Model::deal, "the same deal", Model::deal),
    ("a change", SIT_OUT, "another change", SIT_OUT),
    ("a change", SIT_OUT, "a deal", Model::deal),
    ("a deposit", DEPOSIT, "another deposit", DEPOSIT),
    ("a deposit", DEPOSIT, "a buy-in", ADD_CHIPS),
    ("a buy-in", ADD_CHIPS, "a deposit", DEPOSIT),
    ("a buy-in", ADD_CHIPS, "a deal", Model::deal),
    ("a second creation", |model, id| Model { tip: Tip::default(), ..model.clone() }.create(id), "a change", SIT_OUT),
    ("a change", SIT_OUT, "the end of the hand", Model::void),
    ("an action", Model::act, "another action", Model::act),
    ("an action", Model::act, "the end of the hand", Model::void),
    ("an end", Model::void, "an action", Model::act),
    ("an end", Model::void, "another end", Model::void),
    ("an end with a free number", void_with_seq_gap, "another end", Model::void),
];

/// Builds a commit that voids the hand but skips a sequence number.
fn void_with_seq_gap(model: &Model, id: &str) -> Commit {
    let Commit::End(mut end) = model.void(id) else { panic!("not an end") };
    end.record.seq = end.record.seq.next();
    Commit::End(end)
}

pub(super) async fn stale_commit_fails_with_conflict(store: SharedStore) {
    const CASES_BEFORE_A_HAND: u16 = 9;

    for (number, (what, late, other, first)) in (1..).zip(STALE_COMMANDS) {
        let mut model = Model::with_players(&*store, number, &[1_000, 1_000]).await;
        model.commit(&*store, model.deposit(1, "more", 100)).await.expect("deposited");
        if number > CASES_BEFORE_A_HAND {
            model.commit(&*store, model.deal("deal")).await.expect("dealt");
        }
        let late = late(&model, "late");

        model.commit(&*store, first(&model, "first")).await.expect("committed");

        assert_eq!(assert_rejected(&*store, &model, late).await, StoreError::Conflict, "{what} after {other}");
        model.commit(&*store, model.sit_out(2, "next")).await.expect("the table goes on");
    }
}

pub(super) async fn table_change_does_not_conflict_with_settlement(store: SharedStore) {
    let mut model = Model::with_played_hand(&*store, 1).await;
    let end = model.settle("settle");

    model.commit(&*store, model.deposit(1, "more", 5)).await.expect("deposited");
    model.commit(&*store, model.add_chips(1, "add", 5)).await.expect("added");
    model.commit(&*store, end).await.expect("settled, although it was decided before");

    assert_matches_model(&*store, &model).await;
    model.commit(&*store, model.deal("deal again")).await.expect("dealt");
}

pub(super) async fn hand_without_actions_settles_in_one_commit(store: SharedStore) {
    // The antes put both players all-in.
    let mut model = Model::with_players(&*store, 1, &[1, 1]).await;
    let Commit::Deal(deal) = model.deal("deal") else { panic!("not a deal") };
    assert!(deal.end.is_some(), "nobody can act");

    model.commit(&*store, Commit::Deal(deal)).await.expect("dealt and settled");

    assert_matches_model(&*store, &model).await;
    // The two records are the deal and the settlement.
    assert_eq!(store.hand(model.hand.expect("a hand").id).await.expect("a hand").records.len(), 2);
    assert_eq!(store.in_play().await, Ok(PlayTotals { seats: 2, ..PlayTotals::default() }));
}

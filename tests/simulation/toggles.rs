//! Checks that a large number of table changes does not slow down requests for an earlier hand.

use std::sync::Arc;

use razz_dealer::internal::dealer::{Dealer, Decks, RequestContext, RequestId, TableRequest};
use razz_dealer::internal::engine::{Chips, PlayerId, Preset, Seat, Settings, Stakes, TableCommand, Viewer};
use razz_dealer::internal::fairness::SealingKey;
use razz_dealer::internal::ledger::TableId;
use razz_dealer::internal::world::World;
use support::wallet_of;

use crate::memory::MemoryStore;

const TABLE: TableId = TableId([1; 16]);

fn context(id: &str) -> RequestContext {
    let request_id = RequestId::new(id).expect("an id");
    RequestContext { request_id, actor: "platform".to_owned(), caller: String::new(), trace: String::new(), hand: None }
}

/// A retry or a proof must not read the table records that were written after its hand was dealt.
#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn retries_and_proofs_do_not_read_later_table_records() {
    let chips = |units| Chips::new(units).expect("chips");
    let store = Arc::new(MemoryStore::default());
    let start_dealer = || {
        let shared = Arc::clone(&store);
        Dealer::new(shared, World::scripted(0, 1, 9), SealingKey::new([1; 32]), Decks::OsEntropy)
    };
    let dealer = start_dealer();

    let stakes = Stakes::new(chips(1), chips(2), chips(10)).expect("stakes");
    let settings = Settings::new(stakes, Preset::Pokerstars.rules());
    dealer.create_table(TABLE, settings.into(), &context("create")).await.expect("a table");
    let players = Seat::all().take(2).map(|seat| (seat, PlayerId::new(&format!("p{seat}")).expect("an id")));
    let players: Vec<(Seat, PlayerId)> = players.collect();
    for (seat, player) in players.clone() {
        dealer.deposit(wallet_of(&player), chips(100), &context("deposit")).await.expect("a deposit");
        let sit = TableCommand::TakeSeat { seat: Some(seat), player, chips: chips(100) };
        dealer.change_table(TABLE, sit, &context(&format!("sit {seat}"))).await.expect("a seat");
    }

    let deal = TableRequest::Deal { hand: 1 };
    let hand = dealer.play(TABLE, &context("deal"), &deal, &Viewer::Public).await.expect("dealt").id;
    for toggle in 0..support::sample::size("RAZZ_TOGGLES", 300, 3_000) {
        let toggled = TableCommand::SetSittingOut { player: players[0].1.clone(), sitting_out: toggle % 2 == 0 };
        dealer.change_table(TABLE, toggled, &context(&toggle.to_string())).await.expect("toggled");
    }

    // The first dealer has the table cached, and the second has just started.
    for dealer in [&dealer, &start_dealer()] {
        let before = store.data().records_read;
        dealer.play(TABLE, &context("deal"), &deal, &Viewer::Public).await.expect("a repeat");
        let viewer = Viewer::Player(players[0].1.clone());
        dealer.card_proofs(hand, &viewer).await.expect("proofs");

        let read = store.data().records_read - before;
        // Reading the toggles would take hundreds of records.
        assert!(read < 10, "{read} records were read");
    }
}

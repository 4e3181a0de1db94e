//! Tests that a retried request is executed once, and that its response shows the current state.

use razz_dealer::pb;
use support::errors::reason;
use support::requests::{ONE_HOUR, TABLE, add_chips, deal, deposit, player, sit_in, sit_out, take_seat, update, void};
use support::test_server::TestServer;

use super::{BUY_IN, IN_WALLET};

#[tokio::test]
async fn retry_changes_nothing_and_returns_current_state() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let mut dealer = server.client.dealer.clone();
    let mut tables = server.client.tables.clone();
    let mut wallets = server.client.wallets.clone();
    let add = add_chips(1, 7);
    let deposit = deposit(1, 9);
    let deal = deal(1);

    tables.add_chips(add.clone()).await.expect("added");
    wallets.deposit(deposit.clone()).await.expect("deposited");
    let dealt = dealer.deal(deal.clone()).await.expect("dealt").into_inner();
    let act = server.choose_action(dealt.hand.as_ref().expect("a hand")).expect("an act");
    let acted = dealer.act(act.clone()).await.expect("acted").into_inner();

    // The state moves on before the retries arrive.
    let finished = server.play_out(acted.hand.expect("a hand")).await;
    let settled = server.settle(&finished.hand_id).await;
    server.deposit(1, 100).await;
    server.deal().await;
    let before = server.snapshot().await;

    assert_eq!(tables.add_chips(add).await.expect("again").into_inner().table, before.table);
    let again = wallets.deposit(deposit).await.expect("again").into_inner().wallet.expect("a wallet");
    // The wallet has five records: two deposits, the buy-in, the added chips and the later deposit.
    assert_eq!((again.balance, again.seq), (IN_WALLET - 7 + 9 + 100, 5));
    // The responses show the hand that each request specified, although the next hand has begun.
    assert_eq!(dealer.deal(deal).await.expect("again").into_inner().hand.as_ref(), Some(&settled));
    assert_eq!(dealer.act(act).await.expect("again").into_inner().hand.as_ref(), Some(&settled));
    // Settling a hand again is not an error, even with a new request ID.
    assert_eq!(server.settle(&finished.hand_id).await, settled);
    assert_eq!(server.snapshot().await, before);
    server.stop().await;
}

#[tokio::test]
async fn concurrent_duplicate_actions_apply_once_and_get_same_response() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let dealt = server.deal().await;
    let act = server.choose_action(&dealt).expect("an act");

    let copies = (0..50).map(|_| {
        let mut dealer = server.client.dealer.clone();
        let act = act.clone();
        tokio::spawn(async move { dealer.act(act).await.expect("done once").into_inner() })
    });
    let copies: Vec<_> = copies.collect();
    let mut responses = Vec::new();
    for copy in copies {
        responses.push(copy.await.expect("an answer"));
    }

    assert!(responses.iter().all(|response| *response == responses[0]));
    assert_eq!(responses[0].hand.as_ref().expect("a hand").seq, dealt.seq + 1);
    server.stop().await;
}

#[tokio::test]
async fn concurrent_deals_open_only_one_hand() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let (mut one, mut other) = (server.client.dealer.clone(), server.client.dealer.clone());

    let responses = tokio::join!(one.deal(deal(1)), other.deal(deal(1)));

    let refused = [responses.0.err(), responses.1.err()].into_iter().flatten().collect::<Vec<_>>();
    assert_eq!(refused.len(), 1);
    assert_eq!(reason(&refused[0]), "HAND_ALREADY_DEALT");
    assert_eq!(server.latest_hand().await.hand_number, 1);
    server.stop().await;
}

/// A request ID is scoped to the hand that the call specifies. Without a hand it is scoped to the table, and without a
/// table to the wallet.
#[tokio::test]
async fn request_id_is_scoped_to_the_commands_target() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let id = || "one".to_owned();

    for number in 1..=2 {
        let deposit = pb::DepositRequest { request_id: id(), ..deposit(number, 5) };
        server.client.wallets.deposit(deposit).await.expect("deposited");
        assert_eq!(server.balance(&player(number)).await, IN_WALLET + 5);
    }

    server.client.tables.add_chips(pb::AddChipsRequest { request_id: id(), ..add_chips(1, 5) }).await.expect("added");
    assert_eq!(server.table().await.players[0].chips, BUY_IN + 5);

    for hand_number in 1..=2 {
        let deal = pb::DealRequest { request_id: id(), ..deal(hand_number) };
        let hand = server.client.dealer.deal(deal).await.expect("dealt").into_inner().hand.expect("a hand");
        assert_eq!(hand.hand_number, hand_number);
        let void = void(&hand.hand_id, "x");
        let same = pb::VoidHandRequest { request_id: id(), ..void.clone() };
        let status = server.client.dealer.void_hand(same).await.expect_err("the deal has this id");
        assert_eq!(reason(&status), "REQUEST_ID_REUSED");
        server.client.dealer.void_hand(void).await.expect("voided");
    }
    server.stop().await;
}

#[tokio::test]
async fn list_transfers_is_identical_for_any_page_size() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, true).await;
    for number in 4..=8 {
        server.deposit(number, 500).await;
        server.client.tables.take_seat(take_seat(number, 50)).await.expect("a seat");
    }
    let hand = server.deal().await;
    server.play_out(hand).await;

    let mut listings = Vec::new();
    for page_size in [1, 3, 1000] {
        let mut page_token = String::new();
        let mut seen = Vec::new();
        loop {
            let list =
                pb::ListTransfersRequest { table_id: TABLE.to_owned(), page_size, page_token, ..Default::default() };
            let page = server.client.wallets.list_transfers(list).await.expect("a page").into_inner();
            assert!(page.transfers.len() <= usize::try_from(page_size).expect("small"));
            seen.extend(page.transfers);
            page_token = page.next_page_token;
            if page_token.is_empty() {
                break;
            }
        }
        listings.push(seen);
    }

    assert_eq!(listings[0].len(), 8, "one buy-in a player");
    assert!(listings.iter().all(|seen| *seen == listings[0]));
    let tables = server.client.tables.list_tables(pb::ListTablesRequest::default()).await.expect("tables").into_inner();
    assert_eq!(tables.tables.len(), 1);
    server.stop().await;
}

/// A request is recorded even if it changes nothing, so that a late retry cannot undo later changes.
#[tokio::test]
async fn retrying_a_no_op_does_not_undo_later_changes() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, false).await;
    let out = sit_out(1);
    let again = sit_out(1);
    let back = sit_in(1);
    let mut tables = server.client.tables.clone();

    tables.sit_out(out).await.expect("out");
    tables.sit_out(again.clone()).await.expect("out already");
    tables.sit_in(back).await.expect("back");

    let bare = pb::TableSettings::default;
    let change = update(pb::TableSettings { settle_after: ONE_HOUR, ..bare() }, &["settle_after"]);
    tables.update_table(change.clone()).await.expect("as it is");
    tables.update_table(update(bare(), &["settle_after"])).await.expect("changed");

    let before = server.snapshot().await;
    assert_eq!(tables.sit_out(again).await.expect("again").into_inner().table, before.table);
    assert_eq!(tables.update_table(change).await.expect("again").into_inner().table, before.table);
    assert_eq!(server.snapshot().await, before);
    server.stop().await;
}

//! Tests wallets in several currencies, and the references of deposits and withdrawals.

use razz_dealer::pb;
use support::requests::{
    TABLE, UNKNOWN_ID, add_chips, collect_rake, deposit, leave_seat, player, settings, take_seat, withdraw,
};
use support::test_dealer::TestDb;
use support::test_server::TestServer;

use super::calls::{change, check_all, invalid_field, read, refusal};
use super::money::enable_rake;

support::on_both_stores!(each_call_uses_the_wallet_of_its_currency, lists_cover_one_currency_unless_all_are_requested);

fn settings_in(currency: &str) -> pb::TableSettings {
    pb::TableSettings { currency: currency.to_owned(), ..settings(pb::RulesPreset::Pokerstars) }
}

fn deposit_in(currency: &str, number: i32, amount: i64) -> pb::DepositRequest {
    pb::DepositRequest { currency: currency.to_owned(), ..deposit(number, amount) }
}

fn deposit_with_reference(reference: &str) -> pb::DepositRequest {
    pb::DepositRequest { reference: reference.to_owned(), ..deposit(1, 5) }
}

fn describe_wallet(wallet: Option<pb::Wallet>) -> String {
    let pb::Wallet { player_id, currency, balance, .. } = wallet.expect("a wallet");
    format!("{player_id}/{currency}/{balance}")
}

/// Starts a test server with two seated players. Each has 70 chips in the default currency, and in the currency "cup"
/// 200 at the table and 300 in their wallet.
async fn start_with_two_currencies(db: &TestDb) -> TestServer {
    let mut server = TestServer::with_store(db.store().await).await;
    server.create_table(settings_in("cup")).await;
    for number in 1..=2 {
        server.deposit(number, 70).await;
        server.client.wallets.deposit(deposit_in("cup", number, 500)).await.expect("a deposit");
        let taken = server.client.tables.take_seat(take_seat(number, 200)).await.expect("a seat").into_inner();
        assert_eq!(describe_wallet(taken.wallet), format!("player-{number}/cup/300"));
    }
    server
}

async fn each_call_uses_the_wallet_of_its_currency(db: &TestDb) {
    let mut server = start_with_two_currencies(db).await;

    let added = server.client.tables.add_chips(add_chips(1, 50)).await.expect("added").into_inner();
    assert_eq!(describe_wallet(added.wallet), "player-1/cup/250");

    let out = pb::WithdrawRequest { currency: "cup".to_owned(), reference: "prize".to_owned(), ..withdraw(1, 250) };
    let emptied = server.client.wallets.withdraw(out).await.expect("withdrawn").into_inner();
    assert_eq!(describe_wallet(emptied.wallet), "player-1/cup/0");
    let too_low = refusal!("BALANCE_TOO_LOW" { "balance": 0 }, "player-1 has 0 chips", "currency cup");
    check_all(&mut server, vec![(change!(tables.add_chips(add_chips(1, 1))), too_low)]).await;

    enable_rake(&mut server).await;
    let mut rake = 0;
    while rake == 0 {
        let hand = server.deal().await;
        rake = server.play_out(hand).await.rake;
    }
    let collected = server.client.wallets.collect_rake(collect_rake()).await.expect("collected").into_inner();
    assert_eq!(describe_wallet(collected.wallet), format!("house/cup/{rake}"));

    let left = server.client.tables.leave_seat(leave_seat(2)).await.expect("left").into_inner();
    assert_eq!(describe_wallet(left.wallet), format!("player-2/cup/{}", 300 + left.amount));

    // The wallets in other currencies are untouched.
    for (player_id, currency, balance) in [("player-1", "", 70), ("player-2", "", 70), ("house", "", 0), ("x", "y", 0)]
    {
        let get = pb::GetWalletRequest { player_id: player_id.to_owned(), currency: currency.to_owned() };
        let wallet = server.client.wallets.get_wallet(get).await.expect("a wallet").into_inner().wallet;
        assert_eq!(describe_wallet(wallet), format!("{player_id}/{currency}/{balance}"));
    }
    stop_and_reconcile(server).await;
}

/// Converts `currency` to the request fields `currency` and `all_currencies`. `*` means all currencies.
fn currency_filter(currency: &str) -> (String, bool) {
    (currency.replace('*', ""), currency == "*")
}

async fn lists_cover_one_currency_unless_all_are_requested(db: &TestDb) {
    let mut server = start_with_two_currencies(db).await;

    // Each case has the player and the currency to list, and the expected wallets as `player/currency/balance`.
    let wallets: [(&str, &str, &[&str]); 6] = [
        ("", "", &["player-1//70", "player-2//70"]),
        ("", "cup", &["player-1/cup/300", "player-2/cup/300"]),
        ("", "*", &["player-1//70", "player-1/cup/300", "player-2//70", "player-2/cup/300"]),
        ("player-1", "", &["player-1//70"]),
        ("player-1", "play", &[]),
        ("player-1", "*", &["player-1//70", "player-1/cup/300"]),
    ];
    for (player_id, name, expected) in wallets {
        let (currency, all_currencies) = currency_filter(name);
        let player_id = player_id.to_owned();
        let mut found = Vec::new();
        let mut list =
            pb::ListWalletsRequest { player_id, currency, all_currencies, page_size: 1, ..Default::default() };
        while found.is_empty() || !list.page_token.is_empty() {
            let page = server.client.wallets.list_wallets(list.clone()).await.expect("a page").into_inner();
            found.push(page.wallets);
            list.page_token = page.next_page_token;
        }
        assert_eq!(found.concat().into_iter().map(Some).map(describe_wallet).collect::<Vec<_>>(), expected, "{list:?}");
    }

    let cash = "player-1//70";
    let cup = "player-1/cup/500";
    let buy_in = "player-1/cup/-200";
    // Each case has the player, the table and the currency to list, and the expected transfers.
    let transfers: [(&str, &str, &str, &[&str]); 9] = [
        ("player-1", "", "", &[cash]),
        ("player-1", "", "cup", &[cup, buy_in]),
        ("player-1", "", "*", &[cash, cup, buy_in]),
        ("player-1", TABLE, "", &[buy_in]),
        ("player-1", TABLE, "cup", &[buy_in]),
        ("player-1", TABLE, "*", &[buy_in]),
        ("player-1", UNKNOWN_ID, "", &[]),
        ("", TABLE, "", &[buy_in, "player-2/cup/-200"]),
        ("", TABLE, "play", &[]),
    ];
    for (player_id, table_id, name, expected) in transfers {
        let (currency, all_currencies) = currency_filter(name);
        let mut found = Vec::new();
        let player_id = player_id.to_owned();
        let table_id = table_id.to_owned();
        let first = pb::ListTransfersRequest { oldest_first: true, page_size: 1, ..Default::default() };
        let mut list = pb::ListTransfersRequest { player_id, table_id, currency, all_currencies, ..first };
        while found.is_empty() || !list.page_token.is_empty() {
            let page = server.client.wallets.list_transfers(list.clone()).await.expect("a page").into_inner();
            found.push(page.transfers);
            list.page_token = page.next_page_token;
        }
        let describe =
            |transfer: &pb::Transfer| format!("{}/{}/{}", transfer.player_id, transfer.currency, transfer.amount);
        assert_eq!(found.iter().flatten().map(describe).collect::<Vec<_>>(), expected, "{list:?}");
    }
    server.stop().await;
}

#[tokio::test]
async fn request_id_is_scoped_to_one_wallet() {
    let mut server = TestServer::start().await;
    let request_id = "payment-1".to_owned();
    let reference = "Rückzahlung für Hand 7";
    let refund = pb::DepositRequest { request_id, ..deposit_with_reference(reference) };

    for currency in ["", "", "cup", "cup"] {
        let again = pb::DepositRequest { currency: currency.to_owned(), ..refund.clone() };
        let wallet = server.client.wallets.deposit(again).await.expect("a deposit").into_inner().wallet;
        assert_eq!(describe_wallet(wallet), format!("player-1/{currency}/5"));
    }

    for other in ["", "hand 8"] {
        let call = change!(wallets.deposit(deposit_with_reference(other)));
        refusal!("REQUEST_ID_REUSED").check(call.name, call.send(&server, &refund.request_id).await);
    }

    let list = pb::ListTransfersRequest { player_id: player(1), ..Default::default() };
    let transfers = server.client.wallets.list_transfers(list).await.expect("a page").into_inner().transfers;
    assert_eq!(transfers.iter().map(|transfer| &transfer.reference).collect::<Vec<_>>(), [reference]);

    server.client.wallets.deposit(deposit_with_reference(&"語".repeat(200))).await.expect("the longest reference");
    server.stop().await;
}

#[tokio::test]
async fn wallet_calls_reject_invalid_fields() {
    let mut server = TestServer::with_table(pb::RulesPreset::Pokerstars, true).await;
    let transfers = || pb::ListTransfersRequest { player_id: player(1), ..Default::default() };
    let wallets = pb::ListWalletsRequest::default;

    let mut rows = Vec::new();
    for name in ["USD", "a cup", " ", "é", &"z".repeat(41)] {
        let currency = || name.to_owned();
        let calls = [
            change!(wallets.deposit(deposit_in(name, 1, 5))),
            change!(wallets.withdraw(pb::WithdrawRequest { currency: currency(), ..withdraw(1, 5) })),
            read!(wallets.get_wallet(pb::GetWalletRequest { player_id: player(1), currency: currency() })),
            read!(wallets.list_wallets(pb::ListWalletsRequest { currency: currency(), ..wallets() })),
            read!(wallets.list_transfers(pb::ListTransfersRequest { currency: currency(), ..transfers() })),
        ];
        rows.extend(calls.map(|call| (call, invalid_field("currency", "40"))));
    }

    for reference in ["two\nlines", "\0", &"x".repeat(201)] {
        rows.push((
            change!(wallets.deposit(deposit_with_reference(reference))),
            invalid_field("reference", "200 characters"),
        ));
    }

    for token in ["w", "w20", "wzz", "y00", "x0000000000000001"] {
        let page_token = token.to_owned();
        let expected = || invalid_field("page_token", "next_page_token");
        let list = pb::ListWalletsRequest { page_token: page_token.clone(), ..wallets() };
        rows.push((read!(wallets.list_wallets(list)), expected()));
        let list = pb::ListTransfersRequest { page_token, all_currencies: true, ..transfers() };
        rows.push((read!(wallets.list_transfers(list)), expected()));
    }

    let both = pb::ListWalletsRequest { currency: "cup".to_owned(), all_currencies: true, ..wallets() };
    rows.push((read!(wallets.list_wallets(both)), invalid_field("currency", "all_currencies")));
    // A wallet's key (player ID, space, currency) must not be accepted as a player ID.
    let key = pb::DepositRequest { player_id: "ann cup".to_owned(), ..deposit(1, 5) };
    rows.push((change!(wallets.deposit(key)), invalid_field("player_id", "without spaces")));

    check_all(&mut server, rows).await;
    server.stop().await;
}

async fn stop_and_reconcile(server: TestServer) {
    let store = server.stop_server().await;
    let findings = support::audits::reconcile(&*store, None).await.findings;
    assert_eq!(findings, []);
    store.close().await;
}

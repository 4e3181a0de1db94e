//! Tests that a page token works only in the list that issued it.

use prost::Message;
use prost_types::Timestamp;
use razz_dealer::internal::record::Hash;
use razz_dealer::pb;
use sha2::{Digest, Sha256};
use support::requests::{TABLE, player};
use support::test_server::TestServer;

use super::calls::{check_all, invalid_field, read};

/// Builds a token with the right hash, so that a test reaches the check of its position. `list` is the request without
/// its token, its page size and its times.
pub fn token_at<T: Message>(position: &str, list: &T) -> String {
    let name = std::any::type_name::<T>().rsplit("::").next().expect("a name");
    let hash = Hash(Sha256::new().chain_update(name).chain_update(list.encode_to_vec()).finalize().into());
    format!("{position}_{}", &hash.to_string()[..16])
}

fn first_page_of_statement() -> pb::ListTransfersRequest {
    pb::ListTransfersRequest { player_id: player(1), page_size: 1, ..Default::default() }
}

async fn start_with_token() -> (TestServer, String) {
    let mut server = TestServer::with_table(pb::RulesPreset::Club, true).await;
    let page = server.client.wallets.list_transfers(first_page_of_statement()).await.expect("a page");
    (server, page.into_inner().next_page_token)
}

#[tokio::test]
async fn only_times_and_page_size_may_change_between_pages() {
    let (mut server, page_token) = start_with_token().await;
    let next = pb::ListTransfersRequest { page_token, ..first_page_of_statement() };
    let [start_time, end_time] = [1, 4_000_000_000].map(|seconds| Some(Timestamp { seconds, nanos: 0 }));

    // The first page had the buy-in, so only the deposit, record 1, is left.
    let changed = pb::ListTransfersRequest { start_time, end_time, page_size: 9, ..next.clone() };
    let page = server.client.wallets.list_transfers(changed).await.expect("a page").into_inner();
    assert_eq!(page.transfers.iter().map(|transfer| transfer.seq).collect::<Vec<_>>(), [1]);

    let others = [
        pb::ListTransfersRequest { player_id: player(2), ..next.clone() },
        pb::ListTransfersRequest { currency: "eur".to_owned(), ..next.clone() },
        pb::ListTransfersRequest { table_id: TABLE.to_owned(), ..next.clone() },
        pb::ListTransfersRequest { oldest_first: true, ..next },
    ];
    let rows = others.map(|other| (read!(wallets.list_transfers(other)), invalid_field("page_token", "the same list")));
    check_all(&mut server, rows.into()).await;

    // A missing filter is the same list as a filter that has only times.
    for _ in 0..2 {
        let hand = server.deal().await;
        server.play_out(hand).await;
    }
    let first = pb::ListHandsRequest { page_size: 1, ..Default::default() };
    let page_token = server.client.histories.list_hands(first).await.expect("a page").into_inner().next_page_token;
    let filter = Some(pb::HandFilter { start_time, ..Default::default() });
    let next = server.client.histories.list_hands(pb::ListHandsRequest { filter, page_size: 0, page_token }).await;
    assert_eq!(next.expect("a page").get_ref().hands.len(), 1);
    server.stop().await;
}

#[tokio::test]
async fn token_without_its_hash_is_rejected() {
    let (mut server, token) = start_with_token().await;
    let (position, _) = token.split_once('_').expect("a hash");

    let next = pb::ListTransfersRequest { page_token: position.to_owned(), ..first_page_of_statement() };

    check_all(&mut server, vec![(read!(wallets.list_transfers(next)), invalid_field("page_token", "the same list"))])
        .await;
    assert_eq!(token_at(position, &pb::ListTransfersRequest { page_size: 0, ..first_page_of_statement() }), token);
    server.stop().await;
}

#[tokio::test]
async fn every_list_rejects_the_token_of_another_list() {
    let (mut server, token) = start_with_token().await;
    macro_rules! calls {
        ($($service:ident.$rpc:ident($request:ident))*) => {
            [$(read!($service.$rpc(pb::$request { page_token: token.clone(), ..Default::default() }))),*]
        };
    }
    let calls = calls! {
        audits.get_hand_records(GetHandRecordsRequest)
        audits.list_deck_openings(ListDeckOpeningsRequest)
        audits.list_table_changes(ListTableChangesRequest)
        histories.list_hands(ListHandsRequest)
        reports.get_pair_report(GetPairReportRequest)
        reports.get_period_books(GetPeriodBooksRequest)
        reports.get_rake_report(GetRakeReportRequest)
        reports.get_statement(GetStatementRequest)
        reports.list_balances(ListBalancesRequest)
        reports.list_quick_losses(ListQuickLossesRequest)
        reports.list_results(ListResultsRequest)
        reports.list_sessions(ListSessionsRequest)
        reports.list_suspicious_pairs(ListSuspiciousPairsRequest)
        server.list_deck_keys(ListDeckKeysRequest)
        staff.list_staff_records(ListStaffRecordsRequest)
        tables.list_tables(ListTablesRequest)
        wallets.list_currencies(ListCurrenciesRequest)
        wallets.list_payments(ListPaymentsRequest)
        wallets.list_transfers(ListTransfersRequest)
        wallets.list_wallets(ListWalletsRequest)
    };

    // The calls above must cover every request that has a page token.
    let protos = support::source_files("proto/razz/dealer/v1", "proto");
    let protos = protos.iter().map(|path| std::fs::read_to_string(path).expect("text"));
    assert_eq!(protos.map(|text| text.matches("string page_token =").count()).sum::<usize>(), calls.len());

    check_all(&mut server, calls.map(|call| (call, invalid_field("page_token", "the same list"))).into()).await;
    server.stop().await;
}

//! Tests that `ListDeckOpenings` returns each opening once, newest first, for any filter and page size.

use razz_dealer::internal::client::Client;
use razz_dealer::internal::dealer::{RequestContext, TableRequest};
use razz_dealer::internal::engine::{TableCommand, Viewer};
use razz_dealer::internal::ledger::TableId;
use razz_dealer::pb;
use support::database::tamper;
use support::test_dealer::{TABLE, TestDb, TestDealer, chips, context, player, sealing_key, settings};

use super::evidence::{play_folded_hand, start_server};
use crate::reports::compare::wait_for_reports;

support::on_both_stores! {
    each_deck_opening_that_matches_the_filter_is_listed_once,
    list_reads_no_other_record_that_the_reports_have_counted,
}

const OTHER_TABLE: TableId = TableId([4; 16]);

/// Lists all matching deck openings, and returns their reasons, grouped by page.
async fn list_reasons_by_page(client: &mut Client, table_id: &str, hand_id: &str, page_size: i32) -> Vec<Vec<String>> {
    let table_id = table_id.to_owned();
    let hand_id = hand_id.to_owned();
    let mut pages = Vec::new();
    let mut request = pb::ListDeckOpeningsRequest { table_id, hand_id, page_size, page_token: String::new() };
    loop {
        let page = client.audits.list_deck_openings(request.clone()).await.expect("a page").into_inner();
        pages.push(page.openings.into_iter().map(|opening| opening.reason).collect());
        if page.next_page_token.is_empty() {
            return pages;
        }
        request.page_token = page.next_page_token;
    }
}

async fn open_deck(dealer: &TestDealer, table: TableId, hand: u64, reason: &str) {
    dealer.dealer.open_deck(table, hand, "board".into(), reason.into(), &context()).await.expect("opened");
}

/// Creates a second table with one voided hand.
async fn create_other_table(dealer: &TestDealer) {
    dealer.dealer.create_table(OTHER_TABLE, settings().into(), &context()).await.expect("a table");
    for number in 1..=2 {
        let take = TableCommand::TakeSeat { seat: None, player: player(number), chips: chips(100) };
        dealer.dealer.change_table(OTHER_TABLE, take, &context()).await.expect("a seat");
    }
    for request in [TableRequest::Deal { hand: 1 }, TableRequest::Void { hand: 1, reason: "misdeal".into() }] {
        dealer.dealer.play(OTHER_TABLE, &context(), &request, &Viewer::Public).await.expect("done");
    }
}

/// This dealer has no log key, because listing the openings does not need one.
async fn each_deck_opening_that_matches_the_filter_is_listed_once(db: &TestDb) {
    let dealer = TestDealer::with_table(db, settings(), 2).await;
    let first = play_folded_hand(&dealer).await.id.to_string();
    open_deck(&dealer, TABLE, 1, "a").await;
    let second = play_folded_hand(&dealer).await.id.to_string();
    create_other_table(&dealer).await;
    let mut server = start_server(&dealer).await;

    open_deck(&dealer, TABLE, 2, "b").await;
    open_deck(&dealer, OTHER_TABLE, 1, "c").await;
    let quiet = TableCommand::OpenDeck { hand: 1, auditor: "Eve".into(), reason: "d".into(), quiet: true };
    let context = RequestContext { caller: "audit-tool".to_owned(), ..context() };
    dealer.dealer.change_table(TABLE, quiet, &context).await.expect("opened");

    // The newest opening comes first, with all its details.
    let page = server.client.audits.list_deck_openings(pb::ListDeckOpeningsRequest::default()).await.expect("a page");
    let records = dealer.table_records().await;
    let at = records.last().expect("a record").origin.at.0;
    let expected = pb::DeckOpening {
        hand_id: first.clone(),
        table_id: TABLE.to_string(),
        hand_number: 1,
        time: Some(prost_types::Timestamp {
            seconds: at / 1_000_000,
            nanos: i32::try_from(at % 1_000_000 * 1000).expect("less than a second"),
        }),
        opened_by: "Eve".to_owned(),
        caller_name: "audit-tool".to_owned(),
        reason: "d".to_owned(),
        quiet: true,
        request_id: context.request_id.as_str().to_owned(),
        seq: i32::try_from(records.len()).expect("few"),
    };
    assert_eq!((&page.get_ref().openings[0], page.get_ref().quiet_available), (&expected, true));

    let table = TABLE.to_string();
    let other = OTHER_TABLE.to_string();
    // Each case has the table and the hand to filter by, and the reasons of the listed openings, one letter each.
    let cases: [(&str, &str, &str); 7] = [
        ("", "", "dcba"),
        (&table, "", "dba"),
        (&other, "", "c"),
        ("", &first, "da"),
        ("", &second, "b"),
        (&table, &first, "da"),
        (&other, &first, ""),
    ];

    // At first the reports lack the newest openings. Then they have all, and finally they are of another version.
    for (step, (table, hand, expected)) in cases.repeat(3).into_iter().enumerate() {
        if step == cases.len() {
            wait_for_reports(&mut server.client).await;
        } else if step == 2 * cases.len() {
            db.tamper("UPDATE report_cursor SET version = 99; DELETE FROM report_openings").await;
        }

        for size in [1, 2, 3, 1000] {
            let pages = list_reasons_by_page(&mut server.client, table, hand, size).await;
            let page_count = expected.len().div_ceil(size.unsigned_abs() as usize).max(1);
            assert_eq!(pages.concat().concat(), expected, "{table} {hand} {size}");
            assert_eq!(pages.len(), page_count, "{table} {hand} {size}");
        }
    }
    server.stop().await;
}

async fn list_reads_no_other_record_that_the_reports_have_counted(db: &TestDb) {
    let dealer = TestDealer::with_table(db, settings(), 2).await;
    play_folded_hand(&dealer).await;
    open_deck(&dealer, TABLE, 1, "a").await;
    let mut server = start_server(&dealer).await;
    wait_for_reports(&mut server.client).await;

    // A list that read this record would name its table as damaged.
    db.tamper("UPDATE table_records SET bytes = hash WHERE seq = 1").await;
    for table_id in [String::new(), TABLE.to_string()] {
        let request = pb::ListDeckOpeningsRequest { table_id, ..Default::default() };
        let page = server.client.audits.list_deck_openings(request).await.expect("a page").into_inner();

        assert_eq!((page.openings.len(), page.damaged_table_ids), (1, vec![]));
    }
    server.stop().await;
}

/// Simulates a long log with a gap in the leaf indexes. Neither the gap nor a damaged record may hide earlier openings.
#[tokio::test(flavor = "multi_thread")]
async fn deck_opening_list_scans_a_bounded_range_per_page() {
    let db = TestDb::sqlite();
    let dealer = TestDealer::with_table(&db, settings(), 2).await;
    play_folded_hand(&dealer).await;
    for reason in ["old", "damaged", "new"] {
        open_deck(&dealer, TABLE, 1, reason).await;
    }
    dealer.close().await;

    let changes = "UPDATE table_records SET bytes = x'00' WHERE instr(bytes, CAST('damaged' AS BLOB)); \
                   UPDATE tlog_leaves SET n = n + 120000 WHERE n = (SELECT max(n) FROM tlog_leaves)";
    tamper(db.url().as_ref(), changes).await;
    let mut server = start_server(&TestDealer::open(&db, sealing_key(1)).await).await;

    // Without a filter, the second page scans only the gap and is empty.
    assert_eq!(list_reasons_by_page(&mut server.client, "", "", 0).await, [vec!["new"], vec![], vec!["old"]]);
    assert_eq!(list_reasons_by_page(&mut server.client, &TABLE.to_string(), "", 0).await, [["new", "old"]]);
    server.stop().await;
}

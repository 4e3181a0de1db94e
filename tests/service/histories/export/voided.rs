//! An export reports the voided hands that its format cannot represent.

use razz_dealer::internal::dealer::TableRequest;
use support::command::run;
use support::test_dealer::{TestDb, settings};

use super::dealer_with_key_file;

#[tokio::test(flavor = "multi_thread")]
async fn export_counts_the_voided_hands_that_it_leaves_out() {
    let db = TestDb::sqlite();
    let mut dealer = dealer_with_key_file(&db).await;
    dealer.set_up_table(settings(), 2).await;
    for reason in ["first misdeal", "second misdeal"] {
        let hand = dealer.deal().await.view.number;
        dealer.play(TableRequest::Void { hand, reason: reason.into() }).await.expect("voided");
    }
    dealer.play_hand().await;
    dealer.close().await;
    let serve = db.serve();

    for (option, source) in [("--database", db.url()), ("--connect", serve.addr().to_string())] {
        for (format, omits_voided) in [("phh", true), ("pokerstars", true), ("json", false), ("csv", false)] {
            let ended = run(&["export", option, &source, "--format", format, "--out", "-"]);

            assert_eq!(ended.code, Some(0), "{}", ended.err);
            assert_eq!(ended.err.contains("2 voided hands are left out"), omits_voided, "{option} {format}");
            assert!(!ended.out.contains("left out"), "{}", ended.out);
        }
    }
}

//! Tests `recover --void-dealt-before`, which keeps a restored hand from being played again (promise 3).

use std::time::{Duration, UNIX_EPOCH};

use razz_dealer::pb;
use support::command::run;
use support::forger;
use support::six_max::{hand_id, send_ok};
use support::test_dealer::{HOUR_MS, TestDb};

use super::table::{BotTable, positions};
use super::{assert_prints, run_recover};

support::on_both_stores!(recover_voids_only_unfinished_hands_dealt_before_the_time: slow);

async fn recover_voids_only_unfinished_hands_dealt_before_the_time(db: &TestDb) {
    let serve = db.serve();
    let mut client = serve.client().await;
    let mut tables = [1, 2, 3].map(|number| BotTable::new(number, HOUR_MS));
    for table in &mut tables {
        table.seat_players(&mut client).await;
    }

    let [unfinished, played_out, newer] = &mut tables;
    unfinished.last = Some(send_ok(&mut client, &unfinished.six_max.deal(1)).await);
    played_out.play_out(&mut client).await;
    newer.last = Some(send_ok(&mut client, &newer.six_max.deal(1)).await);
    // The time is that of the newest deal, so only the first table has an unfinished hand from before it.
    let dealt_at = hand_id(&newer.latest_hand().hand_id).began_at().0;
    let time = prost_types::Timestamp::from(UNIX_EPOCH + Duration::from_micros(dealt_at.cast_unsigned())).to_string();
    serve.kill();

    let folder = tempfile::tempdir().expect("a folder");
    let wrong_key = folder.path().join("wrong.key").display().to_string();
    assert_eq!(run(&["keys", "new", &wrong_key]).code, Some(0));
    let key = match db {
        TestDb::Sqlite(_) => format!("{}.key", db.url()),
        TestDb::Postgres(fleet) => fleet.key_file(),
    };
    let recover =
        |key: &str, more: &[&str]| run_recover(db, &[&["--key-file", key, "--void-dealt-before"], more].concat());
    let before = positions(db, &tables).await;

    // A wrong key, a dry run and an invalid time change nothing.
    let without_key = recover(&wrong_key, &[&time]);
    assert!(
        without_key.code == Some(1) && without_key.out.contains("1 cannot be voided without"),
        "{}",
        without_key.out
    );
    assert_prints(&recover(&key, &[&time, "--dry-run"]), &[": must be voided\n", "\n0 voided (dry run), 1 would be"]);
    assert!(recover(&key, &["soon"]).err.contains("expected a time such as"));
    assert_eq!(positions(db, &tables).await, before);

    // The older hand is voided once. A later time voids the newer hand too.
    assert_prints(&recover(&key, &[&time]), &["1 were dealt at or after", "\n1 voided\n0 settled\n"]);
    assert_prints(&recover(&key, &[&time]), &["\n0 voided\n"]);
    assert_prints(&recover(&key, &["now"]), &["\n1 voided\n"]);

    let serve = db.serve();
    let mut client = serve.client().await;
    for table in [&tables[0], &tables[2]] {
        assert_eq!(table.chips(&mut client).await, [20_000; 6], "all six players have their starting stacks");

        let id = table.latest_hand().hand_id.clone();
        let request = pb::GetHandHistoryRequest { hand_id: id.clone(), as_player: String::new() };
        let void = client.histories.get_hand_history(request).await.expect("a history").into_inner().events.pop();
        let actor = void.and_then(|void| void.actor).expect("an actor");
        assert_eq!((actor.r#type(), actor.name.as_str()), (pb::ActorType::Caller, "recover"));

        let request = pb::GetHandRecordsRequest { hand_id: id.clone(), ..Default::default() };
        let records = client.audits.get_hand_records(request).await.expect("records").into_inner().records;
        let records: Vec<_> = records.into_iter().map(|record| record.record).collect();
        let void =
            razz_dealer::internal::record::HandRecord::decode(records.last().expect("a record")).expect("a record");
        assert!(!void.proof.nodes.is_empty(), "the void proves the cards that were shown");

        let evidence =
            forger::signed_evidence(hand_id(&id), records).to_json(razz_dealer::internal::fairness::Root([0; 32]));
        assert_eq!(forger::verdict(evidence), "PROVED");
    }

    tables[1].settle(&mut client).await;
    assert_eq!(serve.terminate(), Some(0));
    db.reconcile().await;
}

//! Tests that open streams never block other calls, since a stream can stay open indefinitely.

use razz_dealer::pb;
use support::command::ServeProcess;
use support::errors::reason;
use support::six_max::{NO_DELAY, SixMaxTable};
use support::wait::WithTimeout;

/// Creates a table, and returns a request to watch it.
async fn create_table(client: &mut razz_dealer::internal::client::Client) -> pb::WatchTableRequest {
    let table_id = "0198c0de-0000-7000-8000-00000000000a".to_owned();
    let settings = Some(SixMaxTable::new(1, 1, NO_DELAY).settings());
    let create = pb::CreateTableRequest { table_id: table_id.clone(), settings, request_id: "create".to_owned() };
    client.tables.create_table(create).await.expect("a table");
    pb::WatchTableRequest { table_id, ..pb::WatchTableRequest::default() }
}

#[tokio::test(flavor = "multi_thread")]
async fn malformed_resume_token_is_rejected() {
    let folder = tempfile::tempdir().expect("a folder");
    let serve = ServeProcess::start(&folder.path().join("x.db"));
    let mut client = serve.client().await;
    let request = create_table(&mut client).await;

    for wrong in ["x", "AAAA", &"A".repeat(144)] {
        let wrong = pb::WatchTableRequest { resume_token: wrong.to_owned(), ..request.clone() };
        let refused = client.watch.watch_table(wrong).await.expect_err("no token of this table");
        assert_eq!(reason(&refused), "RESUME_TOKEN_INVALID", "{refused}");
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn client_with_hundreds_of_streams_can_still_make_calls() {
    /// Enough to fill two connections.
    const STREAMS: usize = 250;
    let folder = tempfile::tempdir().expect("a folder");
    let serve = ServeProcess::start(&folder.path().join("x.db"));
    let mut client = serve.client().await;
    let request = create_table(&mut client).await;

    // tonic notices that a connection is full only when it fails to send a call. Other gRPC clients retry that call.
    let mut streams = Vec::new();
    let mut unsent = 0;
    for _ in 0..STREAMS {
        match client.watch.watch_table(request.clone()).with_timeout("a stream").await {
            Ok(stream) => streams.push(stream),
            Err(status) if reason(&status).is_empty() => unsent += 1,
            Err(status) => panic!("{status:?}"),
        }
    }
    assert!(unsent <= 4, "{unsent} calls failed on two full connections");

    let get = pb::GetTableRequest { table_id: request.table_id, ..pb::GetTableRequest::default() };
    client.tables.get_table(get).with_timeout("an answer").await.expect("an answer");
}

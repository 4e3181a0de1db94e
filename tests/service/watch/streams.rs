//! Tests that open streams never block other calls, since a stream can stay open indefinitely.

use razz_dealer::client::reason;
use razz_dealer::pb;
use support::command::ServeProcess;
use support::six_max::{NO_DELAY, SixMaxTable};
use support::wait::{WithTimeout, eventually};

#[tokio::test(flavor = "multi_thread")]
async fn connection_at_stream_limit_still_serves_unary_calls() {
    let folder = tempfile::tempdir().expect("a folder");
    let serve = ServeProcess::start(&folder.path().join("x.db"));
    let mut client = serve.client().await;
    let table_id = "0198c0de-0000-7000-8000-00000000000a".to_owned();
    let settings = Some(SixMaxTable::new(1, 1, NO_DELAY).settings());
    let create = pb::CreateTableRequest { table_id: table_id.clone(), settings, request_id: "create".to_owned() };
    client.tables.create_table(create).await.expect("a table");
    let request = pb::WatchTableRequest { table_id: table_id.clone(), ..pb::WatchTableRequest::default() };
    for wrong in ["x", "AAAA", &"A".repeat(144)] {
        let wrong = pb::WatchTableRequest { resume_token: wrong.to_owned(), ..request.clone() };
        let refused = client.watch.watch_table(wrong).await.expect_err("no token of this table");
        assert_eq!(reason(&refused), "RESUME_TOKEN_INVALID", "{refused}");
    }
    let mut streams = Vec::new();
    let refused = loop {
        match client.watch.watch_table(request.clone()).with_timeout("a stream or a refusal").await {
            Ok(stream) => streams.push(stream),
            Err(status) => break status,
        }
    };
    assert_eq!((streams.len(), reason(&refused).as_str()), (100, "OVERLOADED"), "{refused}");
    let get = pb::GetTableRequest { table_id, ..pb::GetTableRequest::default() };
    client.tables.get_table(get).await.expect("an answer");
    // The server notices a closed stream only after a moment, so retry until a new stream is accepted.
    streams.pop();
    eventually("room for a stream", async || client.watch.watch_table(request.clone()).await.is_ok()).await;
}

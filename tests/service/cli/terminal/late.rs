//! Tests of `bots` and `watch` at a table with a spectator delay.

use std::process::Stdio;

use razz_dealer::pb;
use support::command::{Running, command, lines_in_time};
use support::sixes::{AT_ONCE, Sixes};
use support::wait::PATIENCE;

use super::{played, seconds, serve};

/// The spectator delay (promise 3) must not stop the bots from playing. Also checks that `watch` exits when its output
/// pipe is closed.
#[tokio::test]
async fn bots_play_at_a_table_that_others_see_late() {
    let folder = tempfile::tempdir().expect("a folder");
    let service = serve("127.0.0.1:0", &folder.path().join("late.db"));
    let (mut client, address) = (service.client().await, service.addr().to_string());
    let table_id = Sixes::new(1, 1, AT_ONCE).id;
    let settings = pb::TableSettings { spectator_delay: Some(seconds(60)), ..Sixes::new(1, 1, AT_ONCE).settings() };
    let create = pb::CreateTableRequest {
        table_id: table_id.clone(),
        settings: Some(settings),
        request_id: "create".to_owned(),
    };
    client.tables.create_table(create).await.expect("a table");
    let bots = Running::start(&["bots", &table_id, "--connect", &address, "--players", "3", "--pace", "0"]);
    played(&mut client, 3).await;

    let mut watch = command(&["watch", &table_id, "--as-player", "bot-ada", "--connect", &address]);
    let mut watch = watch.stdout(Stdio::piped()).spawn().expect("it starts");
    let output = watch.stdout.take().expect("a pipe");
    let watch = Running::from(watch);
    let first = lines_in_time(output).next().expect("a line");
    assert!(first.starts_with("Seats: "), "{first}");
    assert_eq!(watch.ended(PATIENCE).code, Some(0));
    bots.signal("INT");
    assert_eq!(bots.ended(PATIENCE).code, Some(0));
}

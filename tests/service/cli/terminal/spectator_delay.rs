//! Tests of `bots` and `watch` at a table with a spectator delay.

use std::process::Stdio;

use razz_dealer::pb;
use support::command::{Process, command, lines_with_timeout};
use support::six_max::{NO_DELAY, SixMaxTable};
use support::wait::TIMEOUT;

use super::{seconds, serve, wait_for_hand};

/// The spectator delay (promise 3) must not stop the bots from playing. Also checks that `watch` exits when its output
/// pipe is closed.
#[tokio::test]
async fn bots_play_at_table_with_spectator_delay() {
    let folder = tempfile::tempdir().expect("a folder");
    let service = serve("127.0.0.1:0", &folder.path().join("late.db"));
    let mut client = service.client().await;
    let address = service.addr().to_string();
    let table_id = SixMaxTable::new(1, 1, NO_DELAY).id;
    let settings =
        pb::TableSettings { spectator_delay: Some(seconds(60)), ..SixMaxTable::new(1, 1, NO_DELAY).settings() };
    let create = pb::CreateTableRequest {
        table_id: table_id.clone(),
        settings: Some(settings),
        request_id: "create".to_owned(),
    };
    client.tables.create_table(create).await.expect("a table");

    let bots = Process::start(&["bots", &table_id, "--connect", &address, "--players", "3", "--pace", "0"]);
    wait_for_hand(&mut client, 3).await;

    let mut watch = command(&["watch", &table_id, "--as-player", "bot-ada", "--connect", &address]);
    let mut watch = watch.stdout(Stdio::piped()).spawn().expect("it starts");
    let output = watch.stdout.take().expect("a pipe");
    let watch = Process::from(watch);
    let first = lines_with_timeout(output).next().expect("a line");
    assert!(first.starts_with("Seats: "), "{first}");
    assert_eq!(watch.finish(TIMEOUT).code, Some(0));

    bots.signal("INT");
    assert_eq!(bots.finish(TIMEOUT).code, Some(0));
}

//! Tests the console during a rolling upgrade.

use std::net::SocketAddr;

use razz_dealer::identity::Role;
use support::database::run;
use support::fleet::Fleet;
use tokio::io::AsyncWriteExt;
use tokio::net::TcpStream;

use super::{Page, folder_with_keys, serve_with_console, token};

/// Submits the form that suspends a player, and returns the response's status line and headers.
async fn submit_suspension(address: SocketAddr, token: &str, request_id: &str) -> String {
    let form = format!("player_id=ann&reason=why&allow_no_wallet=on&stage=confirmed&request_id={request_id}");
    let request = format!(
        "POST /do/suspend HTTP/1.1\r\nHost: {address}\r\nOrigin: http://{address}\r\n\
         Cookie: razz_token_{}={token}\r\nContent-Type: application/x-www-form-urlencoded\r\n\
         Content-Length: {}\r\n\r\n{form}",
        address.port(),
        form.len()
    );
    let mut socket = TcpStream::connect(address).await.expect("the console listens");
    socket.write_all(request.as_bytes()).await.expect("sent");
    Page { socket, bytes: Vec::new() }.read_until("\r\n\r\n").await
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn console_uses_one_suspension_case_during_an_upgrade() {
    let fleet = Fleet::create().await;
    let folder = folder_with_keys();
    let owner = fleet.database.owner_url();
    let token = token(Role::Operator, "olga");
    run(&owner, "CREATE OR REPLACE FUNCTION razz_oldest_dealer() RETURNS bigint LANGUAGE sql RETURN 19").await;
    std::fs::copy(fleet.key_file(), folder.path().join("key")).expect("copied");
    let options = format!("--token-keys keys.json --key-file key --database {}", fleet.database.dealer_url());
    let (_dealer, address) = serve_with_console(&folder, &options);
    let expect = async |request_id: &str, notice: &str| {
        let head = submit_suspension(address, &token, request_id).await;
        assert!(head.contains(&format!("done={notice}\r\n")), "{head}");
    };

    expect("before", "suspend-shared").await;

    assert_eq!(support::command::run(&["migrate", "--finish", "--database", &owner]).code, Some(0));
    // A retry from before the upgrade keeps the shared case. A new request opens a second case, but only once.
    for (request_id, notice) in [("before", "suspend-shared"), ("after", "suspend"), ("after", "suspend")] {
        expect(request_id, notice).await;
    }

    let page = Page::get(address, "/player?id=ann", &token).await.read_until("</html>").await;
    assert_eq!(page.matches("End this case").count(), 2, "{page}");
}

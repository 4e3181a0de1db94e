//! Creates tables in states that the API rejects, but that a database of an earlier release can contain.

use std::sync::Arc;

use razz_dealer::internal::dealer::{Dealer, RequestContext};
use razz_dealer::internal::engine::{Stops, TableCommand, TableSettings, Viewer};
use razz_dealer::internal::ledger::TableId;
use razz_dealer::pb;

use crate::requests::{TABLE, fresh_id};
use crate::test_dealer::context_with_id;
use crate::test_server::TestServer;

fn parse_table_id(id: &str) -> TableId {
    TableId(uuid::Uuid::parse_str(id).expect("an id").into_bytes())
}

/// Returns the context that the API gives to a request of a caller without a token.
fn api_context(request_id: &str) -> RequestContext {
    RequestContext { actor: "platform".to_owned(), ..context_with_id(request_id) }
}

/// Creates the table with the settings that the API makes of `valid`, as changed by `edit`.
pub async fn create_unchecked(
    server: &TestServer,
    request_id: &str,
    valid: pb::TableSettings,
    edit: impl FnOnce(&mut TableSettings),
) {
    let id = parse_table_id(TABLE);
    let mut parser = TestServer::start().await;
    parser.create_table(valid).await;
    let mut settings = parser.dealer.table(id, &Viewer::Public).await.expect("a table").state.settings.clone();
    parser.stop().await;

    edit(&mut settings);
    server.dealer.create_table(id, settings, &api_context(request_id)).await.expect("a table");
}

pub fn turn_off_stops_in_outage(settings: &mut TableSettings) {
    let schedule = settings.tournament.as_deref().expect("a tournament").clone();
    settings.tournament = Some(Arc::new(schedule.with_clock(false, Stops::default())));
}

/// Closes a table and leaves its players seated. Returns the `CloseTable` request with which release 0.8.0 did that.
pub async fn close_with_players(dealer: &Dealer, table_id: &str) -> pb::CloseTableRequest {
    let request_id = fresh_id();
    let context = api_context(&request_id);
    dealer.change_table(parse_table_id(table_id), TableCommand::Close, &context).await.expect("closed");
    pb::CloseTableRequest { table_id: table_id.to_owned(), request_id, after_hand: false }
}

//! Tests of player suspensions, token revocations, stops of play and their staff records.

mod audit;
mod cases;
mod races;
mod records;
mod revocations;
pub mod seizures;
mod stops;
mod suspensions;
mod unnamed_cases;

use razz_dealer::internal::client::Client;
use razz_dealer::pb;
use support::errors::reason;
use support::requests::{fresh_id, player};
use tonic::Status;

pub fn suspend(number: i32) -> pb::SuspendPlayerRequest {
    let reason = "case 17".to_owned();
    pb::SuspendPlayerRequest { player_id: player(number), reason, request_id: fresh_id(), ..Default::default() }
}

pub fn reinstate(number: i32) -> pb::ReinstatePlayerRequest {
    pb::ReinstatePlayerRequest { player_id: player(number), request_id: fresh_id(), ..Default::default() }
}

pub fn revoke(name: &str) -> pb::RevokeTokensRequest {
    pb::RevokeTokensRequest { name: name.to_owned(), reason: "a lost phone".to_owned(), request_id: fresh_id() }
}

pub fn restore(name: &str) -> pb::RestoreTokensRequest {
    pb::RestoreTokensRequest { name: name.to_owned(), reason: String::new(), request_id: fresh_id() }
}

/// Returns the error reason of a failed call, or an empty string if the call succeeded.
pub fn error_reason<T>(result: Result<T, Status>) -> String {
    result.err().map_or_default(|status| reason(&status))
}

/// Returns all staff records about `subject`, reading two per page.
async fn records(client: &mut Client, subject: &str) -> Vec<pb::StaffRecord> {
    let mut all = Vec::new();
    let mut page_token = String::new();
    loop {
        let request = pb::ListStaffRecordsRequest { subject: subject.to_owned(), page_size: 2, page_token };
        let page = client.staff.list_staff_records(request).await.expect("a page").into_inner();
        all.extend(page.records);
        page_token = page.next_page_token;
        if page_token.is_empty() {
            return all;
        }
    }
}

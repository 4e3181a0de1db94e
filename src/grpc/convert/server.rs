//! Builds the responses of `ServerService`.

use super::fields::BadRequest;
use super::pages::{decode_token, encode_token, parse_optional};
use crate::dealer::{Dealer, DeckKey};
use crate::evidence::TreeHash;
use crate::identity::{Caller, Role};
use crate::pb;
use crate::pb::timestamp;

pub fn server_info(caller: &Caller, dealer: &Dealer, room_id: Option<TreeHash>) -> pb::GetServerInfoResponse {
    let (lease, lapse) = dealer.lease();
    let lease_status = match lease.renewed_at {
        None => pb::LeaseStatus::None,
        Some(_) if lapse.is_stopped() => pb::LeaseStatus::Lapsed,
        Some(_) => pb::LeaseStatus::Held,
    };
    let has_link = dealer.store().parts().link().is_some();
    let database_type = if has_link { pb::DatabaseType::Postgres } else { pb::DatabaseType::Sqlite };

    pb::GetServerInfoResponse {
        version: env!("CARGO_PKG_VERSION").to_owned(),
        caller_name: caller.name.clone(),
        caller_roles: caller.roles.iter().map(|role| caller_role(*role).into()).collect(),
        player_id: caller.player.as_ref().map_or_default(ToString::to_string),
        expire_time: caller.expires.map(timestamp),
        play_stopped: dealer.interruptions().stop.is_stopped(),
        sandbox: dealer.is_sandbox(),
        lease_status: lease_status.into(),
        lease_renew_time: lease.renewed_at.filter(|at| at.is_in_range()).map(timestamp),
        room_id: room_id.map_or_default(|id| id.to_string()),
        database_type: database_type.into(),
    }
}

const fn caller_role(role: Role) -> pb::CallerRole {
    match role {
        Role::Platform => pb::CallerRole::Platform,
        Role::Player => pb::CallerRole::Player,
        Role::Auditor => pb::CallerRole::Auditor,
        Role::Operator => pb::CallerRole::Operator,
        Role::Cashier => pb::CallerRole::Cashier,
        Role::TableManager => pb::CallerRole::TableManager,
        Role::Reader => pb::CallerRole::Reader,
    }
}

/// Decodes a page token into the ID of the key after which the page starts.
pub fn decode_key_token(token: &str) -> Result<Option<[u8; 16]>, BadRequest> {
    parse_optional(token, |token| decode_token(token, 'k'))
}

/// Returns the page of at most `size` keys that follows the key with the ID `after`.
pub fn deck_keys_response(keys: &[DeckKey], after: Option<[u8; 16]>, size: u32) -> pb::ListDeckKeysResponse {
    let begin = after.and_then(|after| keys.iter().position(|key| key.id == after)).map_or(0, |last| last + 1);
    let rest = &keys[begin..];
    let page = &rest[..rest.len().min(size as usize)];
    let listed = page.iter().map(|key| pb::DeckKey {
        key_id: hex::encode(&key.id),
        loaded: key.is_loaded,
        retired: key.is_retired,
    });
    let next = if page.len() < rest.len() { page.last() } else { None };
    pb::ListDeckKeysResponse {
        keys: listed.collect(),
        next_page_token: next.map_or_default(|last| encode_token('k', &last.id)),
    }
}

//! Parses the page tokens of `ListTableChanges` and builds its responses.

use std::collections::BTreeSet;
use std::sync::LazyLock;

use prost::Message;
use prost_reflect::{DescriptorPool, DynamicMessage, MessageDescriptor, SerializeOptions};
use serde_json::Value;

use super::event::actor_to_proto;
use super::feed::table_change_to_proto;
use super::fields::BadRequest;
use super::pages::{decode_token, encode_token, parse_optional};
use crate::dealer::ChangePage;
use crate::engine::{TableEvent, TableSettings};
use crate::ledger::{Seq, TableId};
use crate::pb;

pub(super) static SETTINGS_DESCRIPTOR: LazyLock<Option<MessageDescriptor>> = LazyLock::new(|| {
    DescriptorPool::decode(pb::FILE_DESCRIPTOR_SET).ok()?.get_message_by_name("razz.dealer.v1.TableSettings")
});

/// Decodes a page token into the sequence number of the page's first record.
pub fn decode_change_token(token: &str) -> Result<Option<Seq>, BadRequest> {
    parse_optional(token, |token| decode_token(token, 'c').map(u64::from_be_bytes).map(Seq))
}

pub fn table_changes_response(table: TableId, page: &ChangePage, is_auditor: bool) -> pb::ListTableChangesResponse {
    let changes = page.changes.iter().filter_map(|listed| {
        let mut change =
            table_change_to_proto(table, listed.seq, &listed.record, Some(actor_to_proto(&listed.actor)), is_auditor)?;
        if let (TableEvent::SettingsChanged(new), Some(previous)) = (&listed.record.event, &listed.previous) {
            change.changed_settings = describe_differences(&previous.state.settings, new);
        }
        Some(change)
    });
    pb::ListTableChangesResponse {
        changes: changes.collect(),
        next_page_token: page.next.map_or_default(|seq| encode_token('c', &seq.0.to_be_bytes())),
        damaged_records: page.damaged.iter().map(|seq| format!("record {}", seq.0)).collect(),
    }
}

fn describe_differences(old: &TableSettings, new: &TableSettings) -> Vec<String> {
    let mut lines = Vec::new();
    collect_differences(
        "",
        &settings_to_json(old).unwrap_or_default(),
        &settings_to_json(new).unwrap_or_default(),
        &mut lines,
    );
    lines
}

fn settings_to_json(settings: &TableSettings) -> Option<Value> {
    let message =
        DynamicMessage::decode(SETTINGS_DESCRIPTOR.clone()?, &*pb::table_settings(settings).encode_to_vec()).ok()?;
    let options =
        SerializeOptions::new().use_proto_field_name(true).stringify_64_bit_integers(false).skip_default_fields(false);
    message.serialize_with_options(serde_json::value::Serializer, &options).ok()
}

/// Adds a line such as `rake.amount from 1 to 2` for each value that differs.
fn collect_differences(path: &str, old: &Value, new: &Value, lines: &mut Vec<String>) {
    if let (Value::Object(before), Value::Object(after)) = (old, new) {
        for key in before.keys().chain(after.keys()).collect::<BTreeSet<_>>() {
            collect_differences(format!("{path}.{key}").trim_start_matches('.'), &old[key], &new[key], lines);
        }
    } else if old != new {
        lines.push(format!("{path} from {old} to {new}"));
    }
}

//! Protobuf's JSON mapping, with strict validation of requests.
//!
//! `prost-reflect` does the mapping, but is too lenient. It accepts duplicate fields and keeps the last one. It rounds
//! a number before checking for a fraction. Its errors do not say which field is wrong. This module therefore validates
//! each field first.

use std::fmt;
use std::iter::once;
use std::sync::LazyLock;

use prost::Message;
use prost_reflect::{DescriptorPool, DynamicMessage, FieldDescriptor, Kind, MessageDescriptor, SerializeOptions};
use serde::Deserializer;
use serde::de::value::MapDeserializer;
use serde::de::{MapAccess, Visitor};
use serde_json::value::RawValue;
use tonic::codegen::Bytes;
use tonic::{Code, Status};

use crate::grpc::convert::BadRequest;
use crate::grpc::status;
use crate::pb;

/// The protobuf descriptors of all unary requests and responses, and of the error details.
pub(super) static DESCRIPTORS: LazyLock<DescriptorPool> = LazyLock::new(|| {
    let mut pool = DescriptorPool::global();
    for files in [
        pb::FILE_DESCRIPTOR_SET,
        pb::SANDBOX_DESCRIPTOR_SET,
        tonic_health::pb::FILE_DESCRIPTOR_SET,
        tonic_types::pb::FILE_DESCRIPTOR_SET,
    ] {
        if let Err(error) = pool.decode_file_descriptor_set(files) {
            tracing::error!(%error, "the protobuf descriptors that JSON calls need cannot be read");
        }
    }
    pool
});

/// Serialises default values too, so that a client without a schema can see a balance of 0.
pub(super) const WITH_ZERO_VALUES: SerializeOptions = SerializeOptions::new().skip_default_fields(false);

/// How many characters of an unknown field's name are quoted in an error message.
const MAX_NAME_CHARS: usize = 64;
/// The bound below which rounding in a floating-point parser cannot turn one integer into another.
const MAX_EXACT_FLOAT: f64 = 1e15;

pub(super) fn from_proto(descriptor: MessageDescriptor, message: Bytes) -> anyhow::Result<Bytes> {
    let mut text = Vec::with_capacity(4 * message.len());
    let message = DynamicMessage::decode(descriptor, message)?;
    message.serialize_with_options(&mut serde_json::Serializer::new(&mut text), &WITH_ZERO_VALUES)?;
    text.push(b'\n');
    Ok(text.into())
}

pub(super) fn to_proto(descriptor: &MessageDescriptor, text: &[u8]) -> Result<Vec<u8>, Status> {
    let unreadable = |why: &dyn fmt::Display| {
        status::unreadable_request(Code::InvalidArgument, format!("expected a JSON object in UTF-8: {why}"))
    };
    let text = text.strip_prefix("\u{feff}".as_bytes()).unwrap_or(text);
    if text.is_empty() {
        return Err(unreadable(&"the body is empty; for a request without fields, send {}"));
    }
    // Parsing to `RawValue` checks the syntax without recursion, so deep nesting cannot overflow the stack. Later steps
    // recurse only as deep as the message type is nested.
    let object: &RawValue = serde_json::from_slice(text).map_err(|error| unreadable(&error))?;
    let members =
        object.deserialize_map(MembersVisitor).map_err(|_| unreadable(&"the body is valid JSON, but not an object"))?;
    validate_json_members(descriptor, members, "")?;
    Ok(DynamicMessage::deserialize(descriptor.clone(), object).map_err(|error| unreadable(&error))?.encode_to_vec())
}

/// Reads the members of an object, including duplicates, and leaves their values as text.
struct MembersVisitor;

impl<'de> Visitor<'de> for MembersVisitor {
    type Value = Vec<(String, &'de RawValue)>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        std::iter::from_fn(|| map.next_entry().transpose()).collect()
    }
}

fn validate_json_members(
    message: &MessageDescriptor,
    members: Vec<(String, &RawValue)>,
    prefix: &str,
) -> Result<(), BadRequest> {
    let mut seen = Vec::new();
    for (name, value) in members {
        let Some(field) = message.get_field_by_json_name(&name).or_else(|| message.get_field_by_name(&name)) else {
            let name: String = name.escape_debug().take(MAX_NAME_CHARS).collect();
            let known: Vec<String> = message.fields().map(|field| field.json_name().to_owned()).collect();
            let known = if known.is_empty() { "no fields".to_owned() } else { format!("one of {}", known.join(", ")) };
            return Err(invalid_field(&format!("{prefix}{name}"), &format!("{known}; this is an unknown field")));
        };
        let path = [prefix, field.name()].concat();
        if seen.contains(&field.number()) {
            return Err(invalid_field(&path, "only one value; this is a duplicate field"));
        }
        seen.push(field.number());
        // `null` is the same as a missing field.
        if value.get() != "null" {
            validate_json_field(&field, value, &path)?;
        }
    }
    Ok(())
}

fn validate_json_field(field: &FieldDescriptor, value: &RawValue, path: &str) -> Result<(), BadRequest> {
    let kind = field.kind();
    let wrong = || {
        let array = if field.is_list() { "an array in which each item is " } else { "" };
        invalid_field(path, &format!("{array}{}", describe_type(&kind)))
    };
    let items = if field.is_list() { serde_json::from_str(value.get()).map_err(|_| wrong())? } else { vec![value] };
    // Recurse into nested messages, except for the well-known types, which are strings in JSON.
    if let Some(message) = kind.as_message().filter(|message| message.package_name() != "google.protobuf") {
        return items.iter().enumerate().try_for_each(|(index, item)| {
            let prefix = if field.is_list() { format!("{path}[{index}].") } else { format!("{path}.") };
            validate_json_members(message, item.deserialize_map(MembersVisitor).map_err(|_| wrong())?, &prefix)
        });
    }
    let is_exact =
        matches!(kind, Kind::Double | Kind::Float) || !items.iter().any(|item| is_inexact_number(item.get()));
    let alone = MapDeserializer::<_, serde_json::Error>::new(once((field.json_name(), value)));
    let is_valid = is_exact && DynamicMessage::deserialize(field.parent_message().clone(), alone).is_ok();
    if is_valid { Ok(()) } else { Err(wrong()) }
}

/// Whether a JSON value is a number that either has a fraction, however small, or could be rounded by a parser.
fn is_inexact_number(value: &str) -> bool {
    let Some(number) = value.parse::<f64>().ok().filter(|_| value.parse::<i64>().is_err()) else { return false };
    let unsigned = value.trim_start_matches('-');
    let (mantissa, exponent) = unsigned.split_once(['e', 'E']).unwrap_or((unsigned, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let Ok(exponent) = exponent.parse() else { return true };
    let mut after_point = whole.bytes().chain(fraction.bytes()).skip(whole.len().saturating_add_signed(exponent));
    number.abs() >= MAX_EXACT_FLOAT || after_point.any(|digit| digit != b'0')
}

fn describe_type(kind: &Kind) -> String {
    match kind {
        Kind::Enum(options) => {
            let names: Vec<String> = options.values().map(|value| value.name().to_owned()).collect();
            return format!("one of {}", names.join(", "));
        }
        Kind::Message(message) => match message.full_name() {
            "google.protobuf.Duration" => "a string with seconds, such as \"30s\" or \"0.5s\"",
            "google.protobuf.Timestamp" => "a string in RFC 3339 format, such as \"2026-01-31T18:00:00Z\"",
            "google.protobuf.FieldMask" => "one string of camelCase paths, such as \"rake,rules.maxRaises\"",
            _ => "an object",
        },
        Kind::Bool => "true or false",
        Kind::String => "a string",
        Kind::Bytes => "a string in base64",
        Kind::Double | Kind::Float => "a number",
        Kind::Int32 | Kind::Sint32 | Kind::Sfixed32 | Kind::Uint32 | Kind::Fixed32 => "a whole number (32-bit integer)",
        Kind::Int64 | Kind::Sint64 | Kind::Sfixed64 | Kind::Uint64 | Kind::Fixed64 => "a whole number (64-bit integer)",
    }
    .to_owned()
}

fn invalid_field(path: &str, expected: &str) -> BadRequest {
    BadRequest { fields: vec![(path.to_owned(), expected.to_owned())] }
}

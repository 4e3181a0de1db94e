//! Reads a JSON request, with strict validation.
//!
//! `prost-reflect` does the mapping, but is too lenient. It accepts duplicate fields and keeps the last one. It rounds
//! a number before checking for a fraction. Its errors do not say which field is wrong. This module therefore walks
//! through the objects itself, and passes only single values to `prost-reflect`.

use std::iter::once;
use std::{fmt, slice};

use prost::Message;
use prost_reflect::{DynamicMessage, FieldDescriptor, Kind, MessageDescriptor, Value};
use serde::Deserializer;
use serde::de::value::MapDeserializer;
use serde::de::{MapAccess, Visitor};
use serde_json::value::RawValue;
use tonic::{Code, Status};

use crate::grpc::convert::{BadRequest, to_snake_case};
use crate::grpc::json::{DESCRIPTORS, RESUME_TOKEN};
use crate::grpc::status;

const EXAMPLE: &str = r#"{"playerId": "ann", "amount": 5}"#;
/// PHP encodes an empty associative array as `[]`.
const EMPTY_OBJECT: &str = "an empty object is {}, not [] (in PHP, write new stdClass)";
/// How many characters of an unknown field's name are quoted in an error message.
const MAX_NAME_CHARS: usize = 64;
/// The bound below which rounding in a floating-point parser cannot turn one integer into another.
const MAX_EXACT_FLOAT: f64 = 1e15;

/// The members of an object, including duplicates, with their values as text.
pub type Members<'a> = Vec<(String, &'a RawValue)>;

/// Parses a request, and returns it as protobuf. If `resume_token` is set, it replaces the request's token.
pub fn to_proto(descriptor: &MessageDescriptor, text: &[u8], resume_token: Option<String>) -> Result<Vec<u8>, Status> {
    let unreadable = |why: &dyn fmt::Display| {
        status::unreadable_request(Code::InvalidArgument, format!("expected a JSON object in UTF-8: {why}"))
    };

    let text = text.strip_prefix("\u{feff}".as_bytes()).unwrap_or(text);
    // Parsing to `RawValue` checks the syntax without recursion, so deep nesting cannot overflow the stack. Later steps
    // recurse only as deep as the message type is nested.
    let object: &RawValue = serde_json::from_slice(text).map_err(|error| unreadable(&explain_syntax(text, &error)))?;
    let members = object.deserialize_map(MembersVisitor).map_err(|_| match object.get().as_bytes() {
        b"[]" => unreadable(&EMPTY_OBJECT),
        [b'"', ..] => unreadable(&"the body is a JSON string, not an object; do not encode the request twice"),
        _ => unreadable(&"the body is valid JSON, but not an object"),
    })?;

    let mut message = read_object(descriptor, members, "")?;
    if let Some((field, token)) = descriptor.get_field_by_name(RESUME_TOKEN).zip(resume_token) {
        message.set_field(&field, Value::String(token));
    }
    Ok(message.encode_to_vec())
}

/// Returns the members of a value, or `None` if it is not an object.
pub fn read_members(value: &RawValue) -> Option<Members<'_>> {
    value.deserialize_map(MembersVisitor).ok()
}

/// Reads `members` as the API's message `name`, which `T` must represent.
pub fn to_message<T: Message + Default>(name: &str, members: Members<'_>) -> Result<T, BadRequest> {
    let unknown = || invalid_field(name, "a message of this API");
    let descriptor = DESCRIPTORS.get_message_by_name(&format!("razz.dealer.v1.{name}")).ok_or_else(unknown)?;
    read_object(&descriptor, members, "")?.transcode_to().map_err(|_| unknown())
}

fn explain_syntax(text: &[u8], error: &serde_json::Error) -> String {
    match text.trim_ascii() {
        [] => "the body is empty; for a request without fields, send {}".to_owned(),
        [0x1f, 0x8b, ..] => "the body is compressed; add the header Content-Encoding: gzip".to_owned(),
        [0xff, 0xfe, ..] | [0xfe, 0xff, ..] | [b'{', 0, ..] => "the body is in UTF-16".to_owned(),
        _ if str::from_utf8(text).is_err() => "the body is in another encoding".to_owned(),
        _ => format!("{error}. JSON needs double quotes, and allows no trailing commas or comments: {EXAMPLE}"),
    }
}

struct MembersVisitor;

impl<'de> Visitor<'de> for MembersVisitor {
    type Value = Members<'de>;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("an object")
    }

    fn visit_map<A: MapAccess<'de>>(self, mut map: A) -> Result<Self::Value, A::Error> {
        std::iter::from_fn(|| map.next_entry().transpose()).collect()
    }
}

fn read_object(
    descriptor: &MessageDescriptor,
    members: Members<'_>,
    prefix: &str,
) -> Result<DynamicMessage, BadRequest> {
    let mut message = DynamicMessage::new(descriptor.clone());
    let mut seen = Vec::new();
    for (name, value) in members {
        let Some(field) = descriptor.get_field_by_json_name(&name).or_else(|| descriptor.get_field_by_name(&name))
        else {
            let name: String = name.escape_debug().take(MAX_NAME_CHARS).collect();
            let known = list_fields(descriptor);
            let expected = format!("a known field, but this is an unknown field. The fields here are: {known}");
            return Err(invalid_field(&format!("{prefix}{name}"), &expected));
        };

        let path = [prefix, field.name()].concat();
        if seen.contains(&field.number()) {
            return Err(invalid_field(&path, "only one value; this is a duplicate field"));
        }
        seen.push(field.number());

        // `null` is the same as a missing field.
        if value.get() != "null" {
            message.set_field(&field, read_field(&field, value, &path)?);
        }
    }
    Ok(message)
}

fn read_field(field: &FieldDescriptor, value: &RawValue, path: &str) -> Result<Value, BadRequest> {
    let kind = field.kind();
    let type_error = || {
        let array = if field.is_list() { "an array in which each item is " } else { "" };
        invalid_field(path, &format!("{array}{}", describe_type(&kind)))
    };
    let list_items: Option<Vec<&RawValue>> =
        if field.is_list() { Some(serde_json::from_str(value.get()).map_err(|_| type_error())?) } else { None };

    match kind.as_message() {
        Some(mask) if mask.full_name() == "google.protobuf.FieldMask" => read_mask(mask, value).ok_or_else(type_error),
        Some(nested) if nested.package_name() != "google.protobuf" => match list_items {
            Some(items) => read_message_list(nested, &items, path, &type_error),
            None => read_message(nested, value, &format!("{path}."), &type_error),
        },
        // The other well-known types are strings in JSON, so they count as scalars.
        _ => read_scalar_field(field, &kind, value, list_items.as_deref(), path, &type_error),
    }
}

/// Reads a scalar, or a list of scalars. For a list, `list_items` holds the items of `value`.
fn read_scalar_field(
    field: &FieldDescriptor,
    kind: &Kind,
    value: &RawValue,
    list_items: Option<&[&RawValue]>,
    path: &str,
    type_error: &impl Fn() -> BadRequest,
) -> Result<Value, BadRequest> {
    // These digits would also be valid base64, but no request takes the 48 bytes that they would then give.
    if *kind == Kind::Bytes && is_hex_of_32_bytes(value.get().trim_matches('"')) {
        return Err(invalid_field(path, "a string in base64, not in hex"));
    }

    let scalars = list_items.unwrap_or(slice::from_ref(&value));
    // Only a floating-point field may take a number that has a fraction or could be rounded.
    if !matches!(kind, Kind::Double | Kind::Float) && scalars.iter().any(|scalar| is_inexact_number(scalar.get())) {
        return Err(type_error());
    }

    // Leave the rest to `prost_reflect`. It parses whole messages, so give it one with only this field.
    let object_with_field = MapDeserializer::<_, serde_json::Error>::new(once((field.json_name(), value)));
    let parent =
        DynamicMessage::deserialize(field.parent_message().clone(), object_with_field).map_err(|_| type_error())?;
    Ok(parent.get_field(field).into_owned())
}

fn read_message_list(
    descriptor: &MessageDescriptor,
    items: &[&RawValue],
    path: &str,
    type_error: &impl Fn() -> BadRequest,
) -> Result<Value, BadRequest> {
    let mut messages = Vec::new();
    for (index, item) in items.iter().enumerate() {
        messages.push(read_message(descriptor, item, &format!("{path}[{index}]."), type_error)?);
    }
    Ok(Value::List(messages))
}

/// Reads a nested message. `prefix` is its path, followed by a dot.
fn read_message(
    descriptor: &MessageDescriptor,
    value: &RawValue,
    prefix: &str,
    type_error: &impl Fn() -> BadRequest,
) -> Result<Value, BadRequest> {
    let members = value.deserialize_map(MembersVisitor).map_err(|_| match value.get() {
        "[]" => invalid_field(prefix.trim_end_matches('.'), &format!("an object; {EMPTY_OBJECT}")),
        _ => type_error(),
    })?;
    read_object(descriptor, members, prefix).map(Value::Message)
}

/// Reads a field mask. Protobuf's mapping allows only camel case. Snake case is accepted too, as it is for field
/// names, so that the paths which an error suggests work in every protocol.
fn read_mask(descriptor: &MessageDescriptor, value: &RawValue) -> Option<Value> {
    let text: String = serde_json::from_str(value.get()).ok()?;
    let paths = text.split(',').map(str::trim).filter(|path| !path.is_empty());
    let mut mask = DynamicMessage::new(descriptor.clone());
    let paths = paths.map(|path| Value::String(to_snake_case(path)));
    mask.try_set_field_by_name("paths", Value::List(paths.collect())).ok()?;
    Some(Value::Message(mask))
}

fn is_hex_of_32_bytes(text: &str) -> bool {
    text.len() == 64 && text.bytes().all(|digit| digit.is_ascii_hexdigit())
}

fn list_fields(message: &MessageDescriptor) -> String {
    let names: Vec<String> = message.fields().map(|field| field.json_name().to_owned()).collect();
    if names.is_empty() { "none".to_owned() } else { names.join(", ") }
}

/// Whether a JSON value is a number that either has a fraction, however small, or could be rounded by a parser.
fn is_inexact_number(value: &str) -> bool {
    let Ok(number) = value.parse::<f64>() else { return false };
    if value.parse::<i64>().is_ok() {
        return false;
    }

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
            // The zero value means that the field is unset.
            let names = options.values().filter(|value| value.number() != 0).map(|value| value.name().to_owned());
            return format!("one of {}", names.collect::<Vec<_>>().join(", "));
        }
        Kind::Message(message) => match message.full_name() {
            "google.protobuf.Duration" => "a string with seconds, such as \"30s\" or \"0.5s\"",
            "google.protobuf.Timestamp" => "a string in RFC 3339 format, such as \"2026-01-31T18:00:00Z\"",
            "google.protobuf.FieldMask" => "one string with commas between the paths, such as \"rake,rules.maxRaises\"",
            _ => return format!("an object. Its fields are: {}", list_fields(message)),
        },
        Kind::Bool => "true or false, without quotes",
        Kind::String => "a string",
        Kind::Bytes => "a string in base64",
        Kind::Double | Kind::Float => "a number",
        Kind::Int32 | Kind::Sint32 | Kind::Sfixed32 | Kind::Uint32 | Kind::Fixed32 => "a whole number below 2^31",
        Kind::Int64 | Kind::Sint64 | Kind::Sfixed64 | Kind::Uint64 | Kind::Fixed64 => {
            "a whole number below 2^63, without separators"
        }
    }
    .to_owned()
}

fn invalid_field(path: &str, expected: &str) -> BadRequest {
    BadRequest::one(path, expected)
}

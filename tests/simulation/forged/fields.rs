//! Checks that no signed field is left unchecked by accident. The test changes every field in the descriptors, in each
//! kind of record that has it. The manual must list each change that goes undetected, with the reason.
//!
//! With `RAZZ_FORGE_ALL`, the test makes each change in every record of the history, and also fails if the manual lists
//! a field whose changes are all detected.

use std::collections::BTreeSet;

use prost::Message;
use prost_reflect::{DescriptorPool, DynamicMessage, FieldDescriptor, Kind, ReflectMessage, Value};
use razz_dealer::internal::record::{FORMAT, HandRecord, Stream, TableRecord, WalletRecord};

use super::{Forgery, Original};

const DESCRIPTORS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/record_descriptor.bin"));
const PACKAGE: &str = "razz.record.v1";
const MANUAL: &str = "docs/audit/evidence-format.md";

/// A message with one changed field.
struct FieldChange {
    /// The qualified name of the changed field, such as `Wager.to`.
    field: String,
    /// The path to the field, with a suffix that identifies this change among the field's changes.
    path: String,
    message: DynamicMessage,
}

fn qualified_name(field: &FieldDescriptor) -> String {
    format!("{}.{}", field.parent_message().name(), field.name())
}

/// Returns values that differ minimally from `value`.
fn nearby_values(value: &Value) -> Vec<Value> {
    match value {
        Value::Bool(inner) => vec![Value::Bool(!inner)],
        Value::I32(inner) => [inner + 1, inner - 1].map(Value::I32).into(),
        Value::I64(inner) => [inner + 1, inner - 1].map(Value::I64).into(),
        Value::U32(inner) => [inner + 1, inner.wrapping_sub(1)].map(Value::U32).into(),
        Value::U64(inner) => [inner + 1, inner.wrapping_sub(1)].map(Value::U64).into(),
        Value::EnumNumber(inner) => [inner + 1, inner - 1].map(Value::EnumNumber).into(),
        Value::String(inner) => vec![Value::String(format!("{inner}x"))],
        Value::Bytes(inner) if inner.is_empty() => vec![Value::Bytes(vec![1; 32].into())],
        Value::Bytes(inner) => vec![Value::Bytes([&[inner[0] ^ 1], &inner[1..]].concat().into())],
        Value::List(inner) => vec![Value::List(inner[1..].to_vec()), Value::List([&inner[..1], inner].concat())],
        Value::Message(_) => Vec::new(),
        other => panic!("add changes for {other:?}"),
    }
}

/// Returns all single-field changes of a message, including those in nested messages.
fn single_field_changes(message: &DynamicMessage) -> Vec<FieldChange> {
    let mut all = Vec::new();
    for field in message.descriptor().fields() {
        let value = message.get_field(&field);
        let is_set = message.has_field(&field);
        if !is_set && matches!(field.kind(), Kind::Message(_)) {
            continue;
        }

        let mut add = |changed: String, path: String, value: Option<Value>| {
            let mut message = message.clone();
            match value {
                Some(value) => message.set_field(&field, value),
                None => message.clear_field(&field),
            }
            all.push(FieldChange { field: changed, path: format!("{}.{path}", field.name()), message });
        };

        for (index, value) in nearby_values(&value).into_iter().map(Some).chain(is_set.then_some(None)).enumerate() {
            add(qualified_name(&field), format!("{is_set}{index}"), value);
        }
        for inner in value.as_message().into_iter().flat_map(single_field_changes) {
            add(inner.field, inner.path, Some(Value::Message(inner.message)));
        }

        let items = value.as_list().unwrap_or_default();
        for (index, item) in items.iter().enumerate() {
            let with = |item| Some(Value::List([&items[..index], &[item], &items[index + 1..]].concat()));
            for (number, other) in nearby_values(item).into_iter().enumerate() {
                add(qualified_name(&field), format!("item{number}"), with(other));
            }
            for inner in item.as_message().into_iter().flat_map(single_field_changes) {
                add(inner.field, inner.path, with(Value::Message(inner.message)));
            }
        }
    }
    all
}

/// Returns a record's message name and its kind of event or transfer, or `None` if the record cannot be decoded.
fn record_kind(stream: &Stream, bytes: &[u8]) -> Option<(&'static str, String)> {
    Some(match stream {
        Stream::Hand(_) => ("HandRecord", HandRecord::decode(bytes).ok()?.events.first()?.name().to_owned()),
        Stream::Table(_) => ("TableRecord", TableRecord::decode(bytes).ok()?.event.name().to_owned()),
        Stream::Wallet(_) => {
            ("WalletRecord", format!("{:?}", std::mem::discriminant(&WalletRecord::decode(bytes).ok()?.transfer.kind)))
        }
    })
}

/// Encodes a changed message with the first record format in which it can be decoded, as a careful forger would.
fn encode_change(stream: &Stream, change: &FieldChange) -> Vec<u8> {
    let with_format = |format| {
        let mut message = change.message.clone();
        message.set_field_by_name("format", Value::U32(format));
        message.encode_to_vec()
    };
    let mut tries = (1..=FORMAT).filter(|_| !change.path.starts_with("format")).map(with_format);
    tries.find(|bytes| record_kind(stream, bytes).is_some()).unwrap_or_else(|| change.message.encode_to_vec())
}

/// Returns the fields in the first column of the manual's table under `heading`.
fn documented_fields(heading: &str) -> BTreeSet<String> {
    let manual = std::fs::read_to_string(support::root().join(MANUAL)).expect("the manual");
    let section = manual.split("\n## ").find(|section| section.starts_with(heading)).expect("the heading");
    let mut fields = BTreeSet::new();
    for cell in section.lines().filter_map(|row| row.split('|').nth(1)) {
        // An unqualified field name belongs to the same message as the previous name.
        let mut message = "";
        for name in cell.split('`').skip(1).step_by(2) {
            let field;
            (message, field) = name.split_once('.').unwrap_or((message, name));
            fields.insert(format!("{message}.{field}"));
        }
    }
    fields
}

#[tokio::test]
#[ignore = "needs an optimised build: tests/run"]
async fn forging_any_record_field_is_detected_unless_documented_as_undetectable() {
    let forgery = Forgery::new().await;
    let pool = DescriptorPool::decode(DESCRIPTORS).expect("descriptors");
    let messages = pool.all_messages();
    let mut untried: BTreeSet<String> =
        messages.flat_map(|message| message.fields().map(|field| qualified_name(&field)).collect::<Vec<_>>()).collect();

    let mut tried = BTreeSet::new();
    let mut missed_by_audit = BTreeSet::new();
    let mut missed_by_verifier = BTreeSet::new();
    let is_long = std::env::var_os("RAZZ_FORGE_ALL").is_some();

    for Original { stream, record } in &forgery.originals {
        let (message, kind) = record_kind(stream, &record.bytes).expect("a record");
        let message = pool.get_message_by_name(&format!("{PACKAGE}.{message}")).expect("a message");
        let message = DynamicMessage::decode(message, &record.bytes[..]).expect("a record");
        let mut changes = single_field_changes(&message);
        changes.retain(|change| tried.insert((kind.clone(), change.path.clone())) || is_long);
        if changes.is_empty() {
            continue;
        }

        // Check that re-encoding alone passes. Otherwise every change would be detected for the wrong reason.
        forgery.rewrite(|it| (it.record == *record).then(|| message.encode_to_vec()));
        let report = forgery.reconcile().await;
        assert_eq!((report.records.findings, report.warnings), (vec![], vec![]));
        let honest = forgery.verify(stream);
        assert!(honest.as_ref().is_none_or(|(verdict, _)| *verdict == "PROVED"), "{honest:?}");

        for change in changes {
            untried.remove(&change.field);
            forgery.rewrite(|it| (it.record == *record).then(|| encode_change(stream, &change)));
            let is_proved = honest.is_some() && forgery.verify(stream) == honest;
            if forgery.reconcile().await.records.findings.is_empty() {
                missed_by_audit.insert(change.field);
            } else if is_proved {
                missed_by_verifier.insert(change.field);
            }
        }
    }

    assert_eq!(untried, BTreeSet::new(), "history.rs must make a record with each of these fields");

    // Compare the missed fields with the manual's two lists, which are named by the start of their headings.
    let mut problems = Vec::new();
    for (heading, passed) in
        [("What nothing", missed_by_audit), ("What only", &missed_by_verifier - &documented_fields("What nothing"))]
    {
        let covers = |entry: &String, field: &String| {
            entry == field
                || heading == "What only" && entry.strip_suffix('*').is_some_and(|all| field.starts_with(all))
        };
        let listed = documented_fields(heading);
        let missing = passed.iter().filter(|field| !listed.iter().any(|entry| covers(entry, field)));
        problems.extend(missing.map(|field| format!("check {field}, or list it under \"{heading}\"")));
        let found = listed.iter().filter(|entry| is_long && !passed.iter().any(|field| covers(entry, field)));
        problems.extend(found.map(|entry| format!("every change of {entry} is found: remove it from \"{heading}\"")));
    }
    assert!(problems.is_empty(), "{MANUAL}:\n{}", problems.join("\n"));
}

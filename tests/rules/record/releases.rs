//! Checks `src/record/format.rs` against the frozen protos of the releases. A record that holds anything unknown to a
//! release must have a format that the release rejects. Otherwise it could be written before `migrate --finish`.

use std::collections::BTreeSet;

use prost_reflect::{DescriptorPool, DynamicMessage, Kind, Value};

use super::Record;
use super::formats::{additions, format_number};

const DESCRIPTORS: &[u8] = include_bytes!(concat!(env!("OUT_DIR"), "/record_descriptor.bin"));

/// The first release of each record schema, and the newest format that it reads.
const RELEASES: [(&str, u8); 4] = [("00c8bfa", 1), ("2f066a2", 4), ("5ce6283", 5), ("0059fe6", 6)];

/// Returns the full names of all fields and enum values that the protos define.
fn defined_names(pool: &DescriptorPool) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for message in pool.all_messages() {
        names.extend(message.fields().map(|field| field.full_name().to_owned()));
    }
    for enumeration in pool.all_enums() {
        names.extend(enumeration.values().map(|value| value.full_name().to_owned()));
    }
    names
}

/// Returns the full names of all fields and enum values that a message uses, at any depth.
fn used_names(message: &DynamicMessage) -> BTreeSet<String> {
    let mut names = BTreeSet::new();
    for (field, value) in message.fields() {
        names.insert(field.full_name().to_owned());
        for item in value.as_list().unwrap_or(std::slice::from_ref(value)) {
            match (item, field.kind()) {
                (Value::Message(inner), _) => names.extend(used_names(inner)),
                (Value::EnumNumber(number), Kind::Enum(enumeration)) => {
                    names.insert(enumeration.get_value(*number).expect("a defined value").full_name().to_owned());
                }
                _ => {}
            }
        }
    }
    names
}

fn to_message(pool: &DescriptorPool, record: &Record) -> DynamicMessage {
    let name = match record {
        Record::Hand(_) => "razz.record.v1.HandRecord",
        Record::Table(_) => "razz.record.v1.TableRecord",
        Record::Wallet(_) => "razz.record.v1.WalletRecord",
    };
    DynamicMessage::decode(pool.get_message_by_name(name).expect("a message"), &*record.encode()).expect("a record")
}

#[test]
fn everything_that_a_release_lacks_requires_a_format_that_it_rejects() {
    let current = DescriptorPool::decode(DESCRIPTORS).expect("the descriptors");

    for (release, newest_format) in RELEASES {
        let frozen = std::fs::read(support::root().join(format!("tests/compat/releases/{release}/contract.binpb")));
        let frozen = DescriptorPool::decode(&*frozen.expect("the frozen protos")).expect("the descriptors");
        let known = defined_names(&frozen);

        // No record holds the zero value of an enum.
        let mut untested = &defined_names(&current) - &known;
        untested.retain(|name| !name.ends_with("_UNSPECIFIED"));

        for (_, record) in additions() {
            let unknown = &used_names(&to_message(&current, &record)) - &known;
            assert!(
                unknown.is_empty() || format_number(&record.encode()) > newest_format,
                "{release} does not know {unknown:?}: require a newer format in src/record/format.rs"
            );
            untested = &untested - &unknown;
        }
        assert!(untested.is_empty(), "`additions` in formats.rs needs a record for each of {untested:?}");
    }
}

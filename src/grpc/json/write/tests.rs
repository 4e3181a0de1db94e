//! Compares the writer with `prost-reflect`, on random messages of every response type.

use chacha20::ChaCha8Rng;
use prost_reflect::{DynamicMessage, Value};
use rand::{RngExt, SeedableRng};

use super::*;
use crate::grpc::json::WITH_ZERO_VALUES;
use crate::text::escape_json;

fn pick<T: Clone>(rng: &mut ChaCha8Rng, options: &[T]) -> T {
    options[rng.random_range(0..options.len())].clone()
}

fn random_value(rng: &mut ChaCha8Rng, kind: &Kind) -> Value {
    // The last length needs several steps.
    let length = if rng.random_ratio(1, 100) { 2 * STEP_BYTES } else { rng.random_range(0..5) };
    match kind {
        Kind::Bool => Value::Bool(rng.random()),
        Kind::Int32 => Value::I32(pick(rng, &[0, 1, -1, 300, i32::MIN, i32::MAX])),
        Kind::Int64 => Value::I64(pick(rng, &[0, 1, -1, i64::MIN, i64::MAX])),
        Kind::Double => Value::F64(pick(rng, &[0.0, 0.1, -3.0, 1e300, f64::NAN, f64::INFINITY, f64::NEG_INFINITY])),
        Kind::String => {
            let characters = ['a', '"', '\\', '\n', '\r', '\0', '\u{7f}', '\u{85}', '\u{2028}', 'é', '雷', '🂡'];
            Value::String((0..length).map(|_| pick(rng, &characters)).collect())
        }
        Kind::Bytes => Value::Bytes((0..length).map(|_| rng.random::<u8>()).collect()),
        Kind::Enum(options) => {
            Value::EnumNumber(rng.random_range(-1..=options.values().count().try_into().expect("few")))
        }
        Kind::Message(time) if ["Timestamp", "Duration"].contains(&time.name()) => {
            let mut message = DynamicMessage::new(time.clone());
            message.set_field_by_name("seconds", Value::I64(pick(rng, &[0, 59, 1_800_000_000])));
            message.set_field_by_name("nanos", Value::I32(pick(rng, &[0, 500_000_000, 1_000, 999_999_999])));
            Value::Message(message)
        }
        Kind::Message(message) => Value::Message(random_message(rng, message)),
        other => panic!("the writer does not support {other:?}"),
    }
}

fn random_message(rng: &mut ChaCha8Rng, descriptor: &MessageDescriptor) -> DynamicMessage {
    let mut message = DynamicMessage::new(descriptor.clone());
    for field in descriptor.fields() {
        assert!(!field.is_map(), "the writer does not support the map {}", field.full_name());
        let count = rng.random_range(0..3);
        if field.is_list() {
            message.set_field(&field, Value::List((0..count).map(|_| random_value(rng, &field.kind())).collect()));
        } else if count > 0 {
            message.set_field(&field, random_value(rng, &field.kind()));
        }
    }
    message
}

#[test]
fn every_response_type_is_written_as_prost_reflect_writes_it() {
    let mut rng = ChaCha8Rng::seed_from_u64(1);
    let outputs: Vec<_> =
        DESCRIPTORS.services().flat_map(|it| it.methods().map(|it| it.output()).collect::<Vec<_>>()).collect();
    assert!(outputs.len() > 50, "some services are missing");

    // Write 20 random messages of each type, in pieces of various sizes.
    for descriptor in outputs.iter().cycle().take(20 * outputs.len()) {
        let message = random_message(&mut rng, descriptor);
        let mut writer = JsonWriter::new(Layout::of(descriptor).expect("a layout"), message.encode_to_vec().into());
        let size = pick(&mut rng, &[1, 100, 10_000]);

        let mut text = String::new();
        while !writer.is_finished() {
            let mut piece = Vec::new();
            writer.write_piece(&mut piece, size).expect("JSON");
            // Memory stays bounded. A piece may overrun by one step, whose bytes grow up to sixfold when escaped.
            assert!(piece.len() < size + 7 * STEP_BYTES && writer.steps.len() < 200);
            text += str::from_utf8(&piece).expect("whole characters");
        }
        assert!(!text.contains(['\n', '\r', '\u{85}', '\u{2028}']));

        let mut expected = Vec::new();
        message
            .serialize_with_options(&mut serde_json::Serializer::new(&mut expected), &WITH_ZERO_VALUES)
            .expect("JSON");
        // The only difference is how line breaks are escaped.
        let text = text.replace("\\u0085", "\u{85}").replace("\\u2028", "\u{2028}");
        assert_eq!(text, String::from_utf8_lossy(&expected), "{}", descriptor.full_name());

        // An export's resume token counts bytes, so these must stay exactly those that `prost-reflect` gives.
        let short = JsonWriter::write_without_zero_values(descriptor.full_name(), message.encode_to_vec().into());
        let decoded = DynamicMessage::decode(descriptor.clone(), &message.encode_to_vec()[..]).expect("a message");
        let expected = serde_json::to_string(&decoded).expect("JSON");
        assert_eq!(escape_json(&short.expect("JSON")), escape_json(&expected), "{}", descriptor.full_name());
    }
}

#[test]
fn damaged_message_never_panics() {
    let mut rng = ChaCha8Rng::seed_from_u64(2);
    let descriptor = DESCRIPTORS.get_message_by_name("razz.dealer.v1.WatchTableResponse").expect("a message");

    let mut errors = 0;
    for _ in 0..300 {
        let mut bytes = random_message(&mut rng, &descriptor).encode_to_vec();
        bytes.insert(rng.random_range(0..=bytes.len()), rng.random());
        let mut writer = JsonWriter::new(Layout::of(&descriptor).expect("a layout"), bytes.into());
        errors += u32::from(writer.write_piece(&mut Vec::new(), usize::MAX).is_err());
    }

    assert!(errors > 100, "only {errors} of the 300 inserted bytes did any damage");
}

//! Writes an encoded protobuf message as JSON, one piece at a time.
//!
//! `prost-reflect` would first build a tree of the whole message, which takes a hundred times the message's size. This
//! writer reads the encoded bytes in place, and can pause after any value. A test checks that both give the same JSON.

use std::collections::HashMap;
use std::io::Write;
use std::ops::Range;
use std::sync::LazyLock;

use anyhow::{Context, bail, ensure};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use prost::Message;
use prost::encoding::{WireType, decode_key, decode_varint};
use prost_reflect::{FieldDescriptor, Kind, MessageDescriptor};
use prost_types::{Duration, Timestamp};
use tonic::codegen::Bytes;

use super::{DESCRIPTORS, RESUME_TOKEN};

/// How many bytes of a `string` or `bytes` field are written in one step. This is a multiple of 3, so that base64
/// padding appears only at the end.
const STEP_BYTES: usize = 1536;

/// The layout of every message, in the order of `DescriptorPool::all_messages`.
static LAYOUTS: LazyLock<Vec<Layout>> =
    LazyLock::new(|| DESCRIPTORS.all_messages().map(|it| Layout::new(&it)).collect());
static LAYOUT_INDEXES: LazyLock<HashMap<String, usize>> =
    LazyLock::new(|| DESCRIPTORS.all_messages().map(|message| message.full_name().to_owned()).zip(0..).collect());

/// What the writer needs to know about a message type, prepared once.
pub struct Layout {
    /// The fields, sorted by number.
    fields: Vec<Field>,
    /// For each field number, its index in `fields`.
    indexes: Vec<Option<usize>>,
    resume_token: Option<u32>,
}

struct Field {
    number: u32,
    /// The quoted name, followed by a colon.
    key: String,
    is_list: bool,
    /// Whether the field is omitted when it is unset. Other fields are written with their zero value.
    is_optional: bool,
    kind: FieldKind,
}

enum FieldKind {
    Bool,
    Int32,
    Int64,
    Double,
    String,
    Bytes,
    /// The number and the quoted name of each value.
    Enum(Vec<(i32, String)>),
    /// An index into `LAYOUTS`.
    Message(usize),
    Timestamp,
    Duration,
    /// A type that no response uses. The test fails if one does.
    Unsupported,
}

impl Layout {
    pub fn of(message: &MessageDescriptor) -> Option<&'static Layout> {
        LAYOUTS.get(*LAYOUT_INDEXES.get(message.full_name())?)
    }

    fn new(message: &MessageDescriptor) -> Layout {
        let mut fields: Vec<Field> = message.fields().map(|field| Field::new(&field)).collect();
        fields.sort_by_key(|field| field.number);
        let numbers = 0..=fields.last().map_or(0, |field| field.number);
        let indexes = numbers.map(|number| fields.iter().position(|field| field.number == number)).collect();
        Layout { fields, indexes, resume_token: message.get_field_by_name(RESUME_TOKEN).map(|field| field.number()) }
    }

    /// Returns the resume token in `message`, unless it is empty or this type has none.
    pub fn find_resume_token<'a>(&self, message: &'a [u8]) -> Option<&'a [u8]> {
        let wanted = self.resume_token?;
        let mut rest = 0..message.len();
        loop {
            let (number, value) = read_entry(message, &mut rest).ok()?;
            if number == wanted {
                return message.get(value.bytes).filter(|token| !token.is_empty());
            }
        }
    }
}

impl Field {
    fn new(field: &FieldDescriptor) -> Field {
        let kind = match field.kind() {
            Kind::Bool => FieldKind::Bool,
            Kind::Int32 => FieldKind::Int32,
            Kind::Int64 => FieldKind::Int64,
            Kind::Double => FieldKind::Double,
            Kind::String => FieldKind::String,
            Kind::Bytes => FieldKind::Bytes,
            Kind::Enum(options) => {
                FieldKind::Enum(options.values().map(|it| (it.number(), format!("\"{}\"", it.name()))).collect())
            }
            Kind::Message(message) if message.package_name() == "google.protobuf" => match message.name() {
                "Timestamp" => FieldKind::Timestamp,
                "Duration" => FieldKind::Duration,
                _ => FieldKind::Unsupported,
            },
            Kind::Message(message) if !message.is_map_entry() => {
                FieldKind::Message(LAYOUT_INDEXES[message.full_name()])
            }
            _ => FieldKind::Unsupported,
        };

        let key = format!("\"{}\":", field.json_name());
        Field { number: field.number(), key, is_list: field.is_list(), is_optional: field.supports_presence(), kind }
    }
}

/// An encoded value. Depending on its type, it is either a number or a range of the message. The default is the zero
/// value of every type.
#[derive(Default)]
struct Encoded {
    number: u64,
    bytes: Range<usize>,
    is_delimited: bool,
}

/// Reads a field number and its value from the start of `rest`, and advances `rest`.
#[inline]
fn read_entry(message: &[u8], rest: &mut Range<usize>) -> anyhow::Result<(u32, Encoded)> {
    let mut bytes = &message[rest.clone()];
    let (number, wire_type) = decode_key(&mut bytes)?;
    rest.start = rest.end - bytes.len();
    Ok((number, read_value(message, rest, wire_type)?))
}

#[inline]
fn read_value(message: &[u8], rest: &mut Range<usize>, wire_type: WireType) -> anyhow::Result<Encoded> {
    let mut bytes = &message[rest.clone()];
    let number = match wire_type {
        WireType::Varint | WireType::LengthDelimited => decode_varint(&mut bytes)?,
        WireType::SixtyFourBit => prost::bytes::Buf::try_get_u64_le(&mut bytes)?,
        _ => bail!("the wire type {wire_type:?} is not supported"),
    };
    let is_delimited = wire_type == WireType::LengthDelimited;
    let length = if is_delimited { usize::try_from(number)? } else { 0 };
    ensure!(length <= bytes.len(), "a value is truncated");
    let start = rest.end - bytes.len();
    rest.start = start + length;
    Ok(Encoded { number, bytes: start..rest.start, is_delimited })
}

/// A part of the JSON that has yet to be written. Each range refers to the encoded message.
#[derive(Clone)]
enum Step {
    Object(&'static Layout, Range<usize>),
    /// A member of an object. The range runs from the field's first entry to its last, and is empty if it is unset.
    Member(&'static Field, Range<usize>),
    /// The remaining entries of a repeated field, possibly mixed with entries of other fields.
    Items(&'static Field, Range<usize>),
    /// The remaining numbers of a packed repeated field.
    PackedItems(&'static Field, Range<usize>),
    Text(Range<usize>),
    Base64(Range<usize>),
    CloseObject,
    CloseArray,
}

/// The state of writing one message. The message must come from our own encoder, which never splits a nested message
/// across entries.
#[derive(Clone)]
pub struct JsonWriter {
    message: Bytes,
    /// A stack with the next step on top. Its height depends on the message's type, but not on its size.
    steps: Vec<Step>,
    needs_comma: bool,
    omits_zero_values: bool,
}

impl JsonWriter {
    pub fn new(layout: &'static Layout, message: Bytes) -> JsonWriter {
        let mut steps = Vec::with_capacity(64);
        steps.push(Step::Object(layout, 0..message.len()));
        JsonWriter { message, steps, needs_comma: false, omits_zero_values: false }
    }

    /// Returns the whole JSON of an encoded message, without the fields that have their zero value.
    pub fn write_without_zero_values(type_name: &str, message: Bytes) -> anyhow::Result<String> {
        let layout = &LAYOUTS[*LAYOUT_INDEXES.get(type_name).context("the message type is unknown")?];
        let mut json = Vec::with_capacity(8 * message.len());
        JsonWriter { omits_zero_values: true, ..JsonWriter::new(layout, message) }
            .write_piece(&mut json, usize::MAX)?;
        Ok(String::from_utf8(json)?)
    }

    pub const fn is_finished(&self) -> bool {
        self.steps.is_empty()
    }

    /// Appends JSON to `out` until it has at least `size` bytes, or the message is finished. The JSON has no line
    /// breaks.
    pub fn write_piece(&mut self, out: &mut Vec<u8>, size: usize) -> anyhow::Result<()> {
        while out.len() < size
            && let Some(step) = self.steps.pop()
        {
            match step {
                Step::Object(layout, entries) => self.open_object(layout, entries, out)?,
                Step::Member(field, entries) => self.write_member(field, entries, out)?,
                Step::Items(_, rest) | Step::PackedItems(_, rest) if rest.is_empty() => {}
                Step::Items(field, rest) => self.write_item(field, rest, out)?,
                Step::PackedItems(field, mut rest) => {
                    let is_double = matches!(field.kind, FieldKind::Double);
                    let wire_type = if is_double { WireType::SixtyFourBit } else { WireType::Varint };
                    let value = read_value(&self.message, &mut rest, wire_type)?;
                    self.steps.push(Step::PackedItems(field, rest));
                    self.write_comma(out);
                    self.write_value(field, value, out)?;
                }
                Step::Text(rest) => self.write_text(rest, out)?,
                Step::Base64(rest) => {
                    let end = rest.end.min(rest.start + STEP_BYTES);
                    out.extend_from_slice(STANDARD.encode(&self.message[rest.start..end]).as_bytes());
                    if end < rest.end { self.steps.push(Step::Base64(end..rest.end)) } else { out.push(b'"') }
                }
                Step::CloseObject | Step::CloseArray => {
                    out.push(if matches!(step, Step::CloseObject) { b'}' } else { b']' });
                    self.needs_comma = true;
                }
            }
        }
        Ok(())
    }

    fn write_comma(&mut self, out: &mut Vec<u8>) {
        if std::mem::replace(&mut self.needs_comma, true) {
            out.push(b',');
        }
    }

    /// Finds the entries of each field, and schedules one step for each field.
    fn open_object(
        &mut self,
        layout: &'static Layout,
        mut rest: Range<usize>,
        out: &mut Vec<u8>,
    ) -> anyhow::Result<()> {
        out.push(b'{');
        self.needs_comma = false;
        self.steps.push(Step::CloseObject);
        self.steps.extend(layout.fields.iter().rev().map(|field| Step::Member(field, 0..0)));
        let top = self.steps.len() - 1;

        while !rest.is_empty() {
            let start = rest.start;
            let (number, _) = read_entry(&self.message, &mut rest)?;
            let Some(&Some(index)) = layout.indexes.get(number as usize) else { continue };
            if let Step::Member(field, entries) = &mut self.steps[top - index] {
                let is_continued = field.is_list && entries.end > 0;
                *entries = if is_continued { entries.start } else { start }..rest.start;
            }
        }
        Ok(())
    }

    fn write_member(
        &mut self,
        field: &'static Field,
        mut entries: Range<usize>,
        out: &mut Vec<u8>,
    ) -> anyhow::Result<()> {
        if (field.is_optional || self.omits_zero_values) && entries.is_empty() {
            return Ok(());
        }

        self.write_comma(out);
        out.extend_from_slice(field.key.as_bytes());
        if field.is_list {
            out.push(b'[');
            self.needs_comma = false;
            self.steps.extend([Step::CloseArray, Step::Items(field, entries)]);
            return Ok(());
        }

        let value = if entries.is_empty() { Encoded::default() } else { read_entry(&self.message, &mut entries)?.1 };
        self.write_value(field, value, out)
    }

    fn write_item(&mut self, field: &'static Field, mut rest: Range<usize>, out: &mut Vec<u8>) -> anyhow::Result<()> {
        use FieldKind::{Bool, Double, Enum, Int32, Int64};
        let (number, value) = read_entry(&self.message, &mut rest)?;
        self.steps.push(Step::Items(field, rest));
        if number != field.number {
            return Ok(());
        }
        if value.is_delimited && matches!(field.kind, Bool | Int32 | Int64 | Double | Enum(_)) {
            self.steps.push(Step::PackedItems(field, value.bytes));
            return Ok(());
        }
        self.write_comma(out);
        self.write_value(field, value, out)
    }

    /// Writes a value of fixed size, or schedules the steps that write a longer one.
    fn write_value(&mut self, field: &'static Field, value: Encoded, out: &mut Vec<u8>) -> anyhow::Result<()> {
        let integer = value.number.cast_signed();
        match &field.kind {
            FieldKind::Bool => out.extend_from_slice(if integer == 0 { b"false" } else { b"true" }),
            FieldKind::Int32 => serde_json::to_writer(out, &integer)?,
            FieldKind::Int64 => {
                out.push(b'"');
                serde_json::to_writer(&mut *out, &integer)?;
                out.push(b'"');
            }
            FieldKind::Double => match f64::from_bits(value.number) {
                number if number.is_finite() => serde_json::to_writer(out, &number)?,
                number if number.is_nan() => out.extend_from_slice(b"\"NaN\""),
                number => out.extend_from_slice(if number > 0.0 { b"\"Infinity\"" } else { b"\"-Infinity\"" }),
            },
            FieldKind::String => {
                out.push(b'"');
                self.write_text(value.bytes, out)?;
            }
            FieldKind::Bytes => {
                out.push(b'"');
                self.steps.push(Step::Base64(value.bytes));
            }
            FieldKind::Enum(names) => match names.iter().find(|(number, _)| i64::from(*number) == integer) {
                Some((_, name)) => out.extend_from_slice(name.as_bytes()),
                None => serde_json::to_writer(out, &integer)?,
            },
            FieldKind::Message(index) => self.steps.push(Step::Object(&LAYOUTS[*index], value.bytes)),
            FieldKind::Timestamp => write!(out, "\"{}\"", Timestamp::decode(&self.message[value.bytes])?)?,
            FieldKind::Duration => write!(out, "\"{}\"", Duration::decode(&self.message[value.bytes])?)?,
            FieldKind::Unsupported => bail!("the type of the field {} is not supported", field.key),
        }
        Ok(())
    }

    /// Writes the next part of a string, and the closing quote after the last part.
    fn write_text(&mut self, rest: Range<usize>, out: &mut Vec<u8>) -> anyhow::Result<()> {
        let mut part = &self.message[rest.start..rest.end.min(rest.start + STEP_BYTES)];
        if part.iter().all(|byte| matches!(byte, b' '..=b'~') && !matches!(byte, b'"' | b'\\')) {
            out.extend_from_slice(part);
        } else {
            // The part can end in the middle of a character, which is then left for the next part.
            let text = part.utf8_chunks().next().map(|chunk| chunk.valid()).filter(|text| !text.is_empty());
            let text = text.context("a string is not UTF-8")?;
            text.chars().for_each(|character| write_escaped(character, out));
            part = text.as_bytes();
        }

        let next = rest.start + part.len();
        if next < rest.end {
            self.steps.push(Step::Text(next..rest.end));
        } else {
            out.push(b'"');
        }
        Ok(())
    }
}

fn write_escaped(character: char, out: &mut Vec<u8>) {
    match character {
        '"' => out.extend_from_slice(b"\\\""),
        '\\' => out.extend_from_slice(b"\\\\"),
        // These short forms keep an export's bytes the same as in earlier releases, which its resume tokens count.
        '\n' => out.extend_from_slice(b"\\n"),
        '\r' => out.extend_from_slice(b"\\r"),
        '\t' => out.extend_from_slice(b"\\t"),
        '\u{8}' => out.extend_from_slice(b"\\b"),
        '\u{c}' => out.extend_from_slice(b"\\f"),
        // JSON allows the last three, but some readers of event streams take them for line breaks.
        ..' ' | '\u{85}' | '\u{2028}' | '\u{2029}' => {
            out.extend_from_slice(format!("\\u{:04x}", u32::from(character)).as_bytes());
        }
        _ => out.extend_from_slice(character.encode_utf8(&mut [0; 4]).as_bytes()),
    }
}

#[cfg(test)]
mod tests;

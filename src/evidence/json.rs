//! Parses the subset of JSON that proof files and evidence files use: strings, whole numbers, arrays, and objects
//! without duplicate keys.

use std::fmt;

use serde::de::{Deserialize, Deserializer, Error, MapAccess, SeqAccess, Visitor};
use serde_json::{Map, Value};
use uuid::Uuid;

use crate::engine::Card;
use crate::fairness::{Node, Revealed};

/// Parses JSON text. `serde_json` limits the nesting depth.
///
/// # Errors
/// If the text is not JSON, or is outside the subset that this module accepts.
pub(super) fn parse(text: &str) -> serde_json::Result<Value> {
    serde_json::from_str(text).map(|StrictValue(value)| value)
}

struct StrictValue(Value);

impl<'de> Deserialize<'de> for StrictValue {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<StrictValue, D::Error> {
        deserializer.deserialize_any(StrictVisitor).map(StrictValue)
    }
}

/// A visitor that accepts only the supported subset of JSON. It rejects `null`, booleans, negative numbers and
/// floating-point numbers, because it does not implement the methods for them.
struct StrictVisitor;

impl<'de> Visitor<'de> for StrictVisitor {
    type Value = Value;

    fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("a text, a whole number, a list or an object")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<Value, E> {
        Ok(text.into())
    }

    fn visit_u64<E: Error>(self, number: u64) -> Result<Value, E> {
        Ok(number.into())
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut list: A) -> Result<Value, A::Error> {
        let mut values = Vec::new();
        while let Some(StrictValue(value)) = list.next_element()? {
            values.push(value);
        }
        Ok(values.into())
    }

    fn visit_map<A: MapAccess<'de>>(self, mut object: A) -> Result<Value, A::Error> {
        let mut fields = Map::new();
        while let Some((name, StrictValue(value))) = object.next_entry::<String, StrictValue>()? {
            if fields.contains_key(&name) {
                return Err(Error::custom(format!("field \"{name}\" stands twice")));
            }
            fields.insert(name, value);
        }
        Ok(fields.into())
    }
}

// Reads the fields of a JSON object. Missing and unknown fields are errors. Unknown fields are not ignored, because a
// person who reads the file might assume that they had been verified.

/// A description of what is malformed in a file. It may quote text from the file.
#[derive(Clone, PartialEq, Eq, Debug, thiserror::Error)]
#[error("{0}")]
pub(crate) struct FormatError(pub(super) String);

pub(super) type FormatResult<T> = Result<T, FormatError>;

pub(super) fn format_error_expecting(what: &str) -> FormatError {
    FormatError(format!("expected {what}"))
}

pub(super) fn parse_card(value: &Value) -> FormatResult<Card> {
    value.as_str().and_then(|text| text.parse().ok()).ok_or_else(|| format_error_expecting("a card, such as \"Td\""))
}

/// Decodes a list of hexadecimal hashes.
pub(super) fn parse_node_hashes(list: &[Value], name: &str) -> FormatResult<Vec<Node>> {
    let nodes: Option<Vec<Node>> = list.iter().map(|value| value.as_str().and_then(decode_hex)).collect();
    nodes.ok_or_else(|| format_error_expecting(&format!("each of \"{name}\" to be 64 lower-case hexadecimal digits")))
}

/// Decodes exactly `N` bytes from lower-case hexadecimal digits.
fn decode_hex<const N: usize>(text: &str) -> Option<[u8; N]> {
    if text.bytes().any(|letter| letter.is_ascii_uppercase()) {
        return None;
    }
    hex::decode(text).ok()?.try_into().ok()
}

/// The fields of a JSON object that have not been read yet. Reading a field removes it.
pub(super) struct Fields(Map<String, Value>);

impl Fields {
    pub(super) fn from_value(value: Value, what: &str) -> FormatResult<Fields> {
        match value {
            Value::Object(fields) => Ok(Fields(fields)),
            _ => Err(format_error_expecting(what)),
        }
    }

    pub(super) fn check_no_unknown_fields(self) -> FormatResult<()> {
        match self.0.keys().next() {
            Some(name) => Err(format_error_expecting(&format!("no field \"{name}\""))),
            None => Ok(()),
        }
    }

    /// Reads an optional field.
    pub(super) fn take_optional<T>(
        &mut self,
        name: &str,
        read: fn(&mut Fields, &str) -> FormatResult<T>,
    ) -> FormatResult<Option<T>> {
        if self.0.contains_key(name) { read(self, name).map(Some) } else { Ok(None) }
    }

    pub(super) fn take_value(&mut self, name: &str) -> FormatResult<Value> {
        self.0.remove(name).ok_or_else(|| format_error_expecting(&format!("a field \"{name}\"")))
    }

    /// Checks that the field `name` has exactly this `value`.
    pub(super) fn expect_value(&mut self, name: &str, value: &str) -> FormatResult<()> {
        if self.take_string(name)? == value {
            Ok(())
        } else {
            Err(format_error_expecting(&format!("\"{name}\": \"{value}\"")))
        }
    }

    pub(super) fn take_string(&mut self, name: &str) -> FormatResult<String> {
        match self.take_value(name)? {
            Value::String(text) => Ok(text),
            _ => Err(format_error_expecting(&format!("\"{name}\" to be a string"))),
        }
    }

    pub(super) fn take_list(&mut self, name: &str) -> FormatResult<Vec<Value>> {
        match self.take_value(name)? {
            Value::Array(list) => Ok(list),
            _ => Err(format_error_expecting(&format!("\"{name}\" to be a list"))),
        }
    }

    fn take_byte(&mut self, name: &str) -> FormatResult<u8> {
        let number = self.take_value(name)?.as_u64().and_then(|number| u8::try_from(number).ok());
        number.ok_or_else(|| format_error_expecting(&format!("\"{name}\" to be a whole number from 0 to {}", u8::MAX)))
    }

    pub(super) fn take_hex<const N: usize>(&mut self, name: &str) -> FormatResult<[u8; N]> {
        let text = self.take_string(name)?;
        decode_hex(&text)
            .ok_or_else(|| format_error_expecting(&format!("\"{name}\" to be {} lower-case hexadecimal digits", 2 * N)))
    }

    /// Reads a UUID. Accepts only the form that the service writes: lower case, with hyphens.
    pub(super) fn take_uuid(&mut self, name: &str) -> FormatResult<[u8; 16]> {
        let text = self.take_string(name)?;
        let id = Uuid::try_parse(&text).ok().filter(|id| id.to_string() == text);
        let owner = name.trim_end_matches("_id");
        Ok(id.ok_or_else(|| format_error_expecting(&format!("\"{name}\" to be a {owner}'s id, a UUID")))?.into_bytes())
    }

    pub(super) fn parse_node_hashes(&mut self, name: &str) -> FormatResult<Vec<Node>> {
        parse_node_hashes(&self.take_list(name)?, name)
    }

    pub(super) fn take_revealed_card(&mut self) -> FormatResult<Revealed> {
        let position = self.take_byte("position")?;
        let card = parse_card(&self.take_value("card")?)?;
        Ok(Revealed { position, card, salt: self.take_hex("salt")? })
    }
}

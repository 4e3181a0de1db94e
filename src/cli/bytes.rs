//! Parses and formats user-supplied bytes, in hexadecimal or in the base64 that JSON clients display.

use base64::Engine;
use base64::alphabet::{STANDARD, URL_SAFE};
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};

/// A lenient base64 configuration, because clients differ in padding and trailing bits.
const LENIENT_BASE64: GeneralPurposeConfig = GeneralPurposeConfig::new()
    .with_decode_padding_mode(DecodePaddingMode::Indifferent)
    .with_decode_allow_trailing_bits(true);

/// Encodes bytes in standard base64, as JSON clients do.
pub(super) fn encode_base64(bytes: &[u8]) -> String {
    GeneralPurpose::new(&STANDARD, LENIENT_BASE64).encode(bytes)
}

/// Decodes lower-case hexadecimal with two digits per byte. Upper-case digits are rejected.
pub(super) fn decode_lowercase_hex(text: &str) -> Option<Vec<u8>> {
    if text.bytes().any(|letter| letter.is_ascii_uppercase()) { None } else { hex::decode(text).ok() }
}

/// Decodes bytes that a user copied from a client, in hexadecimal or base64. Text with only hexadecimal digits is read
/// as hexadecimal, since the base64 of random bytes practically never looks like that.
pub(super) fn decode_hex_or_base64(text: &str) -> Option<Vec<u8>> {
    if text.bytes().all(|letter| letter.is_ascii_hexdigit()) {
        return hex::decode(text).ok();
    }
    [&STANDARD, &URL_SAFE]
        .into_iter()
        .find_map(|alphabet| GeneralPurpose::new(alphabet, LENIENT_BASE64).decode(text).ok())
}

//! Normalizes a password for SCRAM as Postgres does. Unlike RFC 4013, it checks the characters before the
//! normalization, and takes a forbidden password as it is.

use sha2::{Digest, Sha256};
use stringprep::{saslprep, tables};
use unicode_normalization::UnicodeNormalization;

const HMAC_BLOCK_BYTES: usize = 64;

const FORBIDDEN: [fn(char) -> bool; 9] = [
    tables::ascii_control_character,
    tables::non_ascii_control_character,
    tables::private_use,
    tables::non_character_code_point,
    tables::inappropriate_for_plain_text,
    tables::inappropriate_for_canonical_representation,
    tables::change_display_properties_or_deprecated,
    tables::tagging_character,
    tables::unassigned_code_point,
];

/// Whether the SCRAM of the driver can log in. It follows the RFC, also for the role, and does not escape a comma.
pub(super) fn suits_driver(role: &str, password: &[u8]) -> bool {
    let by_driver = str::from_utf8(password).ok().and_then(|password| saslprep(password).ok());
    by_driver.is_some_and(|by_driver| by_driver.as_bytes() == prepare(password))
        && saslprep(&format!("n={role}")).is_ok_and(|role| !role.contains(','))
}

/// The password for `ScramSha256`, which would normalize it by the RFC unless it has a zero byte. The key stays the
/// same: HMAC hashes a long one, and pads a short one with zeros.
pub(super) fn scram_key(password: &[u8]) -> Vec<u8> {
    let mut key = prepare(password);
    if key.len() > HMAC_BLOCK_BYTES {
        key = Sha256::digest(&key).to_vec();
    }
    key.resize(HMAC_BLOCK_BYTES, 0);
    key
}

fn prepare(password: &[u8]) -> Vec<u8> {
    let Ok(text) = str::from_utf8(password) else { return password.to_vec() };
    let text = text.replace(tables::non_ascii_space_character, " ").replace(tables::commonly_mapped_to_nothing, "");
    let is_right_to_left = text.starts_with(tables::bidi_r_or_al)
        && text.ends_with(tables::bidi_r_or_al)
        && !text.contains(tables::bidi_l);
    let mixes_directions = text.contains(tables::bidi_r_or_al) && !is_right_to_left;
    if text.is_empty() || mixes_directions || FORBIDDEN.into_iter().any(|forbidden| text.contains(forbidden)) {
        return password.to_vec();
    }
    text.nfkc().collect::<String>().into_bytes()
}

//! Normalises a password for SCRAM in the same way as Postgres. Unlike RFC 4013, Postgres checks for prohibited
//! characters before normalising. If it finds any, it uses the password unchanged.

use sha2::{Digest, Sha256};
use stringprep::{saslprep, tables};
use unicode_normalization::UnicodeNormalization;

const HMAC_BLOCK_BYTES: usize = 64;

const PROHIBITED_CHARACTERS: [fn(char) -> bool; 9] = [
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

/// Returns whether the SCRAM implementation in sqlx can log in with these credentials. Unlike Postgres, sqlx normalises
/// both the password and the role name by RFC 4013. sqlx also does not escape commas in the role name.
pub(super) fn is_supported_by_driver(role: &str, password: &[u8]) -> bool {
    let by_driver = str::from_utf8(password).ok().and_then(|password| saslprep(password).ok());
    by_driver.is_some_and(|by_driver| by_driver.as_bytes() == normalise_password(password))
        && saslprep(&format!("n={role}")).is_ok_and(|role| !role.contains(','))
}

/// Returns the password to pass to `ScramSha256`, padded with zeros to one HMAC block. `ScramSha256` normalises a
/// password by RFC 4013 unless it contains a zero byte. A password longer than a block is hashed first. Neither hashing
/// nor padding changes the HMAC key, because HMAC treats its key in the same way.
pub(super) fn scram_key(password: &[u8]) -> Vec<u8> {
    let mut key = normalise_password(password);
    if key.len() > HMAC_BLOCK_BYTES {
        key = Sha256::digest(&key).to_vec();
    }
    key.resize(HMAC_BLOCK_BYTES, 0);
    key
}

fn normalise_password(password: &[u8]) -> Vec<u8> {
    let Ok(text) = str::from_utf8(password) else { return password.to_vec() };
    let text = text.replace(tables::non_ascii_space_character, " ").replace(tables::commonly_mapped_to_nothing, "");
    let is_right_to_left = text.starts_with(tables::bidi_r_or_al)
        && text.ends_with(tables::bidi_r_or_al)
        && !text.contains(tables::bidi_l);
    let mixes_directions = text.contains(tables::bidi_r_or_al) && !is_right_to_left;
    if text.is_empty()
        || mixes_directions
        || PROHIBITED_CHARACTERS.into_iter().any(|forbidden| text.contains(forbidden))
    {
        return password.to_vec();
    }
    text.nfkc().collect::<String>().into_bytes()
}

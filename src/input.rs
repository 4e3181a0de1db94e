//! Reads small user-supplied files. Every read has a size limit, so a wrong file, a pipe or a device is rejected
//! quickly. Text may be UTF-8 or UTF-16, with or without a byte order mark.

use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::Path;

use zeroize::Zeroizing;

const BYTE_ORDER_MARK: &[u8] = "\u{feff}".as_bytes();

/// The size limit for keys, key sets, tokens and certificates, in KiB. A bundle of all public CAs is about 250 KiB.
const MAX_KIB: usize = 4 * 1024;

/// Reads a file, and fails without reading the rest if it is larger than `max_kib` KiB.
pub(crate) fn read_file_with_limit(path: &Path, max_kib: usize) -> io::Result<Vec<u8>> {
    let file = File::open(path)?;
    let max = max_kib * 1024;
    // Allocate the buffer once, because growing it would leave copies of a secret in memory.
    let length = usize::try_from(file.metadata()?.len()).map_or(max, |length| length.min(max));
    let mut bytes = Vec::with_capacity(length + 1);
    file.take(max as u64 + 1).read_to_end(&mut bytes)?;
    if bytes.len() > max {
        let message = format!("the file is too large; expected at most {max_kib} KiB");
        return Err(io::Error::new(ErrorKind::InvalidInput, message));
    }
    Ok(bytes)
}

/// Reads a file without decoding it, for a format that is binary or has its own rules for encodings.
pub(crate) fn read_raw_file(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    read_file_with_limit(path.as_ref(), MAX_KIB)
}

/// Reads a text file with keys, passwords or certificates, and [decodes](decode) it.
pub(crate) fn read_and_decode_file(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    normalise_encoding(read_raw_file(path)?)
}

/// Like `read_and_decode_file`, but fails unless the file is valid Unicode.
pub(crate) fn read_text(path: impl AsRef<Path>) -> io::Result<String> {
    decode_text(read_raw_file(path)?)
}

/// Like [`normalise_encoding`], but fails unless the text is valid UTF-8 or UTF-16.
pub(crate) fn decode_text(bytes: Vec<u8>) -> io::Result<String> {
    String::from_utf8(normalise_encoding(bytes)?).map_err(|_| not_unicode_error())
}

/// Converts UTF-16 to UTF-8 and removes byte order marks. All other bytes are preserved, because a password or a
/// comment can be in any encoding. Line endings are preserved too, since every parser accepts CRLF.
pub(crate) fn normalise_encoding(bytes: Vec<u8>) -> io::Result<Vec<u8>> {
    let bytes = Zeroizing::new(bytes);
    // If there is no byte order mark, infer the byte order from the position of the zero byte in a leading ASCII
    // character.
    let bytes = match bytes[..] {
        [0xff, 0xfe, ..] | [1..=0x7f, 0, ..] => from_utf16(&bytes, u16::from_le_bytes)?,
        [0xfe, 0xff, ..] | [0, 1..=0x7f, ..] => from_utf16(&bytes, u16::from_be_bytes)?,
        _ => bytes,
    };

    let mut text = Vec::with_capacity(bytes.len());
    // Strip byte order marks from every line: a concatenated file, such as a certificate chain, has one per part.
    for mut line in bytes.split_inclusive(|byte| *byte == b'\n') {
        while let Some(rest) = line.strip_prefix(BYTE_ORDER_MARK) {
            line = rest;
        }
        text.extend_from_slice(line);
    }
    Ok(text)
}

/// Fails if a PEM file has private keys, and each of them needs a passphrase. PEM parsers would report such a key as
/// missing or damaged.
pub(crate) fn reject_encrypted_key(pem: &[u8]) -> io::Result<()> {
    let text = Zeroizing::new(String::from_utf8_lossy(pem).into_owned());
    let mut keys = text.split("-----BEGIN ").filter(|section| section.contains("PRIVATE KEY-----")).peekable();
    // PKCS #8 marks encryption in the label, and OpenSSL's traditional format marks it in a header.
    let is_encrypted = |key: &str| key.starts_with("ENCRYPTED ") || key.contains("Proc-Type: 4,ENCRYPTED");

    if keys.peek().is_some() && keys.all(is_encrypted) {
        let message = "the private key is encrypted with a passphrase, which is not supported: \
                       decrypt it with `openssl pkey -in FILE -out NEW_FILE`";
        return Err(io::Error::new(ErrorKind::InvalidData, message));
    }
    Ok(())
}

fn from_utf16(bytes: &[u8], unit: fn([u8; 2]) -> u16) -> io::Result<Zeroizing<Vec<u8>>> {
    let (pairs, []) = bytes.as_chunks() else { return Err(not_unicode_error()) };
    let mut text = Zeroizing::new(Vec::with_capacity(3 * pairs.len()));
    for letter in char::decode_utf16(pairs.iter().copied().map(unit)) {
        text.extend_from_slice(letter.map_err(|_| not_unicode_error())?.encode_utf8(&mut [0; 4]).as_bytes());
    }
    Ok(text)
}

fn not_unicode_error() -> io::Error {
    io::Error::new(ErrorKind::InvalidData, "expected text in UTF-8 or UTF-16")
}

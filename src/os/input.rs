//! Reads small user-supplied files. Every read has a size limit, so a wrong file, a pipe or a device is rejected
//! quickly.

use std::fs::File;
use std::io::{self, ErrorKind, Read};
use std::path::Path;

use zeroize::Zeroizing;

use crate::text::encoding::decode;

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

/// Reads a text file with keys or certificates. See [`decode_parts`].
pub(crate) fn read_and_decode_file(path: impl AsRef<Path>) -> io::Result<Vec<u8>> {
    decode_parts(&Zeroizing::new(read_raw_file(path)?))
}

/// Reads a password file. One that cannot be decoded is returned unchanged, because a password can have any bytes.
pub(crate) fn read_passwords(path: &Path) -> io::Result<Vec<u8>> {
    let bytes = Zeroizing::new(read_raw_file(path)?);
    let text = decode_parts(&bytes)?;
    Ok(if decode(&bytes).strict().map(Zeroizing::new).is_ok() { text } else { bytes.to_vec() })
}

/// Reads a text file, and fails unless all of it can be decoded.
pub(crate) fn read_text(path: impl AsRef<Path>) -> io::Result<String> {
    Ok(remove_inner_marks(&Zeroizing::new(decode(&Zeroizing::new(read_raw_file(path)?)).strict()?)))
}

/// Converts a file that may be several files joined together, such as a certificate chain, to UTF-8. A comment in it
/// may be in any encoding.
pub(crate) fn decode_parts(bytes: &[u8]) -> io::Result<Vec<u8>> {
    Ok(remove_inner_marks(&decode(bytes).lossy()?).into_bytes())
}

/// Joined files have a byte order mark at the start of each part.
pub(crate) fn remove_inner_marks(text: &str) -> String {
    // Allocate once, because growing would leave copies of a secret in memory.
    let mut joined = String::with_capacity(text.len());
    joined.extend(text.split_inclusive('\n').map(|line| line.trim_start_matches('\u{feff}')));
    joined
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

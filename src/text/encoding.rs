//! Turns the bytes of a file into text. A file is in UTF-8, or in UTF-16 with a byte order mark. Nothing is guessed.

use encoding_rs::UTF_8;
use zeroize::Zeroizing;

/// Why a file is not text. It never quotes the file.
#[derive(Clone, Copy, PartialEq, Eq, Debug, thiserror::Error)]
#[error("expected text in UTF-8, or in UTF-16 with a byte order mark, but the file has {0}: save it as UTF-8")]
pub struct NotText(&'static str);

/// The text of a file, without its byte order mark. It is wiped when dropped, because it may be a key.
pub struct Decoded {
    /// The text, with U+FFFD in place of any bytes that cannot be decoded.
    pub text: Zeroizing<String>,
    has_undecodable_bytes: bool,
}

/// Decodes a file, or its start.
pub fn decode(bytes: &[u8]) -> Decoded {
    let (text, _, has_undecodable_bytes) = UTF_8.decode(bytes);
    Decoded { text: Zeroizing::new(text.into_owned()), has_undecodable_bytes }
}

impl Decoded {
    /// Returns the text of a format in which undecodable bytes can only be in a name or a comment, or else cause an
    /// error of their own.
    ///
    /// # Errors
    /// If the file has zero bytes.
    pub fn lossy(self) -> Result<Zeroizing<String>, NotText> {
        reject_zero_bytes(&self.text).map(|()| self.text)
    }

    /// Returns the text of a format in which every character matters.
    ///
    /// # Errors
    /// If the file has zero bytes, or bytes that cannot be decoded.
    pub fn strict(self) -> Result<String, NotText> {
        reject_zero_bytes(&self.text)?;
        self.strict_with_zeros()
    }

    /// Like [`Decoded::strict`], for a file to which lines are appended. A crash can leave zeros in its torn line.
    ///
    /// # Errors
    /// If the file has bytes that cannot be decoded.
    pub fn strict_with_zeros(mut self) -> Result<String, NotText> {
        if self.has_undecodable_bytes {
            return Err(NotText("bytes of another encoding, such as Windows-1252"));
        }
        Ok(std::mem::take(&mut self.text))
    }
}

/// UTF-16 without its mark is valid UTF-8, so only this check can name the cause.
pub(crate) fn reject_zero_bytes(text: &str) -> Result<(), NotText> {
    if text.contains('\0') { Err(NotText("zero bytes, like UTF-16 without that mark")) } else { Ok(()) }
}

impl From<NotText> for std::io::Error {
    fn from(error: NotText) -> std::io::Error {
        std::io::Error::new(std::io::ErrorKind::InvalidData, error)
    }
}

#[cfg(test)]
mod tests {
    use super::decode;

    #[test]
    fn only_utf_8_and_marked_utf_16_are_text() {
        let text = "é李🂡 a\r\n";
        let marked = format!("\u{feff}{text}");
        let utf16 = |text: &str, unit: fn(u16) -> [u8; 2]| text.encode_utf16().flat_map(unit).collect::<Vec<u8>>();

        // Each case has the bytes, their lossy text, and a part of the strict error.
        let cases = [
            (text.into(), Some(text), None),
            (marked.clone().into(), Some(text), None),
            (utf16(&marked, u16::to_le_bytes), Some(text), None),
            (utf16(&marked, u16::to_be_bytes), Some(text), None),
            (utf16(text, u16::to_le_bytes), None, Some("UTF-16 without")),
            (utf16(text, u16::to_be_bytes), None, Some("UTF-16 without")),
            (b"Zo\xeb".into(), Some("Zo\u{fffd}"), Some("Windows-1252")),
            (b"\xff\xfea\0b".into(), Some("a\u{fffd}"), Some("another encoding")),
        ];

        for (bytes, lossy, cause) in cases {
            assert_eq!(decode(&bytes).lossy().ok().as_deref().map(String::as_str), lossy, "{bytes:?}");
            match decode(&bytes).strict() {
                Ok(strict) => assert_eq!((strict.as_str(), cause), (text, None)),
                Err(error) => assert!(error.to_string().contains(cause.expect("an error")), "{error}"),
            }
        }
    }
}

//! Reads and creates the file with the keys that encrypt decks. Each line is `razz-dealer-key v1 <key id> <key>`, with
//! the ID and the key in hexadecimal. New decks are encrypted with the first key.
//!
//! Only the file's owner may read it, because anyone with this file and the database can read every deck. Without the
//! file, open hands cannot continue.

pub(crate) mod log;
pub(crate) mod rotation;

use std::fs::File;
use std::io::{ErrorKind, Read, Write};
use std::path::{Path, PathBuf};

use zeroize::Zeroizing;

use crate::evidence::saved;
use crate::fairness::{KEY_BYTES, SealingKey, SealingKeys};
use crate::os;
use crate::world::{NoEntropy, World};

const NAME: &str = "razz-dealer-key";
const VERSION: &str = "v1";
/// The maximum size of a key file.
const MAX_BYTES: u64 = 64 * 1024;

/// Why a key file cannot be read or created. The error never quotes a key.
#[derive(Debug, thiserror::Error)]
pub enum KeyFileError {
    /// The file cannot be read.
    #[error("key file {path} cannot be read")]
    Unreadable {
        /// The path of the key file.
        path: PathBuf,
        /// The underlying I/O error.
        source: std::io::Error,
    },
    /// The file does not exist and cannot be created.
    #[error("key file {path} does not exist and cannot be created")]
    Unwritable {
        /// The path of the key file.
        path: PathBuf,
        /// The underlying I/O error.
        source: std::io::Error,
    },
    /// Users other than the file's owner can access it.
    #[error("key file {}", os::describe_exposed_file(path, *mode))]
    TooOpen {
        /// The path of the key file.
        path: PathBuf,
        /// The file's permission bits. On Windows, this is always 0o666.
        mode: u32,
    },
    /// The file was written by a newer version of `razz-dealer`.
    #[error("key file {path} has format version {found:?}, but this program reads only version {VERSION}")]
    UnknownVersion {
        /// The path of the key file.
        path: PathBuf,
        /// The format version found in the file.
        found: String,
    },
    /// The file is damaged or is not a key file.
    #[error("key file {path}: {what}; restore the right file, because a new key cannot decrypt existing decks")]
    Damaged {
        /// The path of the key file.
        path: PathBuf,
        /// A description of the problem, which never quotes the key.
        what: &'static str,
    },
    /// No randomness is available to generate a key.
    #[error(transparent)]
    NoEntropy(#[from] NoEntropy),
}

/// Reads the keys, first creating a file with a new key if none exists. A new key is synced to disk before it is used.
/// An existing file is never changed.
///
/// # Errors
/// See [`KeyFileError`].
pub fn load_or_create(path: &Path, world: &World) -> Result<SealingKeys, KeyFileError> {
    if let Some(keys) = load(path)? {
        return Ok(keys);
    }
    create(path, world)?;
    // Read the file back, since another process may have created it first. A dangling symlink counts as missing.
    load(path)?.ok_or_else(|| KeyFileError::Unwritable { path: path.to_owned(), source: ErrorKind::NotFound.into() })
}

/// Reads the keys, or returns `None` if the file does not exist.
///
/// # Errors
/// See [`KeyFileError`].
pub fn load(path: &Path) -> Result<Option<SealingKeys>, KeyFileError> {
    let Some(contents) = read(path)? else { return Ok(None) };
    contents.check_permissions(path)?;
    parse(path, &contents.text).map(Some)
}

/// A key file's raw contents and permission bits.
struct KeyFileContents {
    text: Zeroizing<Vec<u8>>,
    mode: u32,
}

impl KeyFileContents {
    fn check_permissions(&self, path: &Path) -> Result<(), KeyFileError> {
        let mode = self.mode;
        if os::is_private(mode) { Ok(()) } else { Err(KeyFileError::TooOpen { path: path.to_owned(), mode }) }
    }
}

/// Reads a deck or log key file without parsing it. Returns `None` if the file does not exist.
fn read(path: &Path) -> Result<Option<KeyFileContents>, KeyFileError> {
    let unreadable = |source| KeyFileError::Unreadable { path: path.to_owned(), source };
    let file = match File::open(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        opened => opened.map_err(unreadable)?,
    };

    // Check the open file rather than the path, which could point to a different file by now.
    let damaged = |what| KeyFileError::Damaged { path: path.to_owned(), what };
    let too_long = || damaged("the file is too long for a key file, which has at most 64 KiB");
    if os::is_device(&file).map_err(unreadable)? {
        return Err(damaged("the path refers to a device"));
    }
    if file.metadata().map_err(unreadable)?.len() > MAX_BYTES {
        return Err(too_long());
    }
    let mode = os::file_mode(&file).map_err(unreadable)?;

    let mut text = Zeroizing::new(Vec::new());
    // Reserve the maximum size up front, because growing the buffer would leave copies of the key in memory.
    text.reserve_exact(usize::try_from(MAX_BYTES).unwrap_or_default() + 2);
    file.take(MAX_BYTES + 1).read_to_end(&mut text).map_err(unreadable)?;
    if text.len() as u64 > MAX_BYTES {
        return Err(too_long());
    }
    Ok(Some(KeyFileContents { text, mode }))
}

/// Parses keys from text in the key file format, in which a semicolon may also end a line. Errors show `name` where
/// they would show the file's path.
///
/// # Errors
/// See [`KeyFileError`].
pub(crate) fn from_text(name: &str, text: &str) -> Result<SealingKeys, KeyFileError> {
    let lines = Zeroizing::new(text.replace(';', "\n"));
    parse(Path::new(name), lines.as_bytes())
}

fn parse(path: &Path, text: &[u8]) -> Result<SealingKeys, KeyFileError> {
    let text =
        saved::read_text(text).map_err(|why| KeyFileError::Unreadable { path: path.to_owned(), source: why.into() })?;
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    let mut keys = lines.map(|line| parse_line(path, line)).collect::<Result<Vec<_>, _>>()?.into_iter();
    let Some(current) = keys.next() else {
        return Err(KeyFileError::Damaged { path: path.to_owned(), what: "the file contains no key" });
    };
    Ok(SealingKeys::new(current, keys))
}

fn parse_line(path: &Path, line: &str) -> Result<SealingKey, KeyFileError> {
    let damaged = |what| KeyFileError::Damaged { path: path.to_owned(), what };
    if line.starts_with(log::PREFIX) {
        return Err(damaged("the file contains a log key, which belongs in --tlog-key-file"));
    }

    let mut words = line.split_whitespace();
    if words.next() != Some(NAME) {
        return Err(damaged("the file is not a key file of razz-dealer"));
    }

    let version = words.next().ok_or_else(|| damaged("a line ends too early"))?;
    // The error below quotes the version, so first make sure that this word is not a misplaced key.
    let digits = version.strip_prefix('v').filter(|digits| (1..=4).contains(&digits.len()));
    if !digits.is_some_and(|digits| digits.bytes().all(|byte| byte.is_ascii_digit())) {
        return Err(damaged("the format version is missing"));
    }
    if version != VERSION {
        return Err(KeyFileError::UnknownVersion { path: path.to_owned(), found: version.to_owned() });
    }

    let (Some(id), Some(key), None) = (words.next(), words.next(), words.next()) else {
        return Err(damaged("a line does not have exactly one key ID and one key"));
    };
    let mut bytes = Zeroizing::new([0; KEY_BYTES]);
    hex::decode_to_slice(key, &mut *bytes).map_err(|_| damaged("a key is not 64 hexadecimal digits"))?;
    let key = SealingKey::new(*bytes);
    if key.id().to_string() == id { Ok(key) } else { Err(damaged("a key does not match its key ID")) }
}

/// Generates a deck key.
pub(crate) fn generate(world: &World) -> Result<SealingKey, NoEntropy> {
    Ok(SealingKey::new(*Zeroizing::new(world.random::<KEY_BYTES>()?)))
}

/// Returns a key's line in a key file, without a line feed.
pub(crate) fn format_key(key: &SealingKey) -> Zeroizing<String> {
    // Allocate each string once at its final length, so that no copy of the key is left in freed memory.
    let digits = Zeroizing::new(hex::encode(key.secret()));
    Zeroizing::new([NAME, " ", VERSION, " ", &key.id().to_string(), " ", &digits].concat())
}

fn create(path: &Path, world: &World) -> Result<(), KeyFileError> {
    let text = Zeroizing::new([&format_key(&generate(world)?), "\n"].concat());
    match write_new_file(path, text.as_bytes()) {
        Err(error) if error.kind() != ErrorKind::AlreadyExists => {
            Err(KeyFileError::Unwritable { path: path.to_owned(), source: error })
        }
        _ => Ok(()),
    }
}

/// Creates a file atomically via a temporary name, so `path` is never partly written. Fails if `path` exists.
fn write_new_file(path: &Path, text: &[u8]) -> std::io::Result<()> {
    let folder = path.parent().filter(|folder| !folder.is_empty()).unwrap_or(Path::new("."));
    let mut builder = tempfile::Builder::new();
    let mut file =
        builder.prefix(".razz-dealer-key-").make_in(folder, |name| os::create_file(name, os::PRIVATE_MODE))?;
    file.write_all(text)?;
    os::sync_file(file.as_file())?;
    file.persist_noclobber(path).map_err(|error| error.error)?;
    os::sync_folder(folder)
}

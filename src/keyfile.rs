//! The file with the sealing keys. Each line is `razz-dealer-key v1 <key id> <key>`, both in hexadecimal. Only its
//! owner may read it. New decks are sealed with the first key. Whoever has this file and the database can read every
//! deck. Without the file, open hands cannot go on.

pub(crate) mod log;

use std::fs::{File, Permissions};
use std::io::{ErrorKind, Read, Write};
use std::os::unix::fs::{FileTypeExt, PermissionsExt};
use std::path::{Path, PathBuf};

use zeroize::Zeroizing;

use crate::evidence::saved;
use crate::fairness::{KEY_BYTES, SealingKey, SealingKeys};
use crate::world::{NoEntropy, World};

const NAME: &str = "razz-dealer-key";
const VERSION: &str = "v1";
/// A longer file is not a key file.
const MAX_BYTES: u64 = 64 * 1024;

/// Why the keys cannot be used.
#[derive(Debug, thiserror::Error)]
pub enum KeyFileError {
    /// It cannot be read.
    #[error("key file {path}: it cannot be read")]
    Unreadable {
        /// Which.
        path: PathBuf,
        /// Why.
        source: std::io::Error,
    },
    /// There is no file, and it cannot be made.
    #[error("key file {path}: it does not exist and cannot be created")]
    Unwritable {
        /// Which.
        path: PathBuf,
        /// Why.
        source: std::io::Error,
    },
    /// Not only its owner may use it.
    #[error("key file {path}: other users can access it (mode {mode:04o}); run chmod 600 on it")]
    TooOpen {
        /// Which.
        path: PathBuf,
        /// Its permission bits.
        mode: u32,
    },
    /// It was written by a newer version.
    #[error("key file {path}: its version is {found:?}; this version of razz-dealer reads only {VERSION}")]
    UnknownVersion {
        /// Which.
        path: PathBuf,
        /// The version in it.
        found: String,
    },
    /// It is not a key file, or it is damaged.
    #[error("key file {path}: {what}; restore the right file, because a new key cannot open old decks")]
    Damaged {
        /// Which.
        path: PathBuf,
        /// What is wrong. It never quotes the key.
        what: &'static str,
    },
    /// There is no randomness to make a key from.
    #[error(transparent)]
    NoEntropy(#[from] NoEntropy),
}

/// Reads the keys, or makes a file with a new key if there is none. The key is on the disk before it is used. An
/// existing file is never changed.
///
/// # Errors
/// See [`KeyFileError`].
pub fn load_or_create(path: &Path, world: &World) -> Result<SealingKeys, KeyFileError> {
    if let Some(keys) = load(path)? {
        return Ok(keys);
    }
    create(path, world)?;
    // Another process may have made the file first. Its key counts. A link to a missing file is no file at all.
    load(path)?.ok_or_else(|| KeyFileError::Unwritable { path: path.to_owned(), source: ErrorKind::NotFound.into() })
}

/// Reads the keys. `None` if there is no file.
///
/// # Errors
/// See [`KeyFileError`].
pub fn load(path: &Path) -> Result<Option<SealingKeys>, KeyFileError> {
    let Some(contents) = read(path)? else { return Ok(None) };
    contents.check_private(path)?;
    parse(path, &contents.text).map(Some)
}

/// What a key file has, and its permission bits.
struct Contents {
    text: Zeroizing<Vec<u8>>,
    mode: u32,
}

impl Contents {
    fn check_private(&self, path: &Path) -> Result<(), KeyFileError> {
        let (mode, is_open) = (self.mode, self.mode & 0o077 != 0);
        if is_open { Err(KeyFileError::TooOpen { path: path.to_owned(), mode }) } else { Ok(()) }
    }
}

/// Reads a file with keys of any kind. `None` if there is no file.
fn read(path: &Path) -> Result<Option<Contents>, KeyFileError> {
    let unreadable = |source| KeyFileError::Unreadable { path: path.to_owned(), source };
    let file = match File::open(path) {
        Err(error) if error.kind() == ErrorKind::NotFound => return Ok(None),
        opened => opened.map_err(unreadable)?,
    };
    // Check the open file and not the path, which could be replaced in between.
    let metadata = file.metadata().map_err(unreadable)?;
    let damaged = |what| KeyFileError::Damaged { path: path.to_owned(), what };
    let too_long = || damaged("it is too long for a key file, which has at most 64 KiB");
    if metadata.len() > MAX_BYTES {
        return Err(too_long());
    }
    if metadata.file_type().is_char_device() {
        return Err(damaged("it is a device"));
    }
    let mut text = Zeroizing::new(Vec::new());
    // Reserve the whole length: a buffer that grows leaves copies of the key in memory.
    text.reserve_exact(usize::try_from(MAX_BYTES).unwrap_or_default() + 2);
    file.take(MAX_BYTES + 1).read_to_end(&mut text).map_err(unreadable)?;
    if text.len() as u64 > MAX_BYTES {
        return Err(too_long());
    }
    Ok(Some(Contents { text, mode: metadata.permissions().mode() & 0o7777 }))
}

/// Reads keys from a text in the form of the file. Lines may also end with a semicolon. `name` stands for the path in
/// errors.
///
/// # Errors
/// See [`KeyFileError`].
pub fn from_text(name: &str, text: &str) -> Result<SealingKeys, KeyFileError> {
    let lines = Zeroizing::new(text.replace(';', "\n"));
    parse(Path::new(name), lines.as_bytes())
}

fn parse(path: &Path, text: &[u8]) -> Result<SealingKeys, KeyFileError> {
    let damaged = |what| KeyFileError::Damaged { path: path.to_owned(), what };
    let text = saved::text(text);
    let lines = text.lines().map(str::trim).filter(|line| !line.is_empty());
    let mut keys = lines.map(|line| parse_line(path, line)).collect::<Result<Vec<_>, _>>()?.into_iter();
    let current = keys.next().ok_or_else(|| damaged("it contains no key"))?;
    Ok(SealingKeys::new(current, keys))
}

fn parse_line(path: &Path, line: &str) -> Result<SealingKey, KeyFileError> {
    let damaged = |what| KeyFileError::Damaged { path: path.to_owned(), what };
    if line.starts_with(log::PREFIX) {
        return Err(damaged("it has the key of a log, which belongs to --tlog-key-file"));
    }
    let mut words = line.split_whitespace();
    if words.next() != Some(NAME) {
        return Err(damaged("it is not a key file of razz-dealer"));
    }
    let version = words.next().ok_or_else(|| damaged("it ends too early"))?;
    // Only a real version is quoted. It might be a key in the wrong place.
    let digits = version.strip_prefix('v').filter(|digits| (1..=4).contains(&digits.len()));
    if !digits.is_some_and(|digits| digits.bytes().all(|byte| byte.is_ascii_digit())) {
        return Err(damaged("its version is missing"));
    }
    if version != VERSION {
        return Err(KeyFileError::UnknownVersion { path: path.to_owned(), found: version.to_owned() });
    }
    let (Some(id), Some(key), None) = (words.next(), words.next(), words.next()) else {
        return Err(damaged("a line does not have exactly one key id and one key"));
    };
    let mut bytes = Zeroizing::new([0; KEY_BYTES]);
    hex::decode_to_slice(key, &mut *bytes).map_err(|_| damaged("its key is not 64 hexadecimal digits"))?;
    let key = SealingKey::new(*bytes);
    if key.id().to_string() == id { Ok(key) } else { Err(damaged("its key does not belong to its key id")) }
}

fn create(path: &Path, world: &World) -> Result<(), KeyFileError> {
    let bytes = Zeroizing::new(world.random::<KEY_BYTES>()?);
    let key = SealingKey::new(*bytes);
    // Both texts are allocated once with their full length, so no copy of the key is left in freed memory.
    let digits = Zeroizing::new(hex::encode(bytes.as_slice()));
    let text = Zeroizing::new([NAME, " ", VERSION, " ", &key.id().to_string(), " ", &digits, "\n"].concat());
    match write_new(path, text.as_bytes()) {
        Err(error) if error.kind() != ErrorKind::AlreadyExists => {
            Err(KeyFileError::Unwritable { path: path.to_owned(), source: error })
        }
        _ => Ok(()),
    }
}

/// Write it under another name first, so that a file with this name is always complete.
fn write_new(path: &Path, text: &[u8]) -> std::io::Result<()> {
    let folder = path.parent().filter(|folder| !folder.as_os_str().is_empty()).unwrap_or(Path::new("."));
    let mut builder = tempfile::Builder::new();
    let mut file =
        builder.prefix(".razz-dealer-key-").permissions(Permissions::from_mode(0o600)).tempfile_in(folder)?;
    file.write_all(text)?;
    file.as_file().sync_all()?;
    file.persist_noclobber(path).map_err(|error| error.error)?;
    File::open(folder)?.sync_all()
}

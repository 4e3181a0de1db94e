//! Expands the paths given to `verify` into the files to check.

use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use super::hand_list;
use crate::text::encoding;

/// The start of the `._NAME` files in which macOS stores attributes, in zip files and on other systems' drives.
const APPLE_DOUBLE_MAGIC: [u8; 4] = [0x00, 0x05, 0x16, 0x07];

/// The files found under the given paths, grouped by kind.
#[derive(Default)]
pub(super) struct InputFiles {
    pub(super) files: Vec<PathBuf>,
    /// The folders that cannot be listed, or that contain nothing to check.
    pub(super) errors: Vec<(PathBuf, io::Error)>,
    /// The folder entries that are skipped because they are not JSON files.
    pub(super) skipped: Vec<PathBuf>,
    /// The `hands-without-receipts.txt` files.
    pub(super) lists: Vec<PathBuf>,
    receipts: Vec<PathBuf>,
}

impl InputFiles {
    /// Collects the files in `paths`. A path that is not a folder is used as given, since it may be a pipe. When a
    /// folder is searched, the files listed in `receipts` are left out.
    pub(super) fn collect(paths: &[PathBuf], receipts: &[PathBuf]) -> InputFiles {
        let receipts = receipts.iter().filter_map(|path| path.canonicalize().ok()).collect();
        let mut found = InputFiles { receipts, ..InputFiles::default() };

        for path in paths {
            if is_hand_list(path) && paths.len() > 1 {
                found.lists.push(path.clone());
                continue;
            }

            let before = found.files.len() + found.errors.len();
            if path.is_dir() {
                found.add_folder(path);
            } else {
                found.files.push(path.clone());
            }
            if found.files.len() + found.errors.len() == before {
                found
                    .errors
                    .push((path.clone(), io::Error::other("the folder has no evidence file and no proof file")));
            }
        }
        found
    }

    fn add_folder(&mut self, folder: &Path) {
        let listed = fs::read_dir(folder).and_then(|entries| entries.map(|entry| Ok(entry?.path())).collect());
        let mut paths: Vec<PathBuf> = match listed {
            Ok(paths) => paths,
            Err(error) => return self.errors.push((folder.to_owned(), error)),
        };
        paths.sort();

        for path in paths {
            match fs::metadata(&path) {
                // Do not follow symlinks to folders, which could form a cycle.
                Ok(found) if found.is_dir() && !path.is_symlink() => self.add_folder(&path),
                _ if !self.receipts.is_empty()
                    && path.canonicalize().is_ok_and(|real| self.receipts.contains(&real)) => {}
                _ if is_hand_list(&path) => self.lists.push(path),
                // Skip pipes and devices too, because reading them could block forever.
                Ok(found) if !found.is_file() || !may_be_json(&path) => self.skipped.push(path),
                _ => self.files.push(path),
            }
        }
    }
}

fn is_hand_list(path: &Path) -> bool {
    path.ends_with(hand_list::FILE_NAME) && path.is_file() && !may_be_json(path)
}

/// Whether a file has a `.json` extension, starts like a JSON object with or without quotes, or cannot be read. The
/// content is checked too, so that forged evidence is not skipped because of its file name.
fn may_be_json(path: &Path) -> bool {
    let mut start = Vec::new();
    let is_unreadable = File::open(path).and_then(|file| file.take(1024).read_to_end(&mut start)).is_err();
    if start.starts_with(&APPLE_DOUBLE_MAGIC) {
        return false;
    }

    // A file in UTF-16 without its mark counts too, so that its error is reported.
    let text = encoding::decode(&start)
        .text
        .replace(|letter: char| letter.is_whitespace() || "\0\u{feff}".contains(letter), "");
    let is_object = text.starts_with('{') || text.starts_with("\"{");
    is_unreadable || is_object || path.extension().is_some_and(|end| end.eq_ignore_ascii_case("json"))
}

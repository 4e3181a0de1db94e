//! `razz-dealer verify`: checks evidence files and proof files, offline.

mod batch;
pub(in crate::cli) mod cuts;
mod explanation;

use std::fmt::Display;
use std::fs::{self, File};
use std::io::{self, Read};
use std::path::{Path, PathBuf};

use anyhow::anyhow;

pub(in crate::cli) use self::cuts::{format_hand_list, read_receipts};
use super::cards::read_secret;
use crate::cli::args::VerifierKeys;
use crate::cli::bytes::decode_hex_or_base64;
use crate::cli::exit::{CLEAN, FINDING, UNUSABLE};
pub use crate::evidence::InvalidProofFile;
pub(in crate::cli) use crate::evidence::PROOF_FORMAT as FORMAT;
use crate::evidence::{EVIDENCE_FORMAT, MAX_PROOF_KIB, ProofFile, TrustedInputs};
use crate::fairness::Root;
use crate::os::input;
use crate::text::{self, encoding};

/// All options of `verify`.
#[derive(Clone, Debug, clap::Args)]
#[command(group = clap::ArgGroup::new("input").required(true).args(["files", "proof"]))]
#[command(override_usage = "\
razz-dealer verify [OPTIONS] --proof <FILE>
       razz-dealer verify [OPTIONS] <FILE>... --verifier-key <KEY>")]
#[command(after_help = "\
An evidence file proves a whole hand: that the house has signed it, and that each card, action and payment follows the
rules. Checking it requires --verifier-key. `razz-dealer evidence` writes evidence files.

A proof file proves one card, the cards that a finished hand revealed, or a whole deck, but not who received the cards.
Pass --root with the deck_root that the service showed when the hand began, or also pass the hand's evidence file.
Otherwise the proof file is UNCHECKED, because anybody can write such a file.

Files are also compared with each other. A line that begins with WARNING reports a possible sign of fraud, such as an
early time-out. Warnings do not change the exit code.

For a folder or several files, the gaps in each table's hand numbers are listed. They are no failure, because a player
has evidence only of her own hands. A folder cannot prove that it is complete.

With --receipts, each hand's cut is graded as full, partial or none. For a folder or several files, a summary states how
far the house could have shifted your results, and lists the hands that were not counted. A receipt without evidence
counts against the house. See docs/audit/cut-the-deck.md for details.

Files are JSON in UTF-8, or in UTF-16 with a byte order mark. An evidence file is limited to 16 MiB, and a proof file to
256 KiB and 16 levels of nesting.

Exit codes: 0 all files are valid, 1 a file is false (the first word of its line is the reason), 2 wrong usage, a file
cannot be read, or a file is UNCHECKED.
docs/audit/check-a-deal.md explains what is proved. There is also an independent verifier in Python.")]
pub(in crate::cli) struct VerifyArgs {
    /// The evidence files and proof files to check, or folders that contain them.
    #[arg(value_name = "FILE")]
    files: Vec<PathBuf>,
    #[command(flatten)]
    keys: VerifierKeys,
    /// The hand's `deck_root` as the service showed it, in hexadecimal or base64. It applies to all files.
    #[arg(long, value_name = "ROOT", value_parser = parse_root)]
    root: Option<Root>,
    /// The file with your secret key, from `cards new-key`. It is used to decrypt sealed cards in evidence files.
    #[arg(long, value_name = "FILE", conflicts_with = "proof")]
    card_key: Option<PathBuf>,
    /// A receipt file from your cutting program, such as `razz-dealer cut`. Repeat the option for each of your devices.
    #[arg(long, value_name = "FILE", conflicts_with = "proof")]
    receipts: Vec<PathBuf>,
    /// Also print each hand's actions, with the time and the caller that the house has signed for each.
    #[arg(long, conflicts_with = "proof")]
    actions: bool,
    /// Check one proof file.
    #[arg(long, value_name = "FILE")]
    proof: Option<PathBuf>,
}

fn parse_root(text: &str) -> Result<Root, String> {
    let bytes = decode_hex_or_base64(text).and_then(|bytes| bytes.try_into().ok());
    bytes.map(Root).ok_or_else(|| "expected the deck_root: 64 hexadecimal digits, or 32 bytes in base64".to_owned())
}

/// The maximum length of a printed error message, in characters.
const MAX_CAUSE_CHARS: usize = 300;

/// Truncates an error message, because it may quote an arbitrarily long part of a file.
fn truncate_error(cause: &dyn Display) -> String {
    cause.to_string().chars().take(MAX_CAUSE_CHARS).collect()
}

/// Checks one proof file, prints the result, and returns the exit code.
fn run_on_proof(path: &Path, root: Option<Root>) -> anyhow::Result<u8> {
    // Put the cause in the message rather than in the error chain, so that a missing file does not get the exit code
    // for an outage.
    let unusable = |cause: &dyn Display| {
        anyhow!("{}", text::escape_for_terminal(&format!("proof {}: {}", path.display(), truncate_error(cause))))
    };

    let bytes = input::read_file_with_limit(path, MAX_PROOF_KIB).map_err(|error| unusable(&error))?;
    let content =
        encoding::decode(&bytes).strict().map_err(|why| unusable(&format!("not a valid proof file: {why}")))?;
    let mut file = ProofFile::read(&content).map_err(|error| {
        let hint = "\nFor evidence, leave out --proof: razz-dealer verify FILE --verifier-key KEY";
        anyhow!("{}{}", unusable(&error), if content.contains(EVIDENCE_FORMAT) { hint } else { "" })
    })?;

    file.root = root.unwrap_or(file.root);
    if let Err(error) = file.verify() {
        say!("{}: {error}", error.name());
        return Ok(FINDING);
    }

    if root.is_none() {
        say!("UNCHECKED: {}", explanation::NEEDS_ROOT);
        return Ok(UNUSABLE);
    }

    say!("PROVED");
    for line in explanation::describe_proof(&file).into_iter().chain(explanation::unchecked_seat_warning(&file)) {
        say!("{line}");
    }
    Ok(CLEAN)
}

/// Checks the files, prints the results, and returns the exit code.
pub(in crate::cli) fn run(args: VerifyArgs) -> anyhow::Result<u8> {
    if let Some(proof) = args.proof {
        return run_on_proof(&proof, args.root);
    }
    let keys = args.keys.load()?;
    let card_secret = args.card_key.as_deref().map(read_secret).transpose()?;
    let receipts = if args.receipts.is_empty() { None } else { Some(read_receipts(&args.receipts)?) };
    let trusted =
        TrustedInputs { keys: &keys, root: args.root, card_secret: card_secret.as_ref(), receipts: receipts.as_ref() };
    Ok(batch::run(&args.files, &args.receipts, trusted, args.actions))
}

/// The start of the `._NAME` files in which macOS stores attributes, in zip files and on other systems' drives.
const APPLE_DOUBLE_MAGIC: [u8; 4] = [0x00, 0x05, 0x16, 0x07];

/// The files found under the given paths, grouped by kind.
#[derive(Default)]
struct InputFiles {
    files: Vec<PathBuf>,
    /// The folders that cannot be listed, or that contain nothing to check.
    errors: Vec<(PathBuf, io::Error)>,
    /// The folder entries that are skipped because they are not JSON files.
    skipped: Vec<PathBuf>,
    /// The `hands-without-receipts.txt` files.
    lists: Vec<PathBuf>,
    receipts: Vec<PathBuf>,
}

impl InputFiles {
    /// Collects the files in `paths`. A path that is not a folder is used as given, since it may be a pipe. When a
    /// folder is searched, the files listed in `receipts` are left out.
    fn collect(paths: &[PathBuf], receipts: &[PathBuf]) -> InputFiles {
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
    path.ends_with(cuts::FILE_NAME) && path.is_file() && !may_be_json(path)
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

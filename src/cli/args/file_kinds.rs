//! Recognises the file types that `razz-dealer` uses, so that a command given the wrong type can suggest the right one.

use std::fs::File;
use std::io::Read;
use std::path::PathBuf;

use clap::ArgMatches;
use zeroize::Zeroizing;

use crate::cli::exit::{UNAVAILABLE, UNUSABLE};
use crate::cli::output::{format_error_chain, replace_error_message, warn};
use crate::evidence::{EVIDENCE_FORMAT, Verifier, saved};
use crate::os;
use crate::text::{encoding, escape_for_terminal};

/// The number of bytes read from the start of a file to detect its type.
const HEAD_BYTES: u16 = 32 * 1024;
const SQLITE_MAGIC: &str = "SQLite format 3";
/// The readers that also accept a folder.
const FOLDER_READERS: [&str; 2] = ["verify", "--checkpoint"];

struct FileKind {
    name: &'static str,
    /// Advice on how to use a file of this kind.
    usage: &'static str,
    /// The options and commands that accept this kind of file. If an option or command accepts several kinds, hints say
    /// that it expects the kind that lists it earliest.
    readers: &'static [&'static str],
    matches: fn(&str) -> bool,
}

const FILE_KINDS: &[FileKind] = &[
    FileKind {
        name: "an SQLite database",
        usage: "give it to --database",
        readers: &["--database"],
        matches: |text| text.starts_with(SQLITE_MAGIC),
    },
    FileKind {
        name: "PHH from `razz-dealer export --format phh`",
        usage: "check it with `razz-dealer replay`",
        readers: &["replay"],
        matches: |text| has_line_starting_with(text, "variant"),
    },
    FileKind {
        name: "PokerStars text",
        usage: "import it into a tracker",
        readers: &[],
        matches: |text| text.starts_with("PokerStars Hand #"),
    },
    FileKind {
        name: "a JSON export",
        usage: "read it with your own programs",
        readers: &[],
        matches: |text| text.starts_with("{\"hand\":{") || (text.starts_with('{') && text.contains("\"rows\":[")),
    },
    FileKind {
        name: "a CSV export",
        usage: "open it in a spreadsheet",
        readers: &[],
        matches: |text| text.starts_with("hand_id,"),
    },
    FileKind {
        name: "the output of `razz-dealer show`",
        usage: "read it as text",
        readers: &[],
        matches: |text| text.starts_with("Hand ") && has_line_starting_with(text, "Razz "),
    },
    FileKind {
        name: "evidence from `razz-dealer evidence`",
        usage: "check it with `razz-dealer verify FILE --verifier-key KEY`",
        readers: &["verify", "--checkpoint"],
        matches: |text| text.contains(EVIDENCE_FORMAT),
    },
    FileKind {
        name: "a proof from `razz-dealer proof`",
        usage: "check it with `razz-dealer verify --proof FILE`",
        readers: &["verify", "--proof"],
        matches: |text| text.contains("razz.proof.v1"),
    },
    FileKind {
        name: "a file of receipts from `razz-dealer cut`",
        usage: "give it to --receipts of `evidence` and `verify`",
        readers: &["--receipts"],
        matches: |text| text.starts_with('{') && text.contains("\"hand_number\"") && text.contains("\"player_id\""),
    },
    FileKind {
        name: "a checkpoint from `razz-dealer tlog checkpoint`",
        usage: "give it to `razz-dealer reconcile --checkpoint`",
        readers: &["--checkpoint"],
        matches: |text| saved::find_checkpoints(text).iter().any(Result::is_ok),
    },
    FileKind {
        name: "a state file from `razz-dealer reconcile --full`",
        usage: "give it to `razz-dealer reconcile --state`",
        readers: &["--state"],
        matches: |text| text.starts_with("{\"razz_audit_state\""),
    },
    FileKind {
        name: "a deck key from `razz-dealer keys new`",
        usage: "give it to --key-file",
        readers: &["--key-file"],
        matches: |text| has_line_starting_with(text, "razz-dealer-key v"),
    },
    FileKind {
        name: "a log key from `razz-dealer tlog new-key`",
        usage: "give it to --tlog-key-file",
        readers: &["--tlog-key-file", "verifier-key"],
        matches: |text| has_line_starting_with(text, "PRIVATE+KEY+"),
    },
    FileKind {
        name: "a verifier key from `razz-dealer tlog verifier-key`",
        usage: "give it to --verifier-key",
        readers: &["--verifier-key", "--old-verifier-key"],
        matches: |text| text.lines().any(|line| line.parse::<Verifier>().is_ok()),
    },
    FileKind {
        name: "a card key from `razz-dealer cards new-key`",
        usage: "give it to `cards open --key` or `verify --card-key`",
        readers: &["--card-key", "open --key"],
        matches: |text| text.len() == 64 && text.bytes().all(|byte| byte.is_ascii_hexdigit()),
    },
    FileKind {
        name: "a token from `razz-dealer tokens issue`",
        usage: "give it to --token-file",
        readers: &["--token-file"],
        matches: |text| text.starts_with("eyJ"),
    },
    FileKind {
        name: "a public key set from `razz-dealer tokens new-key --jwks`",
        usage: "give it to `razz-dealer serve --token-keys`",
        readers: &["--token-keys", "--jwks"],
        matches: |text| text.contains("\"kty\""),
    },
    FileKind {
        name: "a PEM certificate",
        usage: "give it to --ca, --certificate, --client-ca or --tls-certificate",
        readers: &["--ca", "--certificate", "--client-ca", "--tls-certificate"],
        matches: |text| text.contains("-BEGIN CERTIFICATE-"),
    },
    FileKind {
        name: "a PEM private key",
        usage: "give it to `tokens issue --key`, --tls-key or --certificate-key",
        readers: &["issue --key", "invite --key", "--tls-key", "--certificate-key"],
        matches: |text| text.contains("PRIVATE KEY-"),
    },
    FileKind {
        name: "a webhook secret",
        usage: "give it to --webhook-secret-file",
        readers: &["--webhook-secret-file"],
        matches: |text| has_line_starting_with(text, "whsec_"),
    },
    FileKind {
        name: "a configuration file from `razz-dealer config print`",
        usage: "give it to --config",
        readers: &["--config"],
        matches: |text| has_line_starting_with(text, "database =") || has_line_starting_with(text, "listen ="),
    },
];

fn has_line_starting_with(text: &str, start: &str) -> bool {
    text.lines().any(|line| line.starts_with(start))
}

/// The input files given to a command. Each is paired with the option or command that reads it, as listed in
/// [`FileKind::readers`].
#[derive(Default)]
pub(in crate::cli) struct InputFiles(Vec<(&'static str, PathBuf)>);

impl std::fmt::Debug for InputFiles {
    /// Omits the paths, because one of them may be a URL with a password.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Inputs").finish_non_exhaustive()
    }
}

impl InputFiles {
    pub fn from_matches(mut matches: &ArgMatches) -> InputFiles {
        let mut command = "";
        let mut inputs = Vec::new();
        while let Some(subcommand) = matches.subcommand() {
            (command, matches) = subcommand;
        }

        for id in matches.ids().map(clap::Id::as_str) {
            let name = match id {
                "file" | "files" => command.to_owned(),
                "key" => format!("{command} --key"),
                _ => format!("--{}", id.replace('_', "-")),
            };
            let Some(reader) = FILE_KINDS.iter().flat_map(|kind| kind.readers).find(|it| **it == name) else {
                continue;
            };

            for value in matches.try_get_raw(id).ok().flatten().into_iter().flatten() {
                let sqlite = value.to_str().and_then(|url| url.strip_prefix("sqlite:"));
                inputs.push((*reader, sqlite.map_or_else(|| value.into(), PathBuf::from)));
            }
        }
        InputFiles(inputs)
    }

    /// Appends a hint to the command's error for each input file of the wrong kind. If the command returned the exit
    /// code `UNUSABLE` or `UNAVAILABLE` instead of an error, prints the hints.
    pub fn add_hints(&self, outcome: anyhow::Result<u8>) -> anyhow::Result<u8> {
        if let Ok(UNUSABLE | UNAVAILABLE) = outcome {
            self.print_hints();
        }
        outcome.map_err(|error| {
            self.hints().fold(error, |error, hint| {
                replace_error_message(&error, format!("{}\n  {hint}", format_error_chain(&error)))
            })
        })
    }

    /// Prints the file type hints to standard error.
    pub fn print_hints(&self) {
        self.hints().for_each(|hint| warn(&hint));
    }

    fn hints(&self) -> impl Iterator<Item = String> {
        let bad_paths = self.0.iter().filter_map(|(reader, path)| {
            let advice = os::explain_bad_path(path, FOLDER_READERS.contains(reader))?;
            Some(format!("`{reader}`: {advice}"))
        });
        bad_paths.chain(self.wrong_file_kind_hints())
    }

    /// Returns a hint for each input file of the wrong kind. Hints never quote a file's contents.
    fn wrong_file_kind_hints(&self) -> impl Iterator<Item = String> {
        // Inspect only regular files, because a pipe cannot be read twice.
        self.0.iter().filter(|(_, path)| path.is_file()).filter_map(|(reader, path)| {
            let mut head = Zeroizing::new(Vec::with_capacity(HEAD_BYTES.into()));
            File::open(path).ok()?.take(HEAD_BYTES.into()).read_to_end(&mut head).ok()?;
            let text = encoding::decode(&head).text;
            if *reader == "--token-file" && text.trim().is_empty() {
                return Some(format!("`{reader}`: {} is empty", escape_for_terminal(&path.to_string_lossy())));
            }

            let mut kinds = FILE_KINDS.iter().filter(|kind| (kind.matches)(text.trim()));
            if kinds.clone().any(|kind| kind.readers.contains(reader)) {
                return None;
            }

            let FileKind { name, usage, .. } = kinds.next()?;
            let path = path.to_string_lossy();
            let accepted = FILE_KINDS.iter().filter(|kind| kind.readers.contains(reader));
            let expected = accepted.min_by_key(|kind| kind.readers.iter().position(|name| name == reader))?.name;
            Some(format!("`{reader}` expects {expected}. {} is {name}: {usage}", escape_for_terminal(&path)))
        })
    }
}

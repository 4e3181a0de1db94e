//! Checks the rules of the source tree: the dependencies between modules and layers, file locations and file sizes.
//! `planted` tests each rule on a deliberate violation, so that a broken rule is noticed.

mod assertions;
mod layers;
mod planted;
mod source;

use std::fs;
use std::path::Path;

use source::Source;

/// The modules of `src/`, and the modules that each may use.
const ALLOWED_IMPORTS: &[(&str, &[&str])] = &[
    ("engine", &[]),
    ("text", &[]),
    ("world", &[]),
    ("sha256", &[]),
    ("os", &["text", "world"]),
    ("network", &["os"]),
    ("config", &["engine", "os", "text", "network"]),
    ("telemetry", &["os", "text", "world", "network"]),
    ("pb", &["engine"]),
    ("fairness", &["engine", "sha256"]),
    ("ledger", &["engine"]),
    ("identity", &["engine", "ledger", "text"]),
    ("keyfile", &["fairness", "world", "evidence", "os"]),
    ("record", &["engine", "ledger", "pb", "sha256"]),
    ("replay", &["engine", "fairness", "ledger", "record"]),
    ("history", &["engine", "ledger", "record", "replay", "text"]),
    ("evidence", &["engine", "fairness", "ledger", "record", "replay", "pb", "text", "sha256"]),
    ("store", &["engine", "os", "ledger", "record", "telemetry", "world", "evidence", "network"]),
    ("tlog", &["engine", "evidence", "history", "ledger", "record", "replay", "store", "world"]),
    ("reports", &["engine", "ledger", "record", "replay", "store", "tlog", "world"]),
    ("webhooks", &["evidence", "network", "os", "pb", "store", "telemetry", "text", "tlog", "world"]),
    (
        "dealer",
        &[
            "engine",
            "fairness",
            "history",
            "ledger",
            "record",
            "replay",
            "store",
            "telemetry",
            "world",
            "evidence",
            "tlog",
            "reports",
        ],
    ),
    (
        "audit",
        &[
            "engine", "fairness", "ledger", "record", "replay", "store", "text", "evidence", "tlog", "history",
            "reports", "sha256", "world", "pb",
        ],
    ),
    (
        "grpc",
        &[
            "engine",
            "fairness",
            "history",
            "identity",
            "os",
            "ledger",
            "record",
            "replay",
            "dealer",
            "audit",
            "store",
            "telemetry",
            "pb",
            "text",
            "world",
            "evidence",
            "tlog",
            "reports",
            "network",
            "sha256",
        ],
    ),
    ("client", &["engine", "os", "pb", "network"]),
    ("cutter", &["client", "engine", "evidence", "fairness", "ledger", "pb", "record", "world"]),
    ("lists", &["pb", "text"]),
    (
        "console",
        &["client", "engine", "evidence", "identity", "ledger", "lists", "pb", "telemetry", "text", "world", "network"],
    ),
    (
        "lab",
        &[
            "engine", "fairness", "ledger", "record", "store", "dealer", "grpc", "client", "history", "pb", "text",
            "world", "cutter", "os",
        ],
    ),
    (
        "restore",
        &[
            "engine", "fairness", "ledger", "record", "store", "dealer", "grpc", "client", "history", "pb", "text",
            "world", "os", "evidence", "tlog", "sha256",
        ],
    ),
    ("cli", ALL),
    ("main", ALL),
    ("lib", ALL),
    ("internal", ALL),
];
const ALL: &[&str] = &["all"];

/// The only file in which the dealer may create a record.
const RECORD_CREATOR: &str = "src/dealer/state/upgrade.rs";

/// The folders whose code reads for a caller.
const CALL_HANDLERS: [&str; 3] = ["src/grpc/services/", "src/dealer/query/", "src/dealer/view/"];

/// Words that must not occur in the listed modules. A word is an identifier, or a prefix followed by `*`. `std::x`
/// matches that module of the standard library, also inside a group of imports.
const BANNED_WORDS: &[(&[&str], &[&str])] = &[
    (
        &["engine", "fairness", "ledger", "record", "replay", "sha256", "text"],
        &["tokio*", "async*", "await", "std::time", "std::fs", "std::net", "std::env", "HashMap", "HashSet", "serde*"],
    ),
    (&["evidence"], &["tokio*", "async*", "await", "std::time", "std::fs", "std::net", "std::env"]),
    (&["console"], &["from_already_escaped*", "push_already_escaped"]),
    (&["engine"], &["f32", "f64"]),
    (&["grpc"], &["sqlite", "SqliteStore", "postgres", "PostgresStore"]),
];

/// Words that may occur only in the listed modules. `lib` re-exports the crates whose types are in the public API.
const RESTRICTED_WORDS: &[(&[&str], &[&str])] = &[
    (&["grpc", "client", "pb", "telemetry", "lib"], &["tonic*"]),
    (&["grpc", "client", "pb", "lib"], &["tower"]),
    (&["store", "lib"], &["sqlx*"]),
    (
        &["os"],
        &[
            "std::os",
            "rustix",
            "signal_hook",
            "winapi*",
            "windows_*",
            "target_os",
            "unix",
            "UnixListener",
            "UnixStream",
        ],
    ),
    (&["telemetry", "lib"], &["opentelemetry*"]),
];

/// A string that begins with one of these words, followed by more text, is SQL.
const SQL: &[&str] = &[
    "SELECT", "INSERT", "UPDATE", "DELETE", "CREATE", "DROP", "ALTER", "PRAGMA", "BEGIN", "COMMIT", "ROLLBACK", "WITH",
    "ATTACH", "VACUUM",
];

/// The files and folders that may be at the top of the repository.
const TOP: &[&str] = &[
    "Cargo.toml",
    "Cargo.lock",
    "LICENSE-MIT",
    "LICENSE-APACHE",
    "CHANGELOG.md",
    "README.md",
    "SECURITY.md",
    "proto",
    "src",
    "migrations",
    "deploy",
    "docs",
    "tests",
    ".clippy.toml",
    ".rustfmt.toml",
    ".cargo",
    ".ci",
    ".github",
    ".gitattributes",
    ".gitignore",
];

/// The lint that confines clocks and randomness to `world`. It is concatenated so that this file passes its own check.
const WORLD_LINT: &str = concat!("disallowed", "_methods");

/// Folders that are specific to one developer's machine.
const LOCAL_FOLDERS: &[&str] =
    &[concat!("/ho", "me/"), concat!("/ro", "ot/"), concat!("/tm", "p/"), concat!("/wo", "rk/")];

const FILE_LINES: usize = 700;
const MAIN_LINES: usize = 60;
const LINE_CHARS: usize = 120;

/// Returns the top-level module of a file in `src/`, and the nesting depth of the file's own module.
fn top_module(path: &str) -> Option<(&str, usize)> {
    let inner = path.strip_prefix("src/")?.strip_suffix(".rs")?;
    let inner = inner.trim_suffix("/mod");
    let depth = if ["lib", "main"].contains(&inner) { 0 } else { inner.split('/').count() };
    Some((inner.split('/').next()?, depth))
}

/// Returns all violations of the dependency rules in a source file.
fn dependency_violations(path: &str, text: &str) -> Vec<(usize, String)> {
    let Some((module, depth)) = top_module(path) else { return Vec::new() };
    let Some((_, allowed)) = ALLOWED_IMPORTS.iter().find(|(name, _)| *name == module) else {
        return vec![(1, format!("{module} is missing from ALLOWED_IMPORTS"))];
    };

    let source = Source::read(text);
    let mut violations = Vec::new();
    if *allowed != ALL {
        let foreign =
            source.modules_used(depth).into_iter().filter(|(_, named)| *named != module && !allowed.contains(named));
        violations.extend(foreign.map(|(line, named)| (line, format!("{module} may not import {named}"))));
    }

    if let Some(at) =
        text.lines().position(|line| line.contains("ChainedRecord::next") || line.contains("Sealed::next"))
        && module == "dealer"
        && path != RECORD_CREATOR
    {
        violations.push((at + 1, "create records with State::chain, which checks their format".to_owned()));
    }

    // The reads of another task are confirmed only if they are added to those of the call.
    if CALL_HANDLERS.iter().any(|folder| path.starts_with(folder)) {
        let untracked = (1..).zip(text.lines()).filter(|(_, it)| it.contains("spawn(") && !it.contains("CallReads"));
        violations.extend(untracked.map(|(line, _)| (line, "a call's task needs CallReads::current()".to_owned())));
    }

    let banned = BANNED_WORDS.iter().filter(|(modules, _)| modules.contains(&module));
    let restricted = RESTRICTED_WORDS.iter().filter(|(modules, _)| !modules.contains(&module));
    for word in banned.chain(restricted).flat_map(|(_, words)| *words) {
        violations.extend(source.first_use(word).map(|line| (line, format!("{word} is not allowed in {module}"))));
    }

    for (line, text) in source.texts.iter().filter(|_| module != "store") {
        let mut words = text.split_whitespace();
        if words.next().is_some_and(|word| SQL.contains(&word)) && words.next().is_some() {
            violations.push((*line, "SQL is allowed only in the store".to_owned()));
        }
    }
    violations
}

/// Returns all violations of the size and location rules in a file.
fn size_violations(path: &str, text: &str) -> Vec<(usize, String)> {
    let mut violations = Vec::new();
    // Blank lines do not count, so that the limit is no reason to leave them out.
    let lines = text.lines().filter(|line| !line.is_empty()).count();
    let limit = if path == "src/main.rs" { MAIN_LINES } else { FILE_LINES };
    // A frozen release is generated, and its folder is named after its commit.
    let folder = path.strip_prefix("tests/compat/releases/").and_then(|rest| rest.split_once('/'));
    let is_frozen = folder.is_some_and(|(name, _)| name.len() == 7 && name.chars().all(|c| c.is_ascii_hexdigit()));
    let is_tool_output = is_frozen || path.starts_with("docs/schema/");
    let kind = Path::new(path).extension().and_then(|kind| kind.to_str()).unwrap_or("script");
    if ["rs", "proto", "sql", "hand", "script"].contains(&kind) && lines > limit && !is_tool_output {
        violations.push((lines, format!("{lines} lines, at most {limit} are allowed")));
    }

    for (number, line) in (1..).zip(text.lines()) {
        let length = line.chars().count();
        // A string in JSON cannot be wrapped.
        let is_data = path.starts_with("tests/fuzz/inputs/") || path == "docs/api/openapi.json";
        let is_free = is_tool_output || is_data || ["lock", "md"].contains(&kind);
        if !is_free && length > LINE_CHARS {
            violations.push((number, format!("{length} characters, at most {LINE_CHARS} are allowed")));
        }

        if kind == "rs" && path != "src/world/mod.rs" && line.contains(WORLD_LINT) {
            violations.push((number, "only src/world/mod.rs may read a clock or draw random numbers".to_owned()));
        }

        for folder in LOCAL_FOLDERS {
            // A match in the middle of a path is a different folder.
            let inside = |before: &str| before.ends_with(|c: char| c.is_alphanumeric() || "._-})".contains(c));
            if line.match_indices(folder).any(|(at, _)| !inside(&line[..at])) {
                violations.push((number, format!("{folder} is specific to one machine")));
            }
        }
    }
    violations
}

fn violations(path: &str, text: &str) -> Vec<String> {
    let all = dependency_violations(path, text)
        .into_iter()
        .chain(layers::import_violations(path, text))
        .chain(assertions::bare_code_violations(path, text))
        .chain(size_violations(path, text));
    all.map(|(line, what)| format!("{path}:{line}: {what}")).collect()
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("this is tests/tidy")
}

/// Whether `name` is build output or a file left by a run or a file manager. Git ignores these too.
fn is_generated(name: &str) -> bool {
    [".git", "target", "node_modules", "gen", "__pycache__", ".venv", "venv"].contains(&name)
        || [".DS_Store", "Thumbs.db", "desktop.ini"].contains(&name)
        || name.starts_with("._")
        || name.starts_with("razz-dealer.db")
        || name.starts_with("mutants.out")
        || name.ends_with(".rs.bk")
}

/// Whether `name` is a file that the manual's examples leave at the top level. Git ignores these too.
fn is_from_an_example(name: &str) -> bool {
    name == "hand.json" || [".pem", ".token", ".key"].iter().any(|end| name.ends_with(end))
}

fn names_in(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).expect("the folder can be listed");
    let name = |entry: std::io::Result<fs::DirEntry>| entry.expect("is listed").file_name().into_string();
    let mut names: Vec<String> = entries.map(|entry| name(entry).expect("a name in UTF-8")).collect();
    names.retain(|name| !(is_generated(name) || folder == root() && is_from_an_example(name)));
    names.sort();
    names
}

/// Adds the path and content of every text file under `folder` to `found`.
fn collect_files(folder: &str, found: &mut Vec<(String, String)>) {
    // Skip unknown top-level files, such as an editor's settings, so that they do not fail `cargo test`.
    for name in names_in(&root().join(folder)).into_iter().filter(|name| !folder.is_empty() || TOP.contains(&&**name)) {
        let path = if folder.is_empty() { name } else { format!("{folder}/{name}") };
        if root().join(&path).is_dir() {
            collect_files(&path, found);
        } else if let Ok(text) = fs::read_to_string(root().join(&path)) {
            found.push((path, text));
        }
    }
}

#[test]
fn modules_follow_the_dependency_rules() {
    let mut found = Vec::new();
    collect_files("", &mut found);

    let mut all: Vec<String> = found.iter().flat_map(|(path, text)| violations(path, text)).collect();
    all.extend(layers::method_violations(&found));
    all.extend(layers::circle_violations(&found));
    for (name, _) in ALLOWED_IMPORTS {
        if !found.iter().any(|(path, _)| top_module(path).is_some_and(|(module, _)| module == *name)) {
            all.push(format!("tests/tidy/tidy.rs: the module {name} of the table is not in src"));
        }
    }

    assert!(all.is_empty(), "\n{}\n", all.join("\n"));
}

#[test]
#[ignore = "needs a clean checkout: tests/run"]
fn repository_root_contains_only_allowed_files() {
    let unlisted: Vec<String> = names_in(root()).into_iter().filter(|name| !TOP.contains(&name.as_str())).collect();
    assert!(unlisted.is_empty(), "these do not belong at the top level: {unlisted:?}");
}

#[test]
fn client_library_versions_match_the_service() {
    let read = |path: &str| fs::read_to_string(root().join(path)).expect("the file");
    let manifest = read("Cargo.toml");
    let version = manifest.lines().find_map(|line| line.strip_prefix("version = ")).expect("a version");
    let lines = [
        ("proto/pyproject.toml", format!("version = {version}")),
        ("proto/package.json", format!("\"version\": {version},")),
    ];

    for (path, expected) in lines {
        assert!(read(path).lines().any(|line| line.trim() == expected), "{path} needs the line: {expected}");
    }
}

#[test]
#[ignore = "needs git: tests/run"]
fn checkout_with_autocrlf_has_the_same_bytes() {
    let paths = ["deploy/Dockerfile", "deploy/collect-image-files", "migrations/sqlite/0001_streams.sql", "tests/run"];
    for path in paths {
        let mut git = std::process::Command::new("git");
        git.args(["-c", "core.autocrlf=true", "cat-file", "--filters", &format!("HEAD:{path}")]).current_dir(root());
        let checked_out = git.output().expect("git");

        assert!(checked_out.status.success() && !checked_out.stdout.contains(&b'\r'), "{path}");
    }
}

//! The rules of the source tree: which module or floor may use which, what belongs where, and how long a file may be.
//! Each rule is also tested on a deliberate breach, so a rule that no longer works is noticed.

mod floors;
mod planted;
mod source;

use std::fs;
use std::path::Path;

use source::Source;

/// The modules of `src/`, and the modules that each may name. [`ARCHITECTURE`] shows the same table.
const WALLS: &[(&str, &[&str])] = &[
    ("engine", &[]),
    ("input", &[]),
    ("text", &[]),
    ("world", &[]),
    ("sha256", &[]),
    ("postgres_url", &[]),
    ("trust", &["input"]),
    ("https", &["trust"]),
    ("config", &["input", "text", "postgres_url"]),
    ("telemetry", &["input", "text", "world", "trust"]),
    ("pb", &["engine"]),
    ("fairness", &["engine", "sha256"]),
    ("ledger", &["engine"]),
    ("identity", &["engine", "ledger"]),
    ("keyfile", &["fairness", "world", "evidence"]),
    ("record", &["engine", "ledger", "pb", "sha256"]),
    ("replay", &["engine", "fairness", "ledger", "record"]),
    ("history", &["engine", "ledger", "record", "replay", "text"]),
    ("evidence", &["engine", "fairness", "ledger", "record", "replay", "pb", "text", "sha256"]),
    ("store", &["engine", "input", "ledger", "record", "telemetry", "world", "evidence", "postgres_url", "trust"]),
    ("tlog", &["engine", "evidence", "history", "ledger", "record", "replay", "store", "world"]),
    ("reports", &["engine", "ledger", "record", "replay", "store", "tlog", "world"]),
    ("webhooks", &["evidence", "https", "input", "pb", "store", "telemetry", "text", "tlog", "world"]),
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
            "reports", "sha256",
        ],
    ),
    (
        "grpc",
        &[
            "engine",
            "fairness",
            "history",
            "identity",
            "input",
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
            "https",
        ],
    ),
    ("client", &["engine", "input", "pb", "trust"]),
    ("cutter", &["client", "engine", "evidence", "fairness", "ledger", "pb", "record", "world"]),
    ("lists", &["pb", "text"]),
    ("console", &["client", "engine", "evidence", "identity", "ledger", "lists", "pb", "text", "world"]),
    (
        "lab",
        &[
            "engine", "fairness", "ledger", "record", "store", "dealer", "grpc", "client", "history", "pb", "text",
            "world", "cutter",
        ],
    ),
    ("cli", ALL),
    ("main", ALL),
    ("lib", ALL),
];
const ALL: &[&str] = &["all"];

/// The only place where the dealer makes a record.
const FORMAT_GATE: &str = "src/dealer/state/upgrade.rs";

const ARCHITECTURE: &str = "docs/architecture.md";

/// Words that must not occur in these modules. A word is a whole identifier, or its start before `*`; `std::x` is that
/// module of the standard library, however it is named.
const BANS: &[(&[&str], &[&str])] = &[
    (
        &["engine", "fairness", "ledger", "record", "replay", "sha256", "text"],
        &["tokio*", "async*", "await", "std::time", "std::fs", "std::net", "std::env", "HashMap", "HashSet", "serde*"],
    ),
    (&["evidence"], &["tokio*", "async*", "await", "std::time", "std::fs", "std::net", "std::env"]),
    (&["console"], &["PreEscaped"]),
    (&["engine"], &["f32", "f64"]),
    (&["grpc"], &["sqlite", "SqliteStore", "postgres", "PostgresStore"]),
];

/// Words that may occur in these modules only.
const HOMES: &[(&[&str], &[&str])] = &[
    (&["grpc", "client", "pb", "telemetry"], &["tonic*"]),
    (&["grpc", "client", "pb"], &["tower"]),
    (&["store"], &["sqlx*"]),
    (&["telemetry"], &["opentelemetry*"]),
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
    ".gitignore",
];

/// The lint that keeps clocks and randomness in the world; joined from parts, so that this file does not contain the
/// name.
const WORLD_LINT: &str = concat!("disallowed", "_methods");

/// Folders that exist only on somebody's machine.
const MACHINE: &[&str] = &[concat!("/ho", "me/"), concat!("/ro", "ot/"), concat!("/tm", "p/"), concat!("/wo", "rk/")];

const FILE_LINES: usize = 400;
const MAIN_LINES: usize = 60;
const LINE_CHARS: usize = 120;

/// The module of a file in `src/`, and how deep in modules the file is.
fn module(path: &str) -> Option<(&str, usize)> {
    let inner = path.strip_prefix("src/")?.strip_suffix(".rs")?;
    let inner = inner.strip_suffix("/mod").unwrap_or(inner);
    let depth = if ["lib", "main"].contains(&inner) { 0 } else { inner.split('/').count() };
    Some((inner.split('/').next()?, depth))
}

/// All breaches of the walls in a source file.
fn wall_breaches(path: &str, text: &str) -> Vec<(usize, String)> {
    let Some((module, depth)) = module(path) else { return Vec::new() };
    let Some((_, may)) = WALLS.iter().find(|(name, _)| *name == module) else {
        return vec![(1, format!("{module} is a module that the table of walls does not have"))];
    };
    let source = Source::read(text);
    let mut breaches = Vec::new();
    if *may != ALL {
        let foreign =
            source.modules_named(depth).into_iter().filter(|(_, named)| *named != module && !may.contains(named));
        breaches.extend(foreign.map(|(line, named)| (line, format!("{module} may not name {named}"))));
    }
    if let Some(at) = text.lines().position(|line| line.contains("Sealed::next"))
        && module == "dealer"
        && path != FORMAT_GATE
    {
        breaches.push((at + 1, "make records with State::chain, which checks their format".to_owned()));
    }
    let banned = BANS.iter().filter(|(modules, _)| modules.contains(&module));
    let homeless = HOMES.iter().filter(|(modules, _)| !modules.contains(&module));
    for word in banned.chain(homeless).flat_map(|(_, words)| *words) {
        breaches.extend(source.uses(word).map(|line| (line, format!("{word} may not stand in {module}"))));
    }
    for (line, text) in source.texts.iter().filter(|_| module != "store") {
        let mut words = text.split_whitespace();
        if words.next().is_some_and(|word| SQL.contains(&word)) && words.next().is_some() {
            breaches.push((*line, "SQL stands in the store only".to_owned()));
        }
    }
    breaches
}

/// All breaches of the rules of size and place in a file.
fn size_breaches(path: &str, text: &str) -> Vec<(usize, String)> {
    let mut breaches = Vec::new();
    let lines = text.lines().count();
    let limit = if path == "src/main.rs" { MAIN_LINES } else { FILE_LINES };
    // What a script has recorded of a release, in a folder with the name of its commit.
    let folder = path.strip_prefix("tests/compat/").and_then(|rest| rest.split_once('/'));
    let is_frozen = folder.is_some_and(|(name, _)| name.len() == 7 && name.chars().all(|c| c.is_ascii_hexdigit()));
    let kind = Path::new(path).extension().and_then(|kind| kind.to_str()).unwrap_or("script");
    if ["rs", "proto", "sql", "hand", "script"].contains(&kind) && lines > limit && !is_frozen {
        breaches.push((lines, format!("{lines} lines, at most {limit} are allowed")));
    }
    for (number, line) in (1..).zip(text.lines()) {
        let length = line.chars().count();
        let is_free = is_frozen || ["lock", "md"].contains(&kind) || path.starts_with("tests/fuzz/inputs/");
        if !is_free && length > LINE_CHARS {
            breaches.push((number, format!("{length} characters, at most {LINE_CHARS} are allowed")));
        }
        if kind == "rs" && path != "src/world.rs" && line.contains(WORLD_LINT) {
            breaches.push((number, "only src/world.rs may read a clock or draw at random".to_owned()));
        }
        for folder in MACHINE {
            // In the middle of a path it is another folder.
            let inside = |before: &str| before.ends_with(|c: char| c.is_alphanumeric() || "._-})".contains(c));
            if line.match_indices(folder).any(|(at, _)| !inside(&line[..at])) {
                breaches.push((number, format!("{folder} is a folder of somebody's machine")));
            }
        }
    }
    breaches
}

fn breaches(path: &str, text: &str) -> Vec<String> {
    let all = wall_breaches(path, text)
        .into_iter()
        .chain(floors::import_breaches(path, text))
        .chain(size_breaches(path, text));
    all.map(|(line, what)| format!("{path}:{line}: {what}")).collect()
}

/// The walls as [`ARCHITECTURE`] shows them.
fn walls_in_markdown() -> String {
    let mut table = "| module | may use |\n| --- | --- |\n".to_owned();
    for (module, may) in WALLS {
        let names: Vec<String> = may.iter().map(|name| format!("`{name}`")).collect();
        let names = if *may == ALL { "all".to_owned() } else { names.join(", ") };
        table += &["| `", module, "` | ", if names.is_empty() { "nothing" } else { &names }, " |\n"].concat();
    }
    table
}

fn root() -> &'static Path {
    Path::new(env!("CARGO_MANIFEST_DIR")).ancestors().nth(2).expect("this is tests/tidy")
}

/// Files that git ignores too: build output and files left by a run.
fn is_by_product(name: &str) -> bool {
    [".git", "target", "node_modules", "gen", "__pycache__", ".venv", "venv"].contains(&name)
        || name.starts_with("razz-dealer.db")
        || name.starts_with("mutants.out")
        || name.ends_with(".rs.bk")
}

/// Files that the examples of the manual leave at the top. Git ignores them too.
fn is_from_an_example(name: &str) -> bool {
    name == "hand.json" || [".pem", ".token", ".key"].iter().any(|end| name.ends_with(end))
}

fn names_in(folder: &Path) -> Vec<String> {
    let entries = fs::read_dir(folder).expect("the folder can be listed");
    let name = |entry: std::io::Result<fs::DirEntry>| entry.expect("is listed").file_name().into_string();
    let mut names: Vec<String> = entries.map(|entry| name(entry).expect("a name in UTF-8")).collect();
    names.retain(|name| !(is_by_product(name) || folder == root() && is_from_an_example(name)));
    names.sort();
    names
}

/// Every text file of the repository: its path from the root, and its text.
fn files(folder: &str, found: &mut Vec<(String, String)>) {
    // Other files at the top, such as the settings of an editor, are no reason for `cargo test` to fail.
    for name in names_in(&root().join(folder)).into_iter().filter(|name| !folder.is_empty() || TOP.contains(&&**name)) {
        let path = if folder.is_empty() { name } else { format!("{folder}/{name}") };
        if root().join(&path).is_dir() {
            files(&path, found);
        } else if let Ok(text) = fs::read_to_string(root().join(&path)) {
            found.push((path, text));
        }
    }
}

#[test]
fn the_walls_stand() {
    let mut found = Vec::new();
    files("", &mut found);
    let mut all: Vec<String> = found.iter().flat_map(|(path, text)| breaches(path, text)).collect();
    all.extend(floors::method_breaches(&found));
    for (name, _) in WALLS {
        if !found.iter().any(|(path, _)| module(path).is_some_and(|(module, _)| module == *name)) {
            all.push(format!("tests/tidy/tidy.rs: the module {name} of the table is not in src"));
        }
    }
    assert!(all.is_empty(), "\n{}\n", all.join("\n"));
}

#[test]
#[ignore = "needs a clean checkout: tests/run"]
fn the_top_level_holds_nothing_else() {
    let strangers: Vec<String> = names_in(root()).into_iter().filter(|name| !TOP.contains(&name.as_str())).collect();
    assert!(strangers.is_empty(), "these do not belong at the top level: {strangers:?}");
}

#[test]
fn the_manual_shows_the_walls() {
    let page = fs::read_to_string(root().join(ARCHITECTURE)).unwrap_or_default();
    let shown =
        page.split_once("<!-- dependencies -->").and_then(|(_, rest)| rest.split_once("<!-- /dependencies -->"));
    let expected = walls_in_markdown();
    let shown = shown.map(|(table, _)| table.trim());
    assert!(
        shown == Some(expected.trim()),
        "{ARCHITECTURE} must hold, between <!-- dependencies --> and <!-- /dependencies -->:\n\n{expected}"
    );
}

#[test]
fn the_client_libraries_have_the_version_of_the_service() {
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

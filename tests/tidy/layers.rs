//! Checks that the parts of a large module use only parts in lower layers.

use std::collections::{BTreeMap, BTreeSet};

use super::source::Source;

/// The layers of each folder, from the bottom up. A module may use only lower layers, not others in its own layer.
/// Capitalised names are items of the folder's `mod.rs`. For example, the layers below `Dealer` may not use that type.
#[rustfmt::skip]
pub const LAYERS: &[(&str, &[&str])] = &[
    ("src/dealer", &[
        "turn", "error", "cancel", "limits", "state", "view", "Dealer", "watch", "command query", "jobs",
    ]),
    ("src/audit", &["data", "context", "checks", "replay", "run", "entry state"]),
    ("src/engine", &["values", "rules", "pots", "hand", "table view"]),
    ("src/grpc", &[
        "json methods", "net", "convert", "status", "access", "layers", "services", "in_process server site", "echo",
    ]),
    ("src/console", &[
        "Access Console http steps verify", "assets guard", "context", "html suggestions",
        "cases currencies layout", "forms pages", "routes",
    ]),
    ("src/console/pages/table", &[
        "backfill facts form mucked", "missed_turn", "action_bar", "play regions", "page",
    ]),
    ("src/cli", &[
        "exit", "named output signals bytes console_server", "args progress", "admin audit lab office play serve",
        "Cli Command", "help", "parse shell",
    ]),
    ("src/store", &["interface", "shared", "postgres sqlite", "loss restore_lock"]),
    ("src/store/interface", &[
        "error state", "confirmations currencies deck_keys hand_lists lease log reports stamps webhooks writable",
        "catch_up commit link", "staff", "tournaments", "audit",
        "lists", "parts", "store", "confirm months",
    ]),
    ("src/store/postgres", &[
        "clock error settings values warnings", "link", "schema", "migrate notify read snapshot write", "PostgresStore",
        "audit catch_up currencies deck_keys lease log reports staff stamps store tournaments wallet_lists webhooks",
    ]),
];

/// Returns the module path of a file or folder in `src/`.
fn module_path(path: &str) -> Vec<&str> {
    let path = path.trim_suffix(".rs");
    path.trim_suffix("/mod").split('/').skip(1).collect()
}

fn layer_of(layers: &[&str], name: &str) -> Option<usize> {
    layers.iter().position(|layer| layer.split(' ').any(|part| part == name))
}

/// Returns the child module of `folder` that contains a Rust file, or `None` for the folder's own `mod.rs`.
fn child_module<'a>(path: &'a str, folder: &str) -> Option<&'a str> {
    path.strip_prefix(folder)?.strip_prefix('/')?.strip_suffix(".rs")?.split('/').next().filter(|part| *part != "mod")
}

/// Returns the imports in a file that are not from a lower layer.
pub fn import_violations(path: &str, text: &str) -> Vec<(usize, String)> {
    let mut violations = Vec::new();
    for (folder, layers) in LAYERS {
        let Some(own) = child_module(path, folder) else { continue };
        let Some(own_layer) = layer_of(layers, own) else {
            violations.push((1, format!("{own} has no layer in {folder}: add it to tests/tidy/layers.rs")));
            continue;
        };

        for (line, used) in Source::read(text).paths(&module_path(path)) {
            let used: Vec<&str> = used.iter().map(String::as_str).collect();
            let Some(&[name, ..]) = used.strip_prefix(&module_path(folder)[..]) else { continue };
            match layer_of(layers, name) {
                Some(layer) if layer < own_layer || name == own => {}
                Some(_) => violations.push((line, format!("{own} may not use {name}, which is not in a lower layer"))),
                None => violations.push((line, format!("import {name} from its layer, not through {folder}/mod.rs"))),
            }
        }
    }
    violations
}

/// The absolute paths that each file uses, by the path of its module.
type Imports = BTreeMap<Vec<String>, Vec<Vec<String>>>;

fn read_imports(files: &[(String, String)]) -> Imports {
    let sources = files.iter().filter(|(path, _)| path.strip_circumfix("src/", ".rs").is_some());
    let read = |(path, text): &(String, String)| {
        let module = module_path(path);
        let mut text = text.replace("pub(in crate::", "pub(in ");
        // A parent imports from its children by relative paths.
        let children = text.lines().filter_map(|line| line.strip_suffix(';')?.rsplit_once("mod "));
        for child in children.map(|(_, child)| child.to_owned()).collect::<Vec<_>>() {
            text = text.replace(&format!("use {child}::"), &format!("use crate::{}::{child}::", module.join("::")));
        }
        let used = Source::read(&text).paths(&module).into_iter().map(|(_, path)| path).collect();
        (module.into_iter().map(str::to_owned).collect(), used)
    };
    sources.map(read).collect()
}

/// Returns the module whose file defines the item at `path`, which a parent may have re-exported.
fn find_owner<'a>(imports: &'a Imports, path: &[String]) -> Option<&'a [String]> {
    let (module, used) = (1..=path.len()).rev().find_map(|length| imports.get_key_value(&path[..length]))?;
    let name = path.get(module.len());
    match used.iter().find(|source| source.last() == name && source.len() > module.len() + 1) {
        Some(source) if *source != path => find_owner(imports, source),
        _ => Some(module),
    }
}

/// Finds the imports that form a circle of files.
///
/// A module may share its types with the files that it is split into. So its imports from them do not count, except in
/// `src/audit`, where no check needs that.
pub fn circle_violations(files: &[(String, String)]) -> Vec<String> {
    let imports = read_imports(files);
    let mut arrows = BTreeSet::new();
    for (from, used) in &imports {
        let counts = |to: &&[String]| to != from && (!to.starts_with(from) || from[0] == "audit");
        let targets = used.iter().filter_map(|path| find_owner(&imports, path));
        arrows.extend(targets.filter(counts).map(|to| (&from[..], to)));
    }

    // An import is part of no circle if none leads to it, or none continues it.
    loop {
        let count = arrows.len();
        let (sources, targets): (BTreeSet<_>, BTreeSet<_>) = arrows.iter().copied().unzip();
        arrows.retain(|(from, to)| targets.contains(from) && sources.contains(to));
        if arrows.len() == count {
            break;
        }
    }
    let describe = |(from, to): &(&[String], &[String])| {
        format!("src/{}: its import of src/{} is part of a circle, or lies between two", from.join("/"), to.join("/"))
    };
    arrows.iter().map(describe).collect()
}

/// Returns the lines inside `impl TYPE` blocks, with their numbers. This relies on rustfmt's layout.
fn impl_lines<'a>(text: &'a str, of: &str) -> impl Iterator<Item = (usize, &'a str)> {
    let start = format!("impl {of} {{");
    let mut is_inside = false;
    (1..).zip(text.lines()).filter(move |(_, line)| {
        is_inside = *line == start || (is_inside && *line != "}");
        is_inside
    })
}

/// Finds calls of `Dealer` methods that are not in a lower layer, and methods that a higher layer adds to `State`.
/// Neither needs an import, so the check of imports would miss them.
pub fn method_violations(files: &[(String, String)]) -> Vec<String> {
    let (folder, layers) = LAYERS[0];
    let files: Vec<_> =
        files.iter().filter_map(|(path, text)| Some((path, child_module(path, folder)?, text))).collect();

    let mut methods = Vec::new();
    for (_, part, text) in &files {
        let names = impl_lines(text, "Dealer").filter_map(|(_, line)| line.split_once(" fn ")?.1.split_once('('));
        methods.extend(names.map(|(name, _)| (name, *part)));
    }

    let mut violations = Vec::new();
    for (path, own, text) in &files {
        if let Some((line, _)) = impl_lines(text, "State").next().filter(|_| *own != "state") {
            violations.push(format!("{path}:{line}: only state may add methods to State"));
        }

        let not_below =
            methods.iter().filter(|(_, part)| part != own && layer_of(layers, part) >= layer_of(layers, own));
        for (name, part) in not_below {
            let calls = |line: &str, on: &[&str]| on.iter().any(|on| line.contains(&format!("{on}{name}(")));
            let on_self = impl_lines(text, "Dealer").filter(|(_, line)| calls(line, &["self.", "self).", "Self::"]));
            let on_dealer =
                (1..).zip(text.lines()).filter(|(_, line)| calls(line, &["dealer.", "dealer).", "Dealer::"]));
            let lines = on_self.chain(on_dealer).map(|(line, _)| line);
            violations
                .extend(lines.map(|line| format!("{path}:{line}: {own} may not call {name}, which is in {part}")));
        }
    }
    violations
}

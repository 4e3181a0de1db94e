//! Tests that each rule detects a planted violation, and accepts code that only resembles one.

use super::layers::{circle_violations, method_violations};
use super::{LOCAL_FOLDERS, WORLD_LINT, violations};

fn assert_detected(path: &str, text: &str, what: &str) {
    let all = violations(path, text);
    assert!(all.iter().any(|violation| violation.contains(what)), "{path}: {text}\nnot found: {what}, but {all:?}");
}

#[test]
fn forbidden_module_import_is_detected() {
    // Each case has a file's path, its text and a part of the expected message.
    let plants = [
        (
            "src/ledger.rs",
            "use crate::engine::Hand;\nuse crate::store::Store;",
            "src/ledger.rs:2: ledger may not import store",
        ),
        (
            "src/store/sqlite.rs",
            "use crate::{\n    ledger::Account,\n    grpc,\n};",
            "sqlite.rs:3: store may not import grpc",
        ),
        ("src/store/sqlite.rs", "use crate::{ledger::{Account, Transfer}, dealer::{self}};", "may not import dealer"),
        ("src/fairness/order.rs", "fn f() -> crate::world::World { todo() }", "may not import world"),
        ("src/audit/checks/chips.rs", "use crate::audit::replay::job::ReplayJob;", "checks may not use replay"),
        ("src/fairness/order.rs", "use super::super::world::World;", "may not import world"),
        ("src/fairness/order.rs", "use self::super::super::world::World;", "may not import world"),
        ("src/fairness/mod.rs", "use super::{engine::Card, world::World};", "may not import world"),
        ("src/fairness/mod.rs", "mod tests { use super::super::world::World; }", "may not import world"),
        ("src/engine/hand.rs", "use crate::{engine::Card, store::Store};", "engine may not import store"),
        ("src/world/mod.rs", "pub(in crate::cli) fn f() {}", "may not import cli"),
        ("src/world/mod.rs", "use crate::*;", "may not import *"),
        ("src/world/mod.rs", "use crate as house;", "may not import the whole crate"),
        ("src/world/mod.rs", "use crate::{self as house};", "may not import self"),
        ("src/world/mod.rs", "use razz_dealer::engine::Card;", "may not import the whole crate"),
        ("src/world/mod.rs", "use super as house;", "may not import the whole crate"),
        ("src/store/mod.rs", "use self::{super::dealer::Dealer};", "may not import the whole crate"),
        ("src/parlour.rs", "", "parlour is missing from ALLOWED_IMPORTS"),
    ];

    for (path, text, what) in plants {
        assert_detected(path, text, what);
    }
}

#[test]
fn task_whose_reads_would_not_be_confirmed_is_detected() {
    assert_detected("src/grpc/services/export/mod.rs", "fn f() { tokio::spawn(read()); }", "needs CallReads");
}

#[test]
fn comparison_of_only_the_status_code_is_detected() {
    let plants = [
        "assert_eq!(status.code(), Code::Unavailable);",
        "let code = result.map_err(|status| status.code());\nassert_eq!(code, Err(Code::Unavailable));",
        "assert_eq!(status.code(), Code::Aborted);\n\n\nassert_eq!(reason(&other), \"HAND_CHANGED\");",
    ];

    for text in plants {
        assert_detected("tests/service/api/money.rs", text, "money.rs:1: compare more than the status code");
    }
}

#[test]
fn import_from_higher_layer_is_detected() {
    // Each case has a path in `src/dealer`, the file's text and a part of the expected message.
    let plants = [
        ("state/cache.rs", "\nuse crate::dealer::view::show;", "cache.rs:2: state may not use view"),
        ("state/cache.rs", "use super::super::watch::Hub;", "state may not use watch"),
        ("state/mod.rs", "use super::{error::DealerError, jobs::Round};", "state may not use jobs"),
        ("state/mod.rs", "mod tests { use super::super::jobs; }", "state may not use jobs"),
        ("view/show.rs", "fn f(dealer: &crate::dealer::Dealer) {}", "view may not use Dealer"),
        (
            "query/hands.rs",
            "use crate::{dealer::{state::{A as B, C,}, command::execute}};",
            "query may not use command",
        ),
        ("command/hands.rs", "use crate::dealer::query::Lobby;", "command may not use query"),
        ("error.rs", "use super::state::State;", "error may not use state"),
        ("watch/hub.rs", "use crate::dealer::TableRequest;", "import TableRequest from its layer"),
        ("watch/hub.rs", "use crate::dealer::*;", "import * from its layer"),
        ("attic/mod.rs", "", "attic has no layer in src/dealer"),
    ];

    for (path, text, what) in plants {
        assert_detected(&format!("src/dealer/{path}"), text, what);
    }
}

#[test]
fn method_call_into_higher_layer_is_detected() {
    let play =
        ("src/dealer/command/hands.rs".to_owned(), "impl Dealer {\n    pub async fn play(&self) {}\n}".to_owned());
    // Each case has a path in `src/dealer`, the file's text and a part of the message, if it is a violation.
    let plants = [
        ("query/hands.rs", "impl Dealer {\n    fn f(&self) { self.play() }\n}", Some("2: query may not call play")),
        ("watch/hub.rs", "fn f(dealer: &Dealer) { dealer.play() }", Some("1: watch may not call play")),
        ("view/show.rs", "impl State {\n}", Some("1: only state may add methods to State")),
        ("jobs/clock.rs", "impl Dealer {\n    fn f(&self) { self.play() }\n}", None),
        ("watch/hub.rs", "impl Hub {\n    fn f(&self) { self.play() }\n}", None),
    ];

    for (path, text, what) in plants {
        let all = method_violations(&[play.clone(), (format!("src/dealer/{path}"), text.to_owned())]);

        match what {
            Some(what) => assert!(all.iter().any(|it| it.contains(what)), "{path}: {text}\n{all:?}"),
            None => assert!(all.is_empty(), "{path}: {text}\n{all:?}"),
        }
    }
}

#[test]
fn import_circle_is_detected() {
    // Each case has a folder, the texts of its three files, and the number of imports in their circle.
    let plants = [
        ("grpc/net", ["", "use super::two::Two;", "use crate::grpc::net::one::One;"], 2),
        ("grpc/net", ["mod one;\npub use one::One;", "use super::two::Two;", "use super::One;"], 2),
        ("grpc/net", ["mod one;\nuse one::One;", "use super::two::Two;", "use super::Shared;"], 0),
        ("audit/checks", ["mod one;\nuse one::One;", "use super::two::Two;", "use super::Shared;"], 3),
        ("audit/checks", ["mod one;\nuse one::One;", "use super::two::Two;", "mod tests { use super::*; }"], 0),
    ];

    for (folder, texts, count) in plants {
        let paths = ["mod", "one", "two"].map(|name| format!("src/{folder}/{name}.rs"));
        let all = circle_violations(&paths.into_iter().zip(texts.map(str::to_owned)).collect::<Vec<_>>());

        assert_eq!(all.len(), count, "{folder}: {texts:?}: {all:?}");
    }
}

#[test]
fn banned_word_is_detected() {
    // Each case has a file's path, its text and a part of the expected message.
    let plants = [
        ("src/engine/hand.rs", "\nlet share: f64 = pot;", "hand.rs:2: f64 is not allowed in engine"),
        ("src/engine/hand.rs", "let share = 1f32;", "f32 is not allowed in engine"),
        ("src/fairness/order.rs", "use std::collections::{BTreeMap, HashMap};", "HashMap is not allowed in fairness"),
        ("src/ledger.rs", "use std::{fmt, time::Duration};", "std::time is not allowed in ledger"),
        ("src/record/mod.rs", "let now = std::time::now();", "std::time is not allowed in record"),
        ("src/ledger.rs", "async fn think() {}", "async* is not allowed in ledger"),
        ("src/engine/card.rs", "#[derive(serde::Serialize)]", "serde* is not allowed in engine"),
        ("src/record/mod.rs", "use tokio_stream::Stream;", "tokio* is not allowed in record"),
        ("src/dealer/mod.rs", "use tonic_types::Status;", "tonic* is not allowed in dealer"),
        ("src/dealer/mod.rs", "ChainedRecord::next(&stream, tip, bytes)", "create records with State::chain"),
        ("src/dealer/mod.rs", "Sealed::next(&stream, tip, bytes)", "create records with State::chain"),
        ("src/cli/mod.rs", "use sqlx::Row;", "sqlx* is not allowed in cli"),
        ("src/grpc/mod.rs", "use crate::store::sqlite::SqliteStore;", "sqlite is not allowed in grpc"),
        ("src/audit/mod.rs", "let q =\n    \"SELECT 1\";", "src/audit/mod.rs:2: SQL is allowed only in the store"),
        ("src/audit/mod.rs", "let q = r#\"\n  UPDATE heads SET \"seq\" = 1\"#;", "SQL is allowed only in the store"),
    ];

    for (path, text, what) in plants {
        assert_detected(path, text, what);
    }
}

#[test]
fn oversized_file_or_line_is_detected() {
    assert_detected("src/main.rs", &"//\n\n".repeat(61), "61 lines, at most 60");
    assert_detected("tests/rules/low.rs", &"//\n\n".repeat(701), "701 lines, at most 700");
    assert_detected("proto/razz/dealer/v1/types.proto", &"//\n\n".repeat(701), "701 lines, at most 700");
    assert_detected(".ci/run", &"x".repeat(121), "121 characters, at most 120");
}

#[test]
fn exemption_from_the_clock_lint_is_detected() {
    assert_detected(
        "src/cli/mod.rs",
        &format!("#![allow(clippy::{WORLD_LINT})]"),
        "only src/world/mod.rs may read a clock",
    );
}

#[test]
fn machine_specific_path_is_detected() {
    for folder in LOCAL_FOLDERS {
        assert_detected("README.md", &format!("Look into `{folder}dealer`."), "is specific to one machine");
    }
}

#[test]
fn code_that_only_resembles_a_violation_passes() {
    let innocent = [
        ("src/ledger.rs", "// crate::store\n/* crate::store /* crate::grpc */ */ use crate::engine::{Hand, Seat};"),
        (
            "src/ledger.rs",
            "/// [`crate::store`]\nlet text = \"crate::store \\\" crate::grpc\"; let r = r#\"crate::\"x\"#;",
        ),
        ("src/fairness/order.rs", "pub(crate) fn f<'a>(c: &'a str) -> char { '\"' } pub(super) fn g() { h('\\'') }"),
        ("src/fairness/order.rs", "use super::seal::{self, open}; mod tests { use super::super::seal; }"),
        ("src/engine/hand.rs", "pub(super) use super::values::Card; let text = \"f64\"; // HashMap, f32"),
        ("src/store/sqlite.rs", "let text = \"SELECT seq FROM heads\";"),
        ("src/cli/mod.rs", "use crate::{dealer, grpc, store}; let text = \"Select a table, UPDATE it\";"),
        ("src/dealer/mod.rs", "use std::collections::HashMap; async fn f() { tokio::spawn(g()).await }"),
        (
            "src/dealer/jobs/clock.rs",
            "use crate::dealer::{Dealer, state::State}; use super::tasks; use crate::store::A;",
        ),
        ("src/dealer/state/mod.rs", "pub(in crate::dealer) use super::limits; mod tests { use super::*; }"),
        ("tests/rules/low.rs", "use razz_dealer::engine::Low;"),
        ("tests/service/api/money.rs", "assert_eq!((status.code(), reason(&status)), (Code::Aborted, expected));"),
        ("tests/binary/main.rs", "let denied = Code::PermissionDenied;\nassert_eq!(output.status.code(), Some(2));"),
        ("Cargo.lock", "a line may be as long as it likes"),
    ];

    for (path, text) in innocent {
        let all = violations(path, text);
        assert!(all.is_empty(), "{path}: {text}\n{all:?}");
    }

    // The folder's name may be in the middle of another path.
    assert_eq!(violations("README.md", &format!("deploy{}x", LOCAL_FOLDERS[0])), Vec::<String>::new());
}

//! Tests the proof files that `proof` writes for real hands. The Rust and Python verifiers must agree on them.

use std::fs;
use std::path::Path;
use std::process::Command;

use razz_dealer::internal::client::Client;
use razz_dealer::internal::engine::Action;
use razz_dealer::pb;
use support::command::{OutputWithTimeout, ServeProcess, run};
use support::requests::{TABLE, UNKNOWN_ID, act, create, deal, deposit, open_deck, player, settings, take_seat};

/// Runs both verifiers on every file in `folder` and checks that they agree. Returns each file's name and verdict,
/// which is the first word of the output.
fn verify_folder(folder: &Path, root: Option<&str>) -> Vec<(String, String)> {
    let verifier = support::root().join("docs/examples/verify_proof.py");
    let mut names: Vec<_> = fs::read_dir(folder).expect("lists").map(|entry| entry.expect("a file").path()).collect();
    names.sort();

    let mut found = Vec::new();
    for path in names {
        let text = path.display().to_string();
        let root = root.map_or_default(|root| vec!["--root", root]);
        let ours = run(&[&["verify", "--proof", &text], &root[..]].concat());
        let python = Command::new("python3")
            .arg("-BS")
            .arg(&verifier)
            .args(["--proof", &text])
            .args(&root)
            .output_with_timeout();
        let python = String::from_utf8(python.expect("python3 is needed for this test").stdout).expect("UTF-8");

        let word = |text: &str| text.split([':', '\n']).next().unwrap_or_default().to_owned();
        assert_eq!(word(&ours.out), word(&python), "{text}: {} {} and {python}", ours.out, ours.err);
        found.push((path.file_name().expect("a name").to_string_lossy().into_owned(), word(&ours.out)));
    }
    found
}

/// Plays a hand on a real dealer process, whose decks use only the operating system's entropy. Verifies the proof files
/// from the API, and then the proof built from the stored records alone.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Python: tests/run"]
async fn proof_files_verify_in_rust_and_python() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("x.db");
    let serve = ServeProcess::start(&path);
    let mut client = serve.client().await;
    let create = create(TABLE, settings(pb::RulesPreset::Pokerstars));
    client.tables.create_table(create).await.expect("a table");
    for number in 1..=3 {
        client.wallets.deposit(deposit(number, 500)).await.expect("a deposit");
        client.tables.take_seat(take_seat(number, 200)).await.expect("a seat");
    }
    let hand = client.dealer.deal(deal(1)).await.expect("dealt").into_inner().hand.expect("a hand");
    let root: String = hand.deck_root.iter().map(|byte| format!("{byte:02x}")).collect::<Vec<_>>().concat();
    let id = hand.hand_id.clone();
    play_out(&mut client, hand).await;

    // No option of `serve` chooses the cards.
    let help = run(&["serve", "--help"]).out;
    assert!(["--seed", "--deck", "--script", "--entropy"].iter().all(|option| !help.contains(option)), "{help}");

    // Write the proofs of a player's cards and of the whole deck, and verify them.
    let addr = serve.addr().to_string();
    let out = folder.path().join("proofs");
    let place = out.display().to_string();
    let own = player(1);
    let proof = |hand: &str, more: &[&str]| {
        run(&[&["proof", "--connect", &addr, "--hand", hand, "--out", &place], more].concat())
    };
    let ended = proof(&id, &["--player", &own]);
    assert_eq!(ended.code, Some(0), "{}{}", ended.out, ended.err);
    assert!(ended.out.starts_with(&format!("root {root}\n")), "{}", ended.out);
    let opening = ["--deck", "--auditor", "board", "--reason", "a test"];
    let ended = proof(&id, &opening);
    assert_eq!(ended.code, Some(0), "{}{}", ended.out, ended.err);
    // The deck is not opened again if its file already exists.
    assert_eq!(proof(&id, &opening).code, Some(2));

    let found = verify_folder(&out, Some(&root));
    assert!(found.len() > 8 && found.iter().all(|(_, word)| word == "PROVED"), "{found:?}");
    assert!(found.iter().any(|(name, _)| name == "deck.json"));

    // If some of the files already exist, `proof` leaves them unchanged and does not write the others. It also fails
    // for a hand that the dealer does not know.
    let one = fs::read_dir(&out).expect("a folder").next().expect("a file").expect("an entry").path();
    let aside = folder.path().join("aside.json");
    fs::rename(&one, &aside).expect("moved");
    let again = proof(&id, &["--player", &own]);
    assert!(again.code == Some(2) && again.err.contains("already exists"), "{}", again.err);
    assert!(!one.exists(), "a part of the proofs was written");
    fs::rename(&aside, &one).expect("moved back");
    let none = proof(UNKNOWN_ID, &[]);
    assert_eq!(none.code, Some(2), "{}", none.err);

    let opened = client.audits.open_deck(open_deck(&id)).await.expect("opened").into_inner();
    let commitment = opened.commitment.expect("a commitment");
    assert!(!commitment.scripted && commitment.seed.len() == 32, "the deck came from the operating system");
    assert_eq!(serve.terminate(), Some(0));

    // The records alone prove the cards that were face up, without the key file.
    let alone = folder.path().join("alone");
    let url = path.display().to_string();
    let place = alone.display().to_string();
    fs::remove_file(format!("{url}.key")).expect("no key is needed");
    let ended = run(&["proof", "--database", &url, "--hand", &id, "--out", &place]);
    assert_eq!(ended.code, Some(0), "{}{}", ended.out, ended.err);
    assert_eq!(verify_folder(&alone, Some(&root)), [("hand.json".to_owned(), "PROVED".to_owned())]);
    let place = folder.path().join("none").display().to_string();
    assert_eq!(run(&["proof", "--database", &url, "--hand", UNKNOWN_ID, "--out", &place]).code, Some(2));

    fs::copy(alone.join("hand.json"), out.join("hand.json")).expect("copied");
    check_tampered_proofs(&out, &root);
}

async fn play_out(client: &mut Client, mut hand: pb::Hand) {
    while let Some(turn) = &hand.turn {
        let action = turn.legal_actions.iter().map(pb::LegalAction::action);
        let non_fold = action.into_iter().find(|legal| *legal != pb::ActionType::Fold).expect("more than to fold");
        let act = pb::ActRequest { action: non_fold.into(), ..act(&hand, turn.seat, Action::Fold) };
        hand = client.dealer.act(act).await.expect("acted").into_inner().hand.expect("a hand");
    }
}

type Change<'a> = Box<dyn Fn(&mut serde_json::Value) + 'a>;

/// Tampers with each part of a real hand's proofs, and checks that both verifiers return the expected error code.
fn check_tampered_proofs(folder: &Path, root: &str) {
    let out = tempfile::tempdir().expect("a folder");
    let load = |name: &str| -> serde_json::Value {
        serde_json::from_str(&fs::read_to_string(folder.join(name)).expect("a proof")).expect("JSON")
    };
    let card = fs::read_dir(folder).expect("lists").map(|entry| entry.expect("a file").file_name());
    let card = card.map(|name| name.to_string_lossy().into_owned()).find(|name| name.starts_with("card-"));
    let card = load(&card.expect("a card"));
    let hand = load("hand.json");
    let deck = load("deck.json");
    let flip = |text: &serde_json::Value| {
        let text = text.as_str().expect("a text");
        let first = if text.starts_with('0') { "1" } else { "0" };
        serde_json::json!(format!("{first}{}", &text[1..]))
    };
    let other_card = |text: &serde_json::Value| serde_json::json!(if *text == "Ac" { "Ad" } else { "Ac" });

    // Each case has a name, the proof, the change to it, and the verdict.
    let cases: Vec<(&str, &serde_json::Value, Change<'_>, &str)> = vec![
        ("root", &card, Box::new(|json| json["root"] = flip(&json["root"])), "ROOT_MISMATCH"),
        ("salt", &card, Box::new(|json| json["salt"] = flip(&json["salt"])), "ROOT_MISMATCH"),
        ("card", &card, Box::new(|json| json["card"] = other_card(&json["card"])), "ROOT_MISMATCH"),
        ("path", &card, Box::new(|json| json["path"][3] = flip(&json["path"][3])), "ROOT_MISMATCH"),
        (
            "position",
            &card,
            Box::new(|json| json["position"] = serde_json::json!(json["position"].as_u64().expect("a number") ^ 1)),
            "ROOT_MISMATCH",
        ),
        ("position beyond", &card, Box::new(|json| json["position"] = serde_json::json!(52)), "POSITION_BEYOND"),
        (
            "hand",
            &card,
            Box::new(|json| json["hand_id"] = serde_json::json!(uuid::Uuid::from_u128(2).to_string())),
            "ROOT_MISMATCH",
        ),
        ("multiproof node", &hand, Box::new(|json| json["nodes"][0] = flip(&json["nodes"][0])), "ROOT_MISMATCH"),
        (
            "multiproof salt",
            &hand,
            Box::new(|json| json["cards"][1]["salt"] = flip(&json["cards"][1]["salt"])),
            "ROOT_MISMATCH",
        ),
        (
            "multiproof short",
            &hand,
            Box::new(|json| drop(json["nodes"].as_array_mut().expect("a list").pop())),
            "MISSING_NODES",
        ),
        ("seed", &deck, Box::new(|json| json["seed"] = flip(&json["seed"])), "ORDER_MISMATCH"),
        ("order", &deck, Box::new(|json| json["order"].as_array_mut().expect("a list").swap(3, 4)), "ORDER_MISMATCH"),
        ("deck root", &deck, Box::new(|json| json["root"] = flip(&json["root"])), "ROOT_MISMATCH"),
    ];

    for (name, proof, change, _) in &cases {
        let mut changed = (*proof).clone();
        change(&mut changed);
        fs::write(out.path().join(name), changed.to_string()).expect("written");
    }

    let found = verify_folder(out.path(), None);
    for (name, .., expected) in &cases {
        let word = found.iter().find(|(found, _)| found == name).map(|(_, word)| word.as_str());
        assert_eq!(word, Some(*expected), "{name}");
    }

    // A root passed with `--root` takes precedence over the root in the file.
    let wrong_roots = found.iter().filter(|(name, _)| name.contains("root")).count();
    let with_root = verify_folder(out.path(), Some(root));
    assert_eq!(with_root.iter().filter(|(name, word)| name.contains("root") && word == "PROVED").count(), wrong_roots);
}

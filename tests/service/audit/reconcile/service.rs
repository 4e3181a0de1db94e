//! Tests `reconcile --connect`, and how the command chooses its database and key file.

use razz_dealer::evidence::{Checkpoint, Head};
use razz_dealer::pb;
use razz_dealer::pb::audit_service_server::{AuditService, AuditServiceServer};
use support::command::{Ended, Running, Serve, command, lines_in_time, run};
use support::wait::{InTime, PATIENCE};
use tokio::sync::mpsc;
use tonic::codegen::tokio_stream::wrappers::ReceiverStream;
use tonic::transport::server::TcpIncoming;
use tonic::{Request, Response, Status};

use super::asked::ends;
use super::checkpoints::file;
use super::owner::{Owner, history, signer};

/// Writes a key file with the key that encrypts the forged decks, and returns its path.
pub fn key_file(folder: &std::path::Path) -> String {
    let path =
        file(folder, "deck.key", &format!("razz-dealer-key v1 {} {}\n", support::house::key(1).id(), "01".repeat(32)));
    std::fs::set_permissions(&path, std::os::unix::fs::PermissionsExt::from_mode(0o600)).expect("a private file");
    path
}

fn with_variable(name: &str, value: &str, args: &[&str]) -> Ended {
    let mut command = command(args);
    command.env(name, value);
    Running::spawn(command).ended(PATIENCE)
}

#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn a_service_gives_the_same_output() {
    let (mut owner, folder) = (Owner::of_server().await, tempfile::tempdir().expect("a folder"));
    let (url, keys, honest) = (owner.url(), key_file(folder.path()), owner.books(&history()));
    let (kept, key) = (file(folder.path(), "kept", &owner.sign(&honest).await), signer(1).verifier().to_string());
    let mut steps = history();
    steps.remove(11);
    let forged = owner.books(&steps);
    owner.run(&forged.write_records(owner.dialect())).await;
    let serve = ["serve", "--listen", "127.0.0.1:0", "--log-json", "--database", &url, "--key-file", &keys];
    let serve = Serve::spawn(command(&serve));
    let address = serve.addr().to_string();

    // The output says how much of the log the reports cover, so wait until they have caught up.
    crate::reports::compare::counted(&mut serve.client().await).await;

    let cases: [(&[&str], &str); 4] = [
        (&[], "not checked: 2 decks: no --key-file was given\n"),
        (&["--json"], r#""hand_number":1"#),
        (&["--checkpoint", &kept, "--verifier-key", &key], "confirming 21 of 21 leaves\n"),
        (&["--key-file", &keys], "\nchecked: 2 decks\n"),
    ];
    for (options, words) in cases {
        let direct = run(&[&["reconcile", "--database", &url], options].concat());
        let asked = [&["reconcile", "--connect", &address], options].concat();
        let asked = with_variable("RAZZ_DATABASE", "sqlite:missing.db", &asked);
        ends(&asked, 1, &[words]);
        assert_eq!(asked.out, direct.out);
    }
    ends(&run(&["reconcile", "--connect", &address, "--database", &url]), 2, &["not both"]);
    ends(&run(&["reconcile"]), 2, &["--database", "--connect"]);
    assert_eq!(serve.terminate(), Some(0));
    ends(&run(&["reconcile", "--connect", &address]), 3, &[&address]);
}

#[tokio::test]
async fn only_keys_that_are_asked_for_must_be_readable() {
    let (mut owner, folder) = (Owner::of_file().await, tempfile::tempdir().expect("a folder"));
    let (url, books) = (owner.url(), owner.books(&history()));
    owner.write(&books, &books, &books).await;
    let reconcile = ["reconcile", "--database", &url];
    let with = |more: &[&str]| run(&[&reconcile, more].concat());
    ends(&with(&["--key-file", &key_file(folder.path())]), 0, &["\nchecked: 3 decks\n"]);
    ends(&with(&["--key-file", "missing.key"]), 2, &["missing.key"]);
    ends(&with_variable("RAZZ_KEY_FILE", "", &reconcile), 0, &["not checked: 3 decks"]);
    ends(&with(&["--check-decks"]), 2, &["add --key-file"]);
    ends(&with_variable("RAZZ_KEY_FILE", "missing.key", &reconcile), 0, &["missing.key", "not checked: 3 decks"]);
}

type Answer = Result<pb::ReconcileResponse, Status>;

/// A mock service that ignores the request, just as release 0.1.0 ignores newer fields. The test supplies the
/// responses.
struct Released(mpsc::UnboundedSender<mpsc::Sender<Answer>>);

#[tonic::async_trait]
impl AuditService for Released {
    type ReconcileStream = ReceiverStream<Answer>;

    async fn open_deck(&self, _: Request<pb::OpenDeckRequest>) -> Result<Response<pb::OpenDeckResponse>, Status> {
        Err(Status::unimplemented("not needed here"))
    }

    async fn reconcile(&self, _: Request<pb::ReconcileRequest>) -> Result<Response<Self::ReconcileStream>, Status> {
        let (sender, answers) = mpsc::channel(1);
        self.0.send(sender).expect("the test waits");
        Ok(Response::new(ReceiverStream::new(answers)))
    }
}

#[tokio::test(flavor = "multi_thread")]
async fn a_slow_and_old_service_gives_progress_and_no_false_verdict() {
    let incoming = TcpIncoming::bind("127.0.0.1:0".parse().expect("an address")).expect("a port");
    let (address, (sender, mut calls)) =
        (incoming.local_addr().expect("an address").to_string(), mpsc::unbounded_channel());
    tokio::spawn(
        tonic::transport::Server::builder().serve_with_incoming(AuditServiceServer::new(Released(sender)), incoming),
    );
    let folder = tempfile::tempdir().expect("a folder");
    let kept = file(folder.path(), "kept", &Checkpoint::sign(Head::default(), &[signer(1)]).expect("a note"));
    let key = signer(1).verifier().to_string();
    let mut command = command(&["reconcile", "--connect", &address, "--checkpoint", &kept, "--verifier-key", &key]);
    let mut child = command.spawn().expect("the command starts");

    let answers = calls.recv().in_time("a call").await.expect("a call");
    let progress = pb::ReconcileResponse { records_checked: 5, records_total: 9, ..pb::ReconcileResponse::default() };
    answers.send(Ok(progress.clone())).await.expect("sent");
    let mut errors = lines_in_time(child.stderr.take().expect("piped"));
    assert!(errors.any(|line| line == "razz-dealer: checked 5 of about 9 records"));
    let last = pb::ReconcileResponse { summary: Some(pb::ReconcileSummary::default()), ..progress };
    answers.send(Ok(last)).await.expect("sent");
    assert!(errors.any(|line| line.contains("too old to check checkpoints")));
    let ended = Running::from(child).ended(PATIENCE);
    assert_eq!(ended.code, Some(2));
    assert!(ended.out.starts_with("not checked: the log, checkpoints and decks"));
    assert!(ended.out.contains("not checked: actors, time-outs, scripted decks, and the columns of lists"));
}

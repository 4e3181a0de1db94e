//! Tests `reconcile --connect`, and how the command chooses its database and key file.

use razz_dealer::pb;
use razz_dealer::pb::audit_service_server::{AuditService, AuditServiceServer};
use support::command::{Process, RunOutput, ServeProcess, command, lines_with_timeout, run};
use support::wait::{TIMEOUT, WithTimeout};
use tokio::sync::mpsc;
use tonic::codegen::tokio_stream::wrappers::ReceiverStream;
use tonic::transport::server::TcpIncoming;
use tonic::{Request, Response, Status};

use super::checkpoints::write_file;
use super::command_and_rpc::assert_exit;
use super::owner::{DbOwner, history, signer, step};

/// Writes a key file with the key that encrypts the forged decks, and returns its path.
pub fn write_key_file(folder: &std::path::Path) -> String {
    let path = write_file(
        folder,
        "deck.key",
        &format!("razz-dealer-key v1 {} {}\n", support::test_dealer::sealing_key(1).id(), "01".repeat(32)),
    );
    std::fs::set_permissions(&path, std::os::unix::fs::PermissionsExt::from_mode(0o600)).expect("a private file");
    path
}

pub fn run_with_env(name: &str, value: &str, args: &[&str]) -> RunOutput {
    let mut command = command(args);
    command.env(name, value);
    Process::spawn(command).finish(TIMEOUT)
}

#[tokio::test]
#[ignore = "needs Postgres: tests/run"]
async fn remote_and_direct_reconcile_print_the_same_output() {
    let mut owner = DbOwner::postgres().await;
    let folder = tempfile::tempdir().expect("a folder");
    let url = owner.url();
    let keys = write_key_file(folder.path());
    let honest = owner.books(&history());
    let checkpoint = write_file(folder.path(), "kept", &owner.write_and_sign(&honest).await);
    let key = signer(1).verifier().to_string();

    let mut steps = history();
    steps.remove(step::HAND_AT_SECOND_TABLE);
    let forged = owner.books(&steps);
    owner.run(&forged.records_sql(owner.dialect())).await;

    let serve = ["serve", "--listen", "127.0.0.1:0", "--log-json", "--database", &url, "--key-file", &keys];
    let serve = ServeProcess::spawn(command(&serve));
    let address = serve.addr().to_string();

    // The output says how much of the log the reports cover, so wait until they have caught up.
    crate::reports::compare::wait_for_reports(&mut serve.client().await).await;

    let cases: [(&[&str], &str); 4] = [
        (&["--check-decks=false"], "not checked: 2 decks: no --key-file was given\n"),
        (&["--json", "--key-file", &keys], r#""hand_number":1"#),
        (&["--checkpoint", &checkpoint, "--verifier-key", &key, "--key-file", &keys], "confirming 21 of 21 leaves\n"),
        (&["--key-file", &keys], "\nchecked: 2 decks\n"),
    ];

    for (options, words) in cases {
        let direct = run(&[&["reconcile", "--database", &url], options].concat());
        let remote = [&["reconcile", "--connect", &address], options].concat();
        let remote = run_with_env("RAZZ_DATABASE", "sqlite:missing.db", &remote);

        assert_exit(&remote, 1, &[words]);
        assert_eq!(remote.out, direct.out);
    }

    // Exactly one source must be given, and a service that is down has its own exit code.
    assert_exit(
        &run(&["reconcile", "--connect", &address, "--database", &url]),
        2,
        &["--database conflicts with --connect"],
    );
    assert_exit(&run(&["reconcile"]), 2, &["--database", "--connect"]);

    assert_eq!(serve.terminate(), Some(0));
    assert_exit(&run(&["reconcile", "--connect", &address]), 3, &[&address]);
}

#[tokio::test]
async fn reconcile_fails_if_an_explicit_key_file_is_unreadable() {
    let mut owner = DbOwner::sqlite().await;
    let folder = tempfile::tempdir().expect("a folder");
    let url = owner.url();
    let books = owner.books(&history());
    owner.write(&books, &books, &books).await;
    let reconcile = ["reconcile", "--database", &url];
    let with = |more: &[&str]| run(&[&reconcile, more].concat());

    assert_exit(&with(&["--key-file", &write_key_file(folder.path())]), 0, &["\nchecked: 3 decks\n"]);
    assert_exit(&with(&["--key-file", "missing.key"]), 2, &["missing.key"]);
    assert_exit(&run_with_env("RAZZ_KEY_FILE", "", &reconcile), 0, &["not checked: 3 decks"]);
    assert_exit(&with(&["--check-decks"]), 2, &["add --key-file"]);
    assert_exit(&run_with_env("RAZZ_KEY_FILE", "missing.key", &reconcile), 0, &["missing.key", "not checked: 3 decks"]);
}

type ReconcileResult = Result<pb::ReconcileResponse, Status>;

/// A mock service that ignores the request. The test supplies the responses.
struct MockAuditService(mpsc::UnboundedSender<mpsc::Sender<ReconcileResult>>);

#[tonic::async_trait]
impl AuditService for MockAuditService {
    type ReconcileStream = ReceiverStream<ReconcileResult>;

    async fn open_deck(&self, _: Request<pb::OpenDeckRequest>) -> Result<Response<pb::OpenDeckResponse>, Status> {
        Err(Status::unimplemented("not needed here"))
    }

    async fn list_deck_openings(
        &self,
        _: Request<pb::ListDeckOpeningsRequest>,
    ) -> Result<Response<pb::ListDeckOpeningsResponse>, Status> {
        Err(Status::unimplemented("not needed here"))
    }

    async fn get_hand_records(
        &self,
        _: Request<pb::GetHandRecordsRequest>,
    ) -> Result<Response<pb::GetHandRecordsResponse>, Status> {
        Err(Status::unimplemented("not needed here"))
    }

    async fn list_table_changes(
        &self,
        _: Request<pb::ListTableChangesRequest>,
    ) -> Result<Response<pb::ListTableChangesResponse>, Status> {
        Err(Status::unimplemented("not needed here"))
    }

    async fn reconcile(&self, _: Request<pb::ReconcileRequest>) -> Result<Response<Self::ReconcileStream>, Status> {
        let (sender, responses) = mpsc::channel(1);
        self.0.send(sender).expect("the test waits");
        Ok(Response::new(ReceiverStream::new(responses)))
    }
}

/// Starts a [`MockAuditService`]. Returns its address, and for each call a sender of the responses.
fn start_mock_service() -> (String, mpsc::UnboundedReceiver<mpsc::Sender<ReconcileResult>>) {
    let incoming = TcpIncoming::bind("127.0.0.1:0".parse().expect("an address")).expect("a port");
    let address = incoming.local_addr().expect("an address").to_string();
    let (sender, calls) = mpsc::unbounded_channel();
    tokio::spawn(
        tonic::transport::Server::builder()
            .serve_with_incoming(AuditServiceServer::new(MockAuditService(sender)), incoming),
    );
    (address, calls)
}

/// Runs `reconcile --connect` with `options` against a service that answers with `response`.
pub async fn reconcile_with_response(response: pb::ReconcileResponse, options: &[&str]) -> RunOutput {
    let (address, mut calls) = start_mock_service();
    let process = Process::spawn(command(&[&["reconcile", "--connect", &address], options].concat()));
    let responses = calls.recv().with_timeout("a call").await.expect("a call");
    responses.send(Ok(response)).await.expect("sent");
    process.finish(TIMEOUT)
}

#[tokio::test(flavor = "multi_thread")]
async fn reconcile_shows_progress_and_needs_the_coverage_to_pass() {
    let (address, mut calls) = start_mock_service();
    let mut command = command(&["reconcile", "--connect", &address]);
    // Progress is printed only to the log of a service.
    command.env("KUBERNETES_SERVICE_HOST", "127.0.0.1");
    let mut child = command.spawn().expect("the command starts");

    let responses = calls.recv().with_timeout("a call").await.expect("a call");
    let progress = pb::ReconcileResponse { records_checked: 5, records_total: 9, ..pb::ReconcileResponse::default() };
    responses.send(Ok(progress.clone())).await.expect("sent");
    let mut errors = lines_with_timeout(child.stderr.take().expect("piped"));
    assert!(
        errors.any(
            |line| line.starts_with("razz-dealer: checked 5 of about 9 records, about ") && line.ends_with(" left")
        )
    );

    let last = pb::ReconcileResponse { summary: Some(pb::ReconcileSummary::default()), ..progress };
    responses.send(Ok(last)).await.expect("sent");
    assert!(errors.any(|line| line.contains("no complete summary")));

    let ended = Process::from(child).finish(TIMEOUT);
    assert_eq!((ended.code, ended.out.as_str()), (Some(2), ""));
}

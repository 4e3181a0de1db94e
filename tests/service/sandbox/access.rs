//! Tests that only a platform may script hands, and only in a sandbox.

use std::net::SocketAddr;
use std::path::Path;

use prost::Message;
use razz_dealer::internal::identity::Role;
use support::codec::RawCodec;
use support::command::{ServeProcess, command};
use support::errors::{assert_error, describe_error};
use support::wait::{TIMEOUT, WithTimeout};
use tonic::codegen::tokio_stream;
use tonic::{Request, Status};
use tonic_reflection::pb::v1::ServerReflectionRequest;
use tonic_reflection::pb::v1::server_reflection_client::ServerReflectionClient;
use tonic_reflection::pb::v1::server_reflection_request::MessageRequest;

use super::process::send_http;
use super::{Sandbox, TWO_SEATS, channel, script};
use crate::identity::auth_server::{issue_token, signing_key};

const SCRIPT_HAND: &str = "/razz.dealer.v1.SandboxService/ScriptHand";
const UNKNOWN: &str = "/razz.dealer.v1.UnknownService/Unknown";

fn serve(folder: &Path, args: &[&str]) -> ServeProcess {
    let mut serve = command(&["serve", "--listen", "127.0.0.1:0", "--log-json", "--http-json"]);
    serve.args(args).current_dir(folder);
    ServeProcess::spawn(serve)
}

/// Sends a valid script for a table that does not exist, and returns the error.
async fn script_error(address: SocketAddr, path: &str, role: Option<Role>) -> Status {
    let mut request = Request::new(script(1, TWO_SEATS).encode_to_vec());
    if let Some(role) = role {
        let bearer = format!("Bearer {}", issue_token(&signing_key(1), &[role], "ann", 3600));
        request.metadata_mut().insert("authorization", bearer.parse().expect("a header"));
    }

    let mut grpc = tonic::client::Grpc::new(channel(address));
    grpc.ready().await.expect("connected");
    grpc.unary(request, path.parse().expect("a path"), RawCodec).await.expect_err("a refusal")
}

#[tokio::test]
async fn script_hand_requires_sandbox_and_platform_role() {
    let folder = tempfile::tempdir().expect("a folder");
    let keys = serde_json::json!({ "keys": [signing_key(1).public()] });
    std::fs::write(folder.path().join("keys.json"), keys.to_string()).expect("written");
    let sandbox = Sandbox::spawn(command(&["sandbox", "--token-keys", "keys.json"]).current_dir(folder.path()));
    let real = serve(folder.path(), &["--token-keys", "keys.json"]);

    for role in Role::every().map(|(role, _)| Some(role)).chain([None]) {
        // Only the platform gets far enough to learn that the table does not exist.
        let expected = match role {
            None => "Unauthenticated NOT_AUTHENTICATED",
            Some(Role::Platform) => "NotFound TABLE_NOT_FOUND",
            Some(_) => "PermissionDenied NOT_ALLOWED cause=ROLE_MISSING neededRoles=platform",
        };
        assert_eq!(describe_error(&script_error(sandbox.address, SCRIPT_HAND, role).await), expected, "{role:?}");

        // A real dealer answers as it does for an unknown method.
        let found = script_error(real.addr(), SCRIPT_HAND, role).await;
        let unknown = script_error(real.addr(), UNKNOWN, role).await;
        assert_eq!((found.code(), found.details()), (unknown.code(), unknown.details()), "{role:?}");
    }

    // The log has one line for each role but the platform, and one for the call without a token.
    sandbox.process.signal("TERM");
    let ended = sandbox.process.finish(TIMEOUT);
    let denials = ["PERMISSION_DENIED", "UNAUTHENTICATED"]
        .map(|status| ended.err.matches(&format!("status=\"{status}\"")).count());
    assert_eq!((ended.code, denials, ended.err.lines().count()), (Some(0), [6, 1], 7), "{}", ended.err);
}

async fn query_reflection(address: SocketAddr, query: MessageRequest) -> Option<String> {
    let request = ServerReflectionRequest { host: String::new(), message_request: Some(query) };
    let mut client = ServerReflectionClient::new(channel(address));
    let mut stream = client.server_reflection_info(tokio_stream::once(request)).await.ok()?.into_inner();
    let mut bytes = Vec::new();
    stream.message().with_timeout("a message").await.ok()??.message_response?.encode(&mut bytes);
    Some(String::from_utf8_lossy_owned(bytes))
}

#[tokio::test]
async fn serve_does_not_expose_sandbox_service_even_without_access_control() {
    let folder = tempfile::tempdir().expect("a folder");
    let real = serve(folder.path(), &[]);
    let sandbox = Sandbox::spawn(&mut command(&["sandbox"]));

    // The method is unknown in gRPC and in JSON, even with a malformed request.
    assert_error(&script_error(real.addr(), SCRIPT_HAND, None).await, "Unimplemented METHOD_NOT_FOUND");
    for json in ["{}", r#"{"seats": 1}"#] {
        let [found, unknown] = [SCRIPT_HAND, UNKNOWN].map(|path| {
            let response = send_http(&real.addr().to_string(), &format!("POST {path}"), json);
            response.lines().filter(|line| !line.starts_with("date:")).collect::<String>()
        });
        assert_eq!(found, unknown);
    }

    // Only the sandbox offers it through reflection.
    for query in [
        MessageRequest::ListServices(String::new()),
        MessageRequest::FileContainingSymbol("razz.dealer.v1.ScriptHandRequest".to_owned()),
        MessageRequest::FileByFilename("razz/dealer/v1/sandbox_service.proto".to_owned()),
    ] {
        for (address, is_listed) in [(sandbox.address, true), (real.addr(), false)] {
            let answer = query_reflection(address, query.clone()).await;
            assert_eq!(answer.is_some_and(|text| text.contains("SandboxService")), is_listed, "{query:?}");
        }
    }

    sandbox.stop(Some("TERM"));
}

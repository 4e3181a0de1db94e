//! Tests both sides of each limit on names, keys, tokens and the `authorization` header.

use razz_dealer::internal::identity::{Caller, Role, TokenKeys};
use razz_dealer::pb;
use razz_dealer::pb::server_service_client::ServerServiceClient;
use serde_json::{Value, json};
use tonic::Request;

use super::auth_server::{AuthServer, issue_token, now_micros, signing_key, token_rules};
use super::tokens::{base64, token_with_claims, verify_at};

const ACCEPTED: &str = "accepted";

fn describe<T>(result: Result<T, impl ToString>) -> String {
    result.map_or_else(|error| error.to_string(), |_| ACCEPTED.to_owned())
}

/// Returns a key set with one key, whose members are overridden by `changes`.
fn key_set(key: &Value, changes: &Value) -> Vec<u8> {
    let mut key = key.as_object().expect("a key").clone();
    key.extend(changes.as_object().expect("members").clone());
    json!({ "keys": [key] }).to_string().into_bytes()
}

#[test]
fn caller_name_has_1_to_200_characters_and_no_control_characters() {
    const BAD_NAME: &str = "the name must have 1 to 200 characters, without control characters";

    for (name, expected) in [
        ("", BAD_NAME),
        ("a", ACCEPTED),
        (&"é".repeat(200), ACCEPTED),
        (&"a".repeat(201), BAD_NAME),
        ("front desk", ACCEPTED),
        ("front\ndesk", BAD_NAME),
        ("front\u{85}desk", BAD_NAME),
    ] {
        assert_eq!(describe(Caller::new(name, vec![Role::Platform], None)), expected, "{name:?}");
    }
}

#[test]
fn key_is_usable_only_if_it_is_strong_and_meant_for_signatures() {
    const INVALID: &str = "key \"k\" is not a valid public key";
    const UNSUITABLE: &str = "there is no key for EdDSA (Ed25519), ES256 or RS256";
    let modulus = |bits: usize| vec![0xff; bits / 8];
    let coordinate = base64([1; 32]);
    let rsa = json!({ "kid": "k", "kty": "RSA", "n": base64(modulus(2048)), "e": "AQAB" });
    let p256 = json!({ "kid": "k", "kty": "EC", "crv": "P-256", "x": coordinate, "y": coordinate });
    let ed25519 = json!({ "kid": "k", "kty": "OKP", "crv": "Ed25519", "x": coordinate });

    for (key, changes, expected) in [
        (&rsa, json!({ "alg": "RS256" }), ACCEPTED),
        (&rsa, json!({ "alg": "PS256" }), UNSUITABLE),
        (&rsa, json!({ "n": base64(modulus(2040)) }), INVALID),
        (&rsa, json!({ "n": base64([vec![0], modulus(2040)].concat()) }), INVALID),
        (&rsa, json!({ "n": base64(modulus(8192)) }), ACCEPTED),
        (&rsa, json!({ "n": base64(modulus(8200)) }), INVALID),
        (&rsa, json!({ "e": base64([0]) }), INVALID),
        (&rsa, json!({ "e": base64([1]) }), INVALID),
        (&rsa, json!({ "e": base64([3]) }), ACCEPTED),
        (&p256, json!({ "alg": "ES256" }), ACCEPTED),
        (&p256, json!({ "alg": "ECDH-ES" }), UNSUITABLE),
        (&p256, json!({ "crv": "secp256k1" }), UNSUITABLE),
        (&p256, json!({ "y": null }), INVALID),
        (&p256, json!({ "y": "" }), INVALID),
        (&p256, json!({ "y": base64([1; 33]) }), INVALID),
        (&p256, json!({ "alg": "Ed25519" }), UNSUITABLE),
        (&ed25519, json!({ "alg": "EdDSA", "use": "sig" }), ACCEPTED),
        (&ed25519, json!({ "alg": "ES256" }), UNSUITABLE),
        (&ed25519, json!({ "crv": "X25519" }), UNSUITABLE),
        (&ed25519, json!({ "use": "enc" }), UNSUITABLE),
        (&ed25519, json!({ "key_ops": ["encrypt", "verify"] }), ACCEPTED),
        (&ed25519, json!({ "key_ops": ["sign"] }), ACCEPTED),
        (&ed25519, json!({ "key_ops": ["encrypt"] }), UNSUITABLE),
    ] {
        assert_eq!(describe(TokenKeys::read(&key_set(key, &changes))), expected, "{} with {changes}", key["kty"]);
    }
}

#[test]
fn token_is_verified_only_by_a_key_with_its_id_or_without_an_id() {
    let key = signing_key(1);
    let token = issue_token(&key, &[Role::Platform], "lobby", 3600);

    for (id, expected) in [
        (json!(key.id()), ACCEPTED),
        (Value::Null, ACCEPTED),
        (json!("other"), "the token is not signed with a key that this service knows"),
    ] {
        let keys = TokenKeys::read(&key_set(&key.public(), &json!({ "kid": id }))).expect("keys");
        assert_eq!(describe(verify_at(&token_rules(), &keys, &token, now_micros())), expected, "{id}");
    }
}

#[test]
fn token_is_valid_from_a_minute_before_its_start_until_its_expiry() {
    const SECOND: i64 = 1_000_000;
    const START: i64 = 1_000;
    const EXPIRY: i64 = 2_000;
    const CLOCK_SKEW: i64 = 60;
    let keys = TokenKeys::read(&key_set(&signing_key(1).public(), &json!({}))).expect("keys");
    let token = token_with_claims(&json!({ "nbf": START, "exp": EXPIRY }));

    for (now, expected) in [
        ((START - CLOCK_SKEW) * SECOND - 1, "the token is not valid yet"),
        ((START - CLOCK_SKEW) * SECOND, ACCEPTED),
        (EXPIRY * SECOND - 1, ACCEPTED),
        (EXPIRY * SECOND, "the token has expired"),
    ] {
        assert_eq!(describe(verify_at(&token_rules(), &keys, &token, now)), expected, "at {now}");
    }
}

#[tokio::test]
async fn call_needs_exactly_one_bearer_token_for_this_service() {
    const BAD_HEADER: &str = "expected exactly one `authorization` header";
    let server = AuthServer::start().await;
    let token = token_with_claims(&json!({}));
    let for_other_client = token_with_claims(&json!({ "aud": null, "client_id": "shop" }));

    for (headers, expected) in [
        (vec![format!("Bearer {token}")], ACCEPTED),
        (vec![format!("bearer  {token}")], ACCEPTED),
        (vec![], "send a token with each call"),
        (vec![token.clone()], BAD_HEADER),
        (vec![format!("Basic {token}")], BAD_HEADER),
        (vec![format!("Bearer {token}"); 2], BAD_HEADER),
        (vec![format!("Bearer {for_other_client}")], "does not accept its `client_id`"),
    ] {
        let mut request = Request::new(pb::GetServerInfoRequest {});
        for header in &headers {
            request.metadata_mut().append("authorization", header.parse().expect("a header"));
        }

        let response = describe(ServerServiceClient::new(server.channel().await).get_server_info(request).await);
        assert!(response.contains(expected), "{headers:?}: {response}");
    }
    server.stop().await;
}

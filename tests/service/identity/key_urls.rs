//! Tests downloading the key set from an identity provider, which may rotate its keys at any time.

use std::path::Path;

use razz_dealer::internal::grpc::Callers;
use razz_dealer::internal::identity::{Role, TokenRules};
use razz_dealer::internal::world::World;
use serde_json::json;
use support::command::{Process, ServeProcess};
use support::errors::assert_error;
use support::wait::{TIMEOUT, eventually};

use super::auth_server::{issue_token, signing_key, token_rules};
use super::provider::{Provider, RsaKey, get_server_info, http_response};

/// The length in Base64 of an RSA modulus of about 1024 bits.
const WEAK_MODULUS_LENGTH: usize = 172;
const YEAR_2100: u64 = 4_102_444_800;

const UNKNOWN_KEY: &str = "Unauthenticated NOT_AUTHENTICATED cause=WRONG_SIGNATURE";

/// Returns a platform token signed with test key `number`.
fn token_signed_by(number: u8) -> String {
    issue_token(&signing_key(number), &[Role::Platform], "lobby", 600)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn unknown_token_key_triggers_a_rate_limited_download() {
    let provider = Provider::start().await;
    provider.publish(&[signing_key(1).public()]);
    let serve = ServeProcess::spawn(provider.serve_command());
    let (old, new) = (token_signed_by(1), token_signed_by(2));
    get_server_info(&serve, &old).await.expect("the first key");
    assert_eq!(provider.request_count(), 1, "a known key needs no download");

    provider.publish(&[signing_key(2).public()]);
    get_server_info(&serve, &new).await.expect("the first call with the new key");
    assert_error(&get_server_info(&serve, &old).await.expect_err("the old key was withdrawn"), UNKNOWN_KEY);

    let clock = razz_dealer::internal::world::Stopwatch::start();
    for number in 100..150 {
        assert_error(
            &get_server_info(&serve, &token_signed_by(number)).await.expect_err("an invented key"),
            UNKNOWN_KEY,
        );
        get_server_info(&serve, &new).await.expect("a good token");
    }
    // Allow the two downloads so far, one more at once, and one after each cooldown.
    let cooldown_seconds = 10;
    let allowed = 2 + 1 + usize::try_from(clock.elapsed().as_secs() / cooldown_seconds).expect("small");
    assert!(provider.request_count() <= allowed, "{} downloads", provider.request_count());

    // A token with a new key is rejected during the download cooldown, but accepted after it.
    provider.publish(&[signing_key(2).public(), signing_key(3).public()]);
    let third = token_signed_by(3);
    eventually("the third key", async || get_server_info(&serve, &third).await.is_ok()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn key_set_without_content_length_is_accepted() {
    let provider = Provider::start().await;
    provider.respond_with(&[format!("HTTP/1.0 200 OK\r\n\r\n{}", json!({ "keys": [signing_key(1).public()] }))]);
    get_server_info(&ServeProcess::spawn(provider.serve_command()), &token_signed_by(1)).await.expect("the key");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn failed_download_keeps_previous_key_set() {
    let provider = Provider::start().await;

    for (responses, expected) in [
        (vec![http_response("503 Service Unavailable", "")], "503"),
        (vec![http_response("200 OK", "<html>")], "not a JSON Web Key Set"),
        (vec![http_response("200 OK", r#"{"keys":[]}"#)], "there is no key"),
        // With no response configured, the provider hangs.
        (vec![], ""),
    ] {
        provider.publish(&[signing_key(1).public()]);
        let serve = ServeProcess::spawn(provider.serve_command());

        provider.respond_with(&responses);
        assert_error(&get_server_info(&serve, &token_signed_by(2)).await.expect_err("an unknown key"), UNKNOWN_KEY);

        eventually("a line in the log", async || serve.log().contains(expected)).await;
        get_server_info(&serve, &token_signed_by(1)).await.expect("the old key stays");
        assert_eq!(serve.terminate(), Some(0));
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn weak_and_unknown_keys_are_skipped_with_a_warning() {
    let provider = Provider::start().await;
    let rsa = RsaKey::new();
    let mut padded = rsa.public_jwk("padded");
    // Pad the modulus with three leading zero bytes.
    padded["n"] = format!("AAAA{}==", padded["n"].as_str().expect("a modulus")).into();
    let skipped = [
        json!({ "kid": "weak", "kty": "RSA", "n": "_".repeat(WEAK_MODULUS_LENGTH), "e": "AQAB" }),
        json!({ "kid": "no-modulus", "kty": "RSA", "e": "AQAB" }),
        json!({ "kid": "short", "kty": "OKP", "crv": "Ed25519", "x": "AAAA" }),
        json!({ "kid": "other-curve", "kty": "EC", "crv": "secp256k1", "x": "AA", "y": "AA" }),
        json!({ "kid": "other-type", "kty": "AKP", "alg": "ML-DSA-44", "pub": "AA" }),
        json!({ "kid": "no-type", "x5c": 7 }),
    ];
    let set = json!({ "keys": ([&skipped[..], &[json!(null), padded]].concat()) }).to_string();
    provider.respond_with(&[http_response("302 Found\r\nlocation: /moved", ""), http_response("200 OK", &set)]);

    let serve = ServeProcess::spawn(provider.serve_command());
    let claims = json!({ "iss": "tests", "sub": "lobby", "aud": "razz-dealer", "exp": YEAR_2100, "roles": "platform" });

    get_server_info(&serve, &rsa.sign_token("padded", &claims)).await.expect("the good key");
    assert_error(
        &get_server_info(&serve, &rsa.sign_token("weak", &claims)).await.expect_err("a skipped key"),
        UNKNOWN_KEY,
    );
    // The only requests are the first download and its redirect.
    assert_eq!(provider.request_count(), 2, "a skipped key is not an unknown one");

    for key in skipped {
        let warning = format!(r#"skipped key \"{}\""#, key["kid"].as_str().expect("an id"));
        eventually(&warning, async || serve.log().contains(&warning)).await;
    }
}

/// A provider may sign the tokens of all its customers with the same keys.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn key_url_needs_an_issuer() {
    let provider = Provider::start().await;
    provider.publish(&[signing_key(1).public()]);
    let [mut unset, mut empty] = [(); 2].map(|()| provider.serve_command());
    unset.env_remove("RAZZ_TOKEN_ISSUER");
    empty.env("RAZZ_TOKEN_ISSUER", " ");

    let ended = [unset, empty].map(|serve| Process::spawn(serve).finish(TIMEOUT));
    let rules = TokenRules { issuer: None, ..token_rules() };
    let embedded = Callers::with_tokens(Path::new(&provider.url), rules, World::system()).expect_err("no issuer");

    for ended in ended {
        assert!(ended.code == Some(2) && ended.err.contains("also needs --token-issuer"), "{}", ended.err);
    }
    assert!(format!("{embedded:#}").contains("also needs --token-issuer"), "{embedded:#}");
}

/// The exit code is 3 if a restart may fix the error, and 2 otherwise.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn serve_exits_if_key_set_cannot_be_loaded() {
    let provider = Provider::start().await;
    let untrusted = Provider::start().await;
    let url = &provider.url;
    let plain = provider.url.replace("https", "http");
    let good = http_response("200 OK", &json!({ "keys": [signing_key(1).public()] }).to_string());
    let weak = json!({ "keys": [{ "kid": "weak", "kty": "RSA", "n": "_".repeat(WEAK_MODULUS_LENGTH), "e": "AQAB" }] });

    for (url, response, code, expected) in [
        (url, http_response("503 Service Unavailable", ""), 3, "HTTP status 503"),
        (url, String::new(), 3, "cannot be reached"),
        (url, http_response("404 Not Found", ""), 2, "HTTP status 404"),
        (url, http_response("200 OK", r#"{"jwks_uri":"/keys"}"#), 2, "not a JSON Web Key Set"),
        (url, http_response("200 OK", &weak.to_string()), 2, "2048"),
        (url, http_response("200 OK", &" ".repeat(1024 * 1024 + 1)), 2, "longer than"),
        (url, http_response(&format!("302 Found\r\nlocation: {plain}"), ""), 2, "not https"),
        (url, http_response("302 Found\r\nlocation: /again", ""), 2, "more than 3 times"),
        (&format!("{url}?key=SECRET"), http_response("403 Forbidden", ""), 2, "HTTP status 403"),
        (&url.replace("//", "//me:SECRET@"), good.clone(), 2, "password"),
        (&plain, good.clone(), 2, "must begin with https://"),
        (&untrusted.url, good, 2, "SSL_CERT_FILE"),
    ] {
        provider.respond_with(&[response]);
        let mut serve = provider.serve_command();
        serve.args(["--token-keys", url]);
        let ended = Process::spawn(serve).finish(TIMEOUT);

        assert_eq!(ended.code, Some(code), "{expected}: {}", ended.err);
        assert!(ended.err.contains(expected) && !ended.err.contains("SECRET"), "{expected}: {}", ended.err);
    }
}

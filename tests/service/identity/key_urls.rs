//! Tests downloading the key set from an identity provider, which may rotate its keys at any time.

use razz_dealer::identity::Role;
use serde_json::json;
use support::command::{Running, Serve};
use support::wait::{PATIENCE, eventually};

use super::guarded::{key, token};
use super::provider::{Provider, RsaKey, answer, caller};

/// Returns a platform token signed with test key `number`.
fn of_key(number: u8) -> String {
    token(&key(number), &[Role::Platform], "lobby", 600)
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn a_new_key_is_fetched_and_invented_ones_cause_few_downloads() {
    let provider = Provider::start().await;
    provider.publish(&[key(1).public()]);
    let serve = Serve::spawn(provider.dealer());
    let (old, new) = (of_key(1), of_key(2));
    caller(&serve, &old).await.expect("the first key");
    assert_eq!(provider.requests(), 1, "a known key needs no download");

    provider.publish(&[key(2).public()]);
    caller(&serve, &new).await.expect("the first call with the new key");
    caller(&serve, &old).await.expect_err("the old key was withdrawn");

    let clock = razz_dealer::world::Stopwatch::start();
    for number in 100..150 {
        caller(&serve, &of_key(number)).await.expect_err("an invented key");
        caller(&serve, &new).await.expect("a good token");
    }
    let allowed = 3 + usize::try_from(clock.elapsed().as_secs() / 10).expect("small");
    assert!(provider.requests() <= allowed, "{} downloads", provider.requests());

    // A token with a new key is rejected during the download cooldown, but accepted after it.
    provider.publish(&[key(2).public(), key(3).public()]);
    let third = of_key(3);
    eventually("the third key", async || caller(&serve, &third).await.is_ok()).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn a_set_may_end_with_its_connection() {
    let provider = Provider::start().await;
    provider.answer_with(&[format!("HTTP/1.0 200 OK\r\n\r\n{}", json!({ "keys": [key(1).public()] }))]);
    caller(&Serve::spawn(provider.dealer()), &of_key(1)).await.expect("the key");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn the_last_good_set_stays() {
    let provider = Provider::start().await;
    for (answers, words) in [
        (vec![answer("503 Service Unavailable", "")], "503"),
        (vec![answer("200 OK", "<html>")], "not a JSON Web Key Set"),
        (vec![answer("200 OK", r#"{"keys":[]}"#)], "there is no key"),
        // With no response configured, the provider hangs.
        (vec![], ""),
    ] {
        provider.publish(&[key(1).public()]);
        let serve = Serve::spawn(provider.dealer());
        provider.answer_with(&answers);
        caller(&serve, &of_key(2)).await.expect_err("an unknown key");
        eventually("a line in the log", async || serve.log().contains(words)).await;
        caller(&serve, &of_key(1)).await.expect("the old key stays");
        assert_eq!(serve.terminate(), Some(0));
    }
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn weak_and_unknown_keys_are_skipped_with_a_warning() {
    let (provider, rsa) = (Provider::start().await, RsaKey::new());
    let mut padded = rsa.public("padded");
    // Pad the modulus with three leading zero bytes.
    padded["n"] = format!("AAAA{}==", padded["n"].as_str().expect("a modulus")).into();
    let skipped = [
        json!({ "kid": "weak", "kty": "RSA", "n": "_".repeat(172), "e": "AQAB" }),
        json!({ "kid": "no-modulus", "kty": "RSA", "e": "AQAB" }),
        json!({ "kid": "short", "kty": "OKP", "crv": "Ed25519", "x": "AAAA" }),
        json!({ "kid": "other-curve", "kty": "EC", "crv": "secp256k1", "x": "AA", "y": "AA" }),
        json!({ "kid": "other-type", "kty": "AKP", "alg": "ML-DSA-44", "pub": "AA" }),
        json!({ "kid": "no-type", "x5c": 7 }),
    ];
    let set = json!({ "keys": ([&skipped[..], &[json!(null), padded]].concat()) }).to_string();
    provider.answer_with(&[answer("302 Found\r\nlocation: /moved", ""), answer("200 OK", &set)]);
    let serve = Serve::spawn(provider.dealer());
    let claims = json!({ "sub": "lobby", "aud": "razz-dealer", "exp": 4_102_444_800_u64, "roles": "platform" });
    caller(&serve, &rsa.token("padded", &claims)).await.expect("the good key");
    caller(&serve, &rsa.token("weak", &claims)).await.expect_err("a skipped key");
    assert_eq!(provider.requests(), 2, "a skipped key is not an unknown one");
    for key in skipped {
        let warning = format!(r#"skipped key \"{}\""#, key["kid"].as_str().expect("an id"));
        eventually(&warning, async || serve.log().contains(&warning)).await;
    }
}

/// The exit code is 3 if a restart may fix the error, and 2 otherwise.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn a_dealer_does_not_start_without_keys() {
    let (provider, stranger) = (Provider::start().await, Provider::start().await);
    let (url, plain) = (&provider.url, provider.url.replace("https", "http"));
    let good = answer("200 OK", &json!({ "keys": [key(1).public()] }).to_string());
    let weak = json!({ "keys": [{ "kid": "weak", "kty": "RSA", "n": "_".repeat(172), "e": "AQAB" }] });
    for (url, answer, code, words) in [
        (url, answer("503 Service Unavailable", ""), 3, "HTTP status 503"),
        (url, String::new(), 3, "cannot be reached"),
        (url, answer("404 Not Found", ""), 2, "HTTP status 404"),
        (url, answer("200 OK", r#"{"jwks_uri":"/keys"}"#), 2, "not a JSON Web Key Set"),
        (url, answer("200 OK", &weak.to_string()), 2, "2048"),
        (url, answer("200 OK", &" ".repeat(1024 * 1024 + 1)), 2, "longer than"),
        (url, answer(&format!("302 Found\r\nlocation: {plain}"), ""), 2, "not https"),
        (url, answer("302 Found\r\nlocation: /again", ""), 2, "more than 3 times"),
        (&format!("{url}?key=SECRET"), answer("403 Forbidden", ""), 2, "HTTP status 403"),
        (&url.replace("//", "//me:SECRET@"), good.clone(), 2, "password"),
        (&plain, good.clone(), 2, "must begin with https://"),
        (&stranger.url, good, 2, "SSL_CERT_FILE"),
    ] {
        provider.answer_with(&[answer]);
        let mut serve = provider.dealer();
        serve.args(["--token-keys", url]);
        let ended = Running::spawn(serve).ended(PATIENCE);
        assert_eq!(ended.code, Some(code), "{words}: {}", ended.err);
        assert!(ended.err.contains(words) && !ended.err.contains("SECRET"), "{words}: {}", ended.err);
    }
}

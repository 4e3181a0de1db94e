//! Tests which tokens and key sets are accepted.

use std::fs;
use std::time::Duration;

use aws_lc_rs::rand::SystemRandom;
use aws_lc_rs::signature::{ECDSA_P256_SHA256_FIXED_SIGNING, EcdsaKeyPair, Ed25519KeyPair, KeyPair};
use aws_lc_rs::{digest, hmac};
use base64::Engine;
use base64::engine::general_purpose::URL_SAFE_NO_PAD;
use razz_dealer::internal::client::Client;
use razz_dealer::internal::engine::Micros;
use razz_dealer::internal::identity::{
    Caller, ClaimRules, Role, SigningKey, TokenError, TokenKeys, TokenRejection, TokenRules,
};
use razz_dealer::pb;
use serde_json::{Value, json};
use support::errors::assert_error;
use support::errors::reason;
use support::wait::eventually_within;
use tonic::Status;

use super::auth_server::{AuthServer, issue_token, now_micros, signing_key, token_rules};

pub fn base64(bytes: impl AsRef<[u8]>) -> String {
    URL_SAFE_NO_PAD.encode(bytes)
}

/// Builds a JWT from `header` and `claims`, and signs it with `sign`.
pub fn build_jwt(header: &Value, claims: &Value, sign: impl FnOnce(&[u8]) -> Vec<u8>) -> String {
    let message = format!("{}.{}", base64(header.to_string()), base64(claims.to_string()));
    let signature = sign(message.as_bytes());
    format!("{message}.{}", base64(signature))
}

/// Returns claims that the test server accepts.
fn valid_claims() -> Value {
    let exp = now_micros() / 1_000_000 + 3600;
    json!({ "sub": "lobby", "iss": "tests", "aud": "razz-dealer", "exp": exp, "roles": ["platform", "other"] })
}

fn ring_key() -> Ed25519KeyPair {
    Ed25519KeyPair::from_seed_unchecked(&[1; 32]).expect("a key")
}

/// Returns a correctly signed token whose valid default claims are overridden by `changes`.
pub fn token_with_claims(changes: &Value) -> String {
    let mut claims = valid_claims();
    for (name, value) in changes.as_object().expect("claims") {
        claims[name] = value.clone();
    }
    build_jwt(&json!({ "alg": "EdDSA" }), &claims, |message| ring_key().sign(message).as_ref().to_vec())
}

fn token_with(name: &str, value: impl Into<Value>) -> String {
    token_with_claims(&json!({ name: value.into() }))
}

fn player_token(name: &str) -> String {
    token_with_claims(&json!({ "sub": name, "roles": ["player"] }))
}

async fn server_info(client: &mut Client) -> Result<pb::GetServerInfoResponse, Status> {
    Ok(client.server.get_server_info(pb::GetServerInfoRequest {}).await?.into_inner())
}

#[tokio::test]
async fn invalid_tokens_are_rejected() {
    let server = AuthServer::start().await;
    let seconds = now_micros() / 1_000_000;
    let valid_token = token_with("sub", "lobby");
    let public = URL_SAFE_NO_PAD.decode(signing_key(1).public()["x"].as_str().expect("a key")).expect("bytes");
    let hs256 = |secret: &[u8]| {
        let secret = hmac::Key::new(hmac::HMAC_SHA256, secret);
        build_jwt(&json!({ "alg": "HS256" }), &valid_claims(), |message| hmac::sign(&secret, message).as_ref().to_vec())
    };
    let (_, valid_signature) = valid_token.rsplit_once('.').expect("a signature");
    let other_token = token_with("sub", "x");
    let (other_payload, _) = other_token.rsplit_once('.').expect("a signature");

    let rows = [
        ("expired", token_with("exp", seconds - 1), "has expired"),
        ("without an end", token_with("exp", Value::Null), "needs the claims"),
        ("not valid yet", token_with("nbf", seconds + 3600), "not valid yet"),
        ("for another service", token_with("aud", "other"), "\"razz-dealer\""),
        ("for nobody", token_with("aud", Value::Null), "needs the claims"),
        ("of another issuer", token_with("iss", "other"), "\"tests\""),
        ("without an issuer", token_with("iss", Value::Null), "\"tests\""),
        ("without a name", token_with("sub", Value::Null), "needs the claims"),
        ("with a number as its name", token_with("sub", 17), "claim `sub` must be a string"),
        ("without roles", token_with("roles", json!([])), "none of the roles"),
        ("with an unknown role", token_with("roles", json!(["admin"])), "none of the roles"),
        ("of a player who is more", token_with("roles", json!(["player", "platform"])), "cannot have another role"),
        ("of a player without an id", player_token("not an id"), "must be the player_id"),
        ("of the house", player_token("house"), "must be the player_id"),
        ("unsigned", build_jwt(&json!({ "alg": "none" }), &valid_claims(), |_| Vec::new()), "not a JWT"),
        ("with the public key as a secret", hs256(&public), "not signed with a key"),
        (
            "with the key set as a secret",
            hs256(&fs::read(server.key_set_path()).expect("keys")),
            "not signed with a key",
        ),
        ("of a foreign key", issue_token(&signing_key(2), &[Role::Platform], "lobby", 60), "not signed with a key"),
        ("with another's signature", format!("{other_payload}.{valid_signature}"), ""),
        ("cut off", valid_token[..valid_token.len() - 5].to_owned(), ""),
        ("no token", "lobby".to_owned(), "not a JWT"),
    ];

    for (what, token, expected) in rows {
        let response = server_info(&mut server.client_with_token(&token).await).await;
        let status = response.expect_err(what);
        assert_eq!(reason(&status), "NOT_AUTHENTICATED", "a token {what}: {status}");
        assert!(status.message().contains(expected), "a token {what}: {}", status.message());
    }
    server.stop().await;
}

#[tokio::test]
async fn server_info_reports_caller_identity() {
    let server = AuthServer::start().await;
    let expiry = now_micros() / 1_000_000 + 1234;

    let response =
        server_info(&mut server.client_with_token(&token_with("exp", expiry)).await).await.expect("an answer");

    assert_eq!((&response.caller_name[..], &response.player_id[..]), ("lobby", ""));
    assert_eq!(response.caller_roles, [i32::from(pb::CallerRole::Platform)]);
    assert_eq!(response.expire_time.expect("an end").seconds, expiry);

    let response = server_info(&mut server.client(&[Role::Player], "ann").await).await.expect("an answer");
    assert_eq!((&response.caller_name[..], &response.player_id[..]), ("ann", "ann"));
    server.stop().await;
}

/// A new key set takes effect without a restart, and an invalid one is ignored.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs spare CPU time: tests/run"]
async fn changed_key_set_is_reloaded() {
    let server = AuthServer::start().await;
    let mut old = server.client(&[Role::Platform], "old").await;
    let token = issue_token(&signing_key(2), &[Role::Platform], "new", 3600);
    let mut new = server.client_with_token(&token).await;
    server_info(&mut old).await.expect("the old key is known");
    let unknown_key = "Unauthenticated NOT_AUTHENTICATED cause=WRONG_SIGNATURE";
    assert_error(&server_info(&mut new).await.expect_err("the new key is not known"), unknown_key);

    // Write an invalid key set, and wait until the server must have read it.
    fs::write(server.key_set_path(), "{").expect("written");
    tokio::time::sleep(Duration::from_secs(3)).await;
    server_info(&mut old).await.expect("the old key stays");

    fs::write(server.key_set_path(), json!({ "keys": [signing_key(2).public()] }).to_string()).expect("written");
    eventually_within(Duration::from_secs(10), "the new key", async || server_info(&mut new).await.is_ok()).await;
    let status = server_info(&mut old).await.expect_err("the old key was taken away, and its tokens are forgotten");
    assert_error(&status, unknown_key);
    server.stop().await;
}

/// The modulus of the RSA key that signed the token `RS256_TOKEN`, which is valid until 2100.
const MODULUS: &str = "\
    wiJzftwOrUtTDCMtHiJL-cDbAjd-NI-VQKkgDe9E3c430xHBKpxdIMNNUHbczu85wVlqeYpYH0g8OB0Sfg6XaRxOgmhxClJ1BHN6YV1OM_i0\
    X-9vZdVnHl7SC-o9skCv7aQY1Gr8XzhQkQ16Rix4N4eu_GBBITi-XlqBgO3XFyMsq-SI1UUqFqIWxG3VfuRhfZ7QqTZRhh7THeMCKTabknHm\
    semVnd5mEZADyoLiK5_hOIgfoNGmQ5vGwSpT9oHmKIcQaq8oKH-aZlhudio-WqzZjz_jYl4g1_6qk06tFO3Gf9qePOyo_-JwkR-zwkfLlhv5\
    HaHvhVKctZT6rCCFQQ";
const RS256_TOKEN: &str = "\
    eyJhbGciOiJSUzI1NiIsImtpZCI6InJzYSJ9.eyJzdWIiOiJsb2JieSIsImF1ZCI6WyJvdGhlciIsInJhenotZGVhbGVyIl0sImV4cCI6NDEw\
    MjQ0NDgwMCwicm9sZXMiOlsicGxhdGZvcm0iXX0.vYUo0KJN2N5Z0IO2W571-eo6Z624wRX_vQKSJyWMDRrjrleBgkvzbrOvs3mH_l_nBIDx6\
    fUv8LiX9y5OVKRrW_OM0Wlz7_7ZbOsJi-4L6WJD_zx-9SXFYYZoDsjtO14v6ZnmudzdWyCP2GGlKPszguC6hL3kOO0JQYo6puRId5HJ0PxA4C\
    5tMqSQe4LjAJnm1_0Z56tnFNXr6OVGQdw7s4gApuBr8HYWV24Mo7vQxHHOP7W7aXIqBXXROqzYfjSlcURB6jbaBgwi8XACdaCp2pEf5yUJzKZ\
    W7cSge30JzvByB80cdxq__5PQYb4RpJy_mOgaZI8ga3nu4tBBUVmXiA";

/// Identity providers also sign with ES256 and RS256. One key set can mix all these algorithms, and can include keys
/// for other purposes.
#[test]
fn es256_rs256_and_eddsa_tokens_are_accepted() {
    let random = SystemRandom::new();
    let pkcs8 = EcdsaKeyPair::generate_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, &random).expect("a key");
    let pair = EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, pkcs8.as_ref()).expect("a key");
    // The public key is a byte for its format, followed by two coordinates of 32 bytes.
    let (x, y) = pair.public_key().as_ref()[1..].split_at(32);
    let set = json!({ "keys": [
        { "kty": "EC", "crv": "P-256", "kid": "ec", "x": base64(x), "y": base64(y) },
        { "kty": "RSA", "kid": "rsa", "alg": "RS256", "use": "sig", "n": MODULUS, "e": "AQAB" },
        { "kty": "RSA", "kid": "for encryption", "alg": "RSA-OAEP", "use": "enc", "n": MODULUS, "e": "AQAB" },
        { "kty": "EC", "crv": "P-521", "kid": "unknown curve", "x": "AA", "y": "AA" },
        { "kty": "oct", "kid": "secret", "k": "c2VjcmV0" },
        signing_key(1).public(),
    ] });
    let keys = TokenKeys::read(set.to_string().as_bytes()).expect("keys");

    let es256 = |kid: &str| {
        let header = json!({ "alg": "ES256", "kid": kid });
        build_jwt(&header, &valid_claims(), |message| pair.sign(&random, message).expect("signed").as_ref().to_vec())
    };
    let any_issuer = TokenRules { issuer: None, ..token_rules() };
    let verify = |token: &str| verify_at(&any_issuer, &keys, token, now_micros()).map(|caller| caller.name);

    assert_eq!(verify(&es256("ec")), Ok("lobby".to_owned()));
    assert_eq!(verify(&es256("rsa")), Err(TokenRejection::WrongSignature), "a key has one algorithm");
    assert_eq!(verify(RS256_TOKEN), Ok("lobby".to_owned()));
    assert_eq!(verify(&RS256_TOKEN.replace("MjQ0", "MjQ1")), Err(TokenRejection::WrongSignature), "a changed claim");
    assert_eq!(verify(&issue_token(&signing_key(1), &[Role::Auditor], "board", 60)), Ok("board".to_owned()));
}

/// Web Crypto and RFC 9864 call the algorithm `Ed25519`. A key and its tokens need not use the same name.
#[test]
fn ed25519_is_another_name_of_eddsa() {
    let x = base64(ring_key().public_key());
    let names = ["Ed25519", "EdDSA"];

    for (in_key, in_token) in names.into_iter().flat_map(|name| names.map(|other| (name, other))) {
        let key = json!({ "key_ops": ["verify"], "ext": true, "crv": "Ed25519", "x": x, "kty": "OKP", "alg": in_key });
        let keys = TokenKeys::read(json!({ "keys": [key] }).to_string().as_bytes()).expect("keys");
        let header = json!({ "alg": in_token, "kid": "login" });
        let token = build_jwt(&header, &valid_claims(), |message| ring_key().sign(message).as_ref().to_vec());

        let caller = verify_at(&token_rules(), &keys, &token, now_micros());

        assert_eq!(caller.map(|caller| caller.name), Ok("lobby".to_owned()), "{in_key} and {in_token}");
    }
}

#[test]
fn keys_are_read_in_the_forms_that_providers_publish() {
    // One key in 256 has a coordinate that begins with a zero byte.
    let random = SystemRandom::new();
    let new_pair = || {
        let pkcs8 = EcdsaKeyPair::generate_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, &random).expect("a key");
        EcdsaKeyPair::from_pkcs8(&ECDSA_P256_SHA256_FIXED_SIGNING, pkcs8.as_ref()).expect("a key")
    };
    let pair = std::iter::repeat_with(new_pair).find(|pair| pair.public_key().as_ref()[1] == 0).expect("a key");
    let (x, y) = pair.public_key().as_ref()[1..].split_at(32);
    let sign = |message: &[u8]| pair.sign(&random, message).expect("signed").as_ref().to_vec();
    let es256 = build_jwt(&json!({ "alg": "ES256" }), &valid_claims(), sign);
    let standard_base64 = MODULUS.replace('-', "+").replace('_', "/") + "==";

    for (key, token) in [
        (json!({ "kty": "EC", "crv": "P-256", "x": base64(&x[1..]), "y": base64(y) }), es256.as_str()),
        (json!({ "kty": "EC", "crv": "P-256", "x": base64(x), "y": base64([&[0], y].concat()) }), &es256),
        (json!({ "kty": "RSA", "n": standard_base64, "e": "AQAB" }), RS256_TOKEN),
        (json!({ "kty": "RSA", "n": MODULUS, "e": "AQAB", "alg": "", "use": "", "key_ops": [] }), RS256_TOKEN),
        (json!({ "kty": "RSA", "n": MODULUS, "e": "AQAB", "alg": null, "crv": null, "x5c": [] }), RS256_TOKEN),
    ] {
        let keys = TokenKeys::read(json!({ "keys": [key] }).to_string().as_bytes()).expect("keys");

        let caller = verify_at(&TokenRules { issuer: None, ..token_rules() }, &keys, token, now_micros());

        assert_eq!(caller.map(|caller| caller.name), Ok("lobby".to_owned()), "{key}");
    }
}

/// A program that embeds the dealer has only one provider, and may need it for algorithms that the dealer rejects.
#[test]
fn tokens_need_no_process_wide_crypto_provider() {
    let keys = TokenKeys::read(json!({ "keys": [signing_key(1).public()] }).to_string().as_bytes()).expect("keys");
    let token = issue_token(&signing_key(1), &[Role::Auditor], "board", 60);

    let caller = verify_at(&token_rules(), &keys, &token, now_micros()).expect("a valid token");

    assert_eq!(caller.name, "board");
    assert!(razz_dealer::internal::jsonwebtoken::crypto::CryptoProvider::try_get_default().is_none());
}

#[test]
fn headers_and_claims_are_accepted_only_in_their_standard_forms() {
    use TokenRejection::{Incomplete, Unreadable, WrongAudience, WrongIssuer, WrongType};

    let keys = TokenKeys::read(json!({ "keys": [signing_key(1).public()] }).to_string().as_bytes()).expect("keys");
    let with_header = |mut header: Value| {
        header["alg"] = "EdDSA".into();
        build_jwt(&header, &valid_claims(), |message| ring_key().sign(message).as_ref().to_vec())
    };
    let (audience, issuer) = (WrongAudience("razz-dealer".into()), WrongIssuer("tests".into()));
    let not_names = WrongType { claim: "aud", expected: "a string or a list of strings" };
    let not_seconds = |claim| WrongType { claim, expected: "a number of seconds since 1970, without quotes" };
    let cases = [
        (token_with("aud", json!(["other", "razz-dealer"])), None),
        (token_with("aud", json!(["other"])), Some(audience.clone())),
        (token_with("aud", json!([])), Some(audience)),
        (token_with("aud", json!(["razz-dealer", 1])), Some(not_names.clone())),
        (token_with("aud", 1), Some(not_names)),
        (token_with("iss", json!(["other", "tests"])), None),
        (token_with("iss", json!(["other"])), Some(issuer.clone())),
        (token_with("iss", 1), Some(issuer)),
        (token_with("exp", 4_000_000_000.5), None),
        (token_with("exp", -1), Some(Incomplete)),
        (token_with("exp", 1e20), Some(Incomplete)),
        (token_with("exp", "4000000000"), Some(not_seconds("exp"))),
        (token_with("nbf", "0"), Some(not_seconds("nbf"))),
        (with_header(json!({ "b64": true, "crit": ["b64"] })), None),
        (with_header(json!({ "b64": false })), Some(Unreadable)),
        (with_header(json!({ "b64": "no" })), Some(Unreadable)),
        (with_header(json!({ "crit": ["b64"] })), Some(Unreadable)),
        (with_header(json!({ "crit": [] })), Some(Unreadable)),
        (with_header(json!({ "b64": true, "crit": ["b64", "other"] })), Some(Unreadable)),
        (token_with("sub", "lobby") + "=", Some(Unreadable)),
        (token_with("sub", "lobby") + ".AAAA", Some(Unreadable)),
    ];

    for (row, (token, expected)) in cases.into_iter().enumerate() {
        assert_eq!(verify_at(&token_rules(), &keys, &token, now_micros()).err(), expected, "row {row}");
    }
}

/// A key set without a usable key would lock out every caller, so it is rejected at startup.
#[test]
fn unusable_key_sets_are_rejected() {
    let short = json!({ "kty": "OKP", "crv": "Ed25519", "kid": "short", "x": "AAAA" });
    let secret = json!({ "kty": "oct", "k": "c2VjcmV0" });

    for (text, expected) in [
        (String::new(), "not a JSON Web Key Set"),
        (json!({ "keys": [] }).to_string(), "no key"),
        (json!({ "keys": [secret] }).to_string(), "no key"),
        (json!({ "keys": [short] }).to_string(), "\"short\""),
    ] {
        let error = TokenKeys::read(text.as_bytes()).expect_err(&text).to_string();
        assert!(error.contains(expected), "{text}: {error}");
    }
}

#[test]
fn signing_key_round_trips_through_pem() {
    let key = signing_key(7);
    let read = SigningKey::read(key.pem().as_bytes()).expect("a key");
    assert_eq!(read.public(), key.public());
}

#[test]
fn signing_key_id_is_its_rfc_7638_thumbprint() {
    let key = signing_key(7);
    let parts = format!(r#"{{"crv":"Ed25519","kty":"OKP","x":{}}}"#, key.public()["x"]);
    assert_eq!(key.id(), base64(digest::digest(&digest::SHA256, parts.as_bytes())));
}

/// Verifies a token and its expiry, as the server does, with the default claims.
pub fn verify_at(rules: &TokenRules, keys: &TokenKeys, token: &str, now: i64) -> Result<Caller, TokenRejection> {
    let verified = rules.verify(&ClaimRules::default(), keys, token, Micros(now)).map_err(|error| match error {
        TokenError::Unverified(why) => why,
        TokenError::Incomplete(_) | TokenError::WrongClient => TokenRejection::Incomplete,
    })?;
    verified.caller.time_left(Micros(now))?;
    Ok(Caller::clone(&verified.caller))
}

#[tokio::test]
async fn no_caller_can_mark_a_payment_as_repeated() {
    let server = AuthServer::start().await;
    let mut client = server.client(&[Role::Cashier], "recover").await;
    let mut request = tonic::Request::new(support::requests::deposit(1, 5));
    request.metadata_mut().insert("traceparent", "repeated".parse().expect("a header"));

    let response = client.wallets.deposit(request).await.expect("paid in").into_inner();

    assert!(!response.transfer.expect("a transfer").may_have_arrived_before);
}

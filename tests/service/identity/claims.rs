//! Tests tokens in the formats of Auth0, Keycloak and Cognito, using the options that the manual gives for each.

use razz_dealer::pb::CallerRole::{self, Auditor, Cashier, Platform, Player, TableManager};
use serde_json::{Value, json};
use support::command::ServeProcess;
use support::errors::assert_error;

use super::auth_server::now_micros;
use super::provider::{Provider, RsaKey, get_server_info};

const UUID: &str = "f1c4f64e-2c0c-4cda-8c9f-9f3f8f3a2b0e";

/// Overrides for the default claims, and either the expected roles or part of the expected error message. An override
/// of `null` removes the claim.
type Case = (Value, Result<&'static [CallerRole], &'static str>);

/// Starts a dealer with the given options and environment variables, and calls it with a token for each case.
async fn check_claims(options: &[&str], variables: &[(&str, &str)], default_claims: &Value, cases: &[Case]) {
    let provider = Provider::start().await;
    let key = RsaKey::new();
    let mut signing = key.public_jwk("a+b/c=");
    let mut encryption = key.public_jwk("enc");
    signing["x5c"] = json!(["MIIC"]);
    signing["x5t"] = json!("AA");
    signing["x5t#S256"] = json!("AA");
    encryption["use"] = json!("enc");
    encryption["alg"] = json!("RSA-OAEP");
    provider.publish(&[encryption, signing]);

    let mut serve = provider.serve_command();
    serve.env("RAZZ_TOKEN_ISSUER", default_claims["iss"].as_str().expect("an issuer"));
    serve.args(options).envs(variables.iter().copied());
    let serve = ServeProcess::spawn(serve);

    for (changes, expected) in cases {
        let mut claims = default_claims.as_object().expect("claims").clone();
        claims.insert("exp".to_owned(), json!(now_micros() / 1_000_000 + 600));
        claims.extend(changes.as_object().expect("claims").clone());
        claims.retain(|_, value| !value.is_null());
        let claims = Value::Object(claims);

        match (get_server_info(&serve, &key.sign_token("a+b/c=", &claims)).await, expected) {
            (Ok(caller), Ok(roles)) => {
                assert_eq!(caller.caller_roles().collect::<Vec<_>>(), *roles, "{changes}");
                assert_eq!(claims["sub"], caller.caller_name);
                assert_unauthenticated(&serve, &key.sign_token("enc", &claims)).await;
            }
            (Err(status), Err(message)) => assert!(status.message().contains(message), "{changes}: {status}"),
            (response, _) => panic!("{changes}: {response:?}"),
        }
    }
}

async fn assert_unauthenticated(serve: &ServeProcess, token: &str) {
    let status = get_server_info(serve, token).await.expect_err("a key for encryption signs no token");
    assert_error(&status, "Unauthenticated NOT_AUTHENTICATED cause=WRONG_SIGNATURE");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn auth0_token_claims_map_to_roles() {
    const NAMESPACED: &str = "https://poker.example/roles";
    let issuer = "https://poker.eu.auth0.example/";
    let api = "https://dealer.poker.example";
    let options = ["--token-issuer", issuer, "--token-audience", api];
    let options = [&options[..], &["--token-roles-claim", "permissions", "--token-roles-claim", NAMESPACED]].concat();
    let default_claims = json!({
        "iss": issuer, "sub": "auth0|5dbc8ddb33c5e20d81912e99", "aud": [api, format!("{issuer}userinfo")],
        "azp": "app", "scope": "openid profile operator",
    });
    let machine = json!({ "sub": "app@clients", "aud": api, "permissions": ["platform", "cashier"] });

    let cases: &[Case] = &[
        (json!({ "permissions": ["read:news", "player"] }), Ok(&[Player])),
        (json!({ "permissions": ["table-manager"] }), Ok(&[TableManager])),
        (json!({ "permissions": ["manager"] }), Err("none of the roles")),
        (json!({ "permissions": ["table-manager", "player"] }), Err("cannot have another role")),
        (machine, Ok(&[Platform, Cashier])),
        (json!({ "permissions": [], NAMESPACED: ["auditor"] }), Ok(&[Auditor])),
        (json!({ NAMESPACED: "auditor" }), Ok(&[Auditor])),
        (json!({ NAMESPACED: "player", "https://poker": { "example/roles": ["operator"] } }), Ok(&[Player])),
        (json!({ NAMESPACED: ["not an operator"] }), Err("none of the roles")),
        (json!({ "permissions": ["player"], NAMESPACED: ["platform"] }), Err("cannot have another role")),
        (json!({ "roles": ["platform"] }), Err("`permissions` or `https://poker.example/roles`")),
        (json!({ "permissions": ["player"], "aud": "app" }), Err("another audience")),
        (json!({ "permissions": ["player"], "iss": issuer.trim_end_matches('/') }), Err("another issuer")),
        (json!({ "permissions": ["player"], "aud": null, "client_id": api }), Err("no claim `aud`")),
    ];

    check_claims(&options, &[], &default_claims, cases).await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn keycloak_token_claims_map_to_roles() {
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("razz.toml");
    let claims = r#"token-roles-claim = ["realm_access.roles", "resource_access.poker.example.roles"]"#;
    std::fs::write(&file, claims).expect("written");
    let default_claims = json!({
        "iss": "https://id.example/realms/poker", "sub": UUID, "aud": ["razz-dealer", "account"], "typ": "Bearer",
        "realm_access": { "roles": ["default-roles-poker", "offline_access", "uma_authorization"] },
        "resource_access": { "account": { "roles": ["manage-account", "operator"] } },
    });

    let cases: &[Case] = &[
        (json!({ "realm_access": { "roles": ["offline_access", "player"] } }), Ok(&[Player])),
        (json!({ "resource_access": { "poker.example": { "roles": ["platform"] } } }), Ok(&[Platform])),
        (json!({ "realm_access.roles": ["auditor"], "realm_access": { "roles": ["operator"] } }), Ok(&[Auditor])),
        (json!({}), Err("none of the roles")),
        (json!({ "realm_access": ["platform"] }), Err("`realm_access.roles`")),
        (json!({ "realm_access": { "roles": ["player"] }, "aud": "account" }), Err("another audience")),
    ];

    check_claims(&["--config", &file.display().to_string()], &[("RAZZ_TOKEN_CLIENT_ID", "")], &default_claims, cases)
        .await;
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs openssl: tests/run"]
async fn cognito_token_claims_map_to_roles() {
    let variables = [("RAZZ_TOKEN_ROLES_CLAIM", "cognito:groups,scope"), ("RAZZ_TOKEN_CLIENT_ID", "app,lobby,")];
    let default_claims = json!({
        "iss": "https://cognito.example/eu-west-1_pool", "sub": UUID, "client_id": "app", "token_use": "access",
        "scope": "aws.cognito.signin.user.admin openid", "cognito:groups": ["eu-west-1_pool_Google", "player"],
    });
    let scope = "razz-dealer/platform other/operator razz-dealer/cashier";
    let machine = json!({ "sub": "lobby", "client_id": "lobby", "cognito:groups": null, "scope": scope });

    let cases: &[Case] = &[
        (json!({}), Ok(&[Player])),
        (machine, Ok(&[Platform, Cashier])),
        (json!({ "client_id": "other" }), Err("does not accept its `client_id`")),
        (json!({ "client_id": "" }), Err("does not accept its `client_id`")),
        (json!({ "client_id": null }), Err("needs the claims")),
        (json!({ "aud": "another-api" }), Err("another audience")),
        (json!({ "aud": [] }), Err("another audience")),
        (json!({ "token_use": "id", "aud": "app", "client_id": null }), Err("another audience")),
    ];

    check_claims(&[], &variables, &default_claims, cases).await;
}

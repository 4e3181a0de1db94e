//! Tests how the store reports the errors of Postgres.

use razz_dealer::internal::store::postgres::{PostgresSettings, migrate};
use razz_dealer::internal::store::{Store, StoreError};
use razz_dealer::pb;
use sqlx::{AssertSqlSafe, Connection as _, PgConnection};
use support::database::{Database, run};
use support::errors::error_info_value;
use support::fleet::Fleet;
use support::model::Model;
use support::requests::deposit;
use tonic::Code;

/// Makes reads of a wallet fail with the SQLSTATE in `fault`, until the sequence `attempts` passes `fault.last`.
const FAILING_WALLETS: &str = "
    CREATE TABLE fault AS SELECT '40001' AS code, 1000 AS last;
    CREATE SEQUENCE attempts;
    CREATE FUNCTION fail() RETURNS boolean LANGUAGE plpgsql STABLE SECURITY DEFINER AS $$ BEGIN
        IF nextval('attempts') <= (SELECT last FROM fault) THEN
            RAISE 'the cause' USING ERRCODE = (SELECT code FROM fault);
        END IF;
        RETURN true;
    END $$;
    ALTER TABLE wallets RENAME TO real_wallets;
    CREATE VIEW wallets AS SELECT * FROM real_wallets WHERE fail();
    GRANT SELECT ON wallets TO razz_dealer";

const DAMAGE: [&str; 4] = ["XX001", "XX002", "22003", "22008"];

/// A code of each class of errors, and more of the classes whose codes are treated differently.
const NOT_DAMAGE: &str = "03000 08006 09000 0A000 0B000 0F000 0L000 0P000 0Z000 20000 21000 2200H 22021 22P05 23502 \
    23505 23514 24000 25006 26000 27000 28000 2B000 2D000 2F000 34000 38000 39000 3B000 3D000 3F000 40001 40003 40P01 \
    42501 44000 53100 53200 54000 54001 55000 57014 58030 72000 F0000 HV000 P0001 RZ001 XX000 \
    22P02 25P03 28P01 42601 42P05 53300";

/// The codes of `NOT_DAMAGE` that last until an operator acts. The others are violations, or pass by themselves.
const UNUSABLE: &str = "2200H 22021 22P02 22P05 25006 26000 28000 28P01 3D000 3F000 42501 42601 42P05 54000 54001";

/// The codes whose errors add advice, each with a part of it.
const ADVICE: [(&str, &str); 5] = [
    ("26000", "--database-pooler"),
    ("42P05", "--database-pooler"),
    ("42501", "must be a member of razz_dealer"),
    ("57014", "--database-timeout-ms"),
    ("XX000", "see the server's log"),
];

/// Makes every transfer fail with the SQLSTATE in `fault`.
const FAILING_TRANSFERS: &str = "
    CREATE TABLE fault AS SELECT '40001' AS code;
    CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $$ BEGIN
        RAISE 'the cause' USING ERRCODE = (SELECT code FROM fault);
    END $$;
    CREATE TRIGGER fail BEFORE INSERT ON wallet_records EXECUTE FUNCTION fail()";

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn only_damage_is_called_damage() {
    let database = Database::create().await;
    let store = database.store().await;
    let mut owner = PgConnection::connect(&database.owner_url()).await.expect("a connection");
    sqlx::raw_sql(FAILING_WALLETS).execute(&mut owner).await.expect("a view");

    for code in NOT_DAMAGE.split(' ').chain(DAMAGE) {
        let update = format!("UPDATE fault SET code = '{code}'");
        sqlx::raw_sql(AssertSqlSafe(update)).execute(&mut owner).await.expect("a code");

        let error = store.wallet(&support::wallet_key("ann")).await.expect_err(code);

        let is_damage = DAMAGE.contains(&code);
        let is_unstorable_text = ["22021", "22P05"].contains(&code);
        let is_violation = ["23502", "23514", "RZ001"].contains(&code);
        assert_eq!(error.to_string().contains("damaged"), is_damage, "{code}: {error}");
        assert_eq!(matches!(error, StoreError::Corrupt(_)), is_damage, "{code}: {error}");
        assert_eq!(matches!(error, StoreError::RejectedChange(_)), is_violation, "{code}: {error}");
        assert_eq!(matches!(error, StoreError::UnstorableText(_)), is_unstorable_text, "{code}: {error}");
        assert!(!(is_unstorable_text && error.is_outage()), "{code}: {error}");
        let is_unusable = UNUSABLE.split(' ').any(|unusable| unusable == code);
        let is_transient = !(is_damage || is_violation || is_unusable);
        assert_eq!(matches!(error, StoreError::Unusable(_)), is_unusable && !is_unstorable_text, "{code}: {error}");
        assert_eq!(matches!(error, StoreError::Unreachable(_)), is_transient, "{code}: {error}");
        assert!(error.to_string().contains("the cause"), "{code}: {error}");
        for (_, advice) in ADVICE {
            assert_eq!(error.to_string().contains(advice), ADVICE.contains(&(code, advice)), "{code}: {error}");
        }
    }
}

/// The caller retries, reloads or gives up by this kind. Only a lost connection may leave the outcome unknown.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn failed_commit_has_the_kind_of_its_sqlstate() {
    let database = Database::create().await;
    let store = database.store().await;
    let model = Model::with_open_hand(&*store, 1).await;
    let mut owner = PgConnection::connect(&database.owner_url()).await.expect("a connection");
    sqlx::raw_sql(FAILING_TRANSFERS).execute(&mut owner).await.expect("a trigger");
    let cause = || "the cause".to_owned();

    for (code, expected) in [
        ("23505", StoreError::Conflict),
        ("40001", StoreError::Conflict),
        ("40P01", StoreError::Conflict),
        ("55P03", StoreError::Busy),
        ("XX001", StoreError::Corrupt(cause())),
        ("2200H", StoreError::Unusable(cause())),
        ("54000", StoreError::Unusable(cause())),
        ("53100", StoreError::Unreachable(cause())),
        ("53300", StoreError::Unreachable(cause())),
        ("25P03", StoreError::Unreachable(cause())),
        ("40003", StoreError::OutcomeUnknown),
        ("08006", StoreError::OutcomeUnknown),
    ] {
        let update = format!("UPDATE fault SET code = '{code}'");
        sqlx::raw_sql(AssertSqlSafe(update)).execute(&mut owner).await.expect("a code");

        let committed = store.commit(model.epoch, model.deposit(1, code, 100)).await;

        assert_eq!(committed, Err(expected), "{code}");
    }
}

/// A standby cancels a read with 40001 if the read holds up its recovery.
#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn read_is_repeated_after_a_conflict() {
    let database = Database::create().await;
    let store = database.store().await;
    run(&database.owner_url(), &format!("{FAILING_WALLETS}; UPDATE fault SET last = 1")).await;

    store.wallet(&support::wallet_key("ann")).await.expect("the second attempt");
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn character_that_the_encoding_lacks_is_an_invalid_argument() {
    let fleet = Fleet::create().await;
    let (server, name) = (Database::server_url(), fleet.database.name());
    run(&server, &format!("DROP DATABASE {name}")).await;
    run(&server, &format!("CREATE DATABASE {name} OWNER owner ENCODING WIN1252 LOCALE 'C' TEMPLATE template0")).await;
    migrate(&PostgresSettings::new(&fleet.database.owner_url())).await.expect("migrated");
    let serve = fleet.serve();
    let mut client = serve.client().await;
    client.wallets.deposit(deposit(1, 100)).await.expect("a wallet");
    let suspension = crate::staff::suspend(1);
    let with_reason = |reason: &str| pb::SuspendPlayerRequest { reason: reason.to_owned(), ..suspension.clone() };

    let rejected = client.staff.suspend_player(with_reason("Łódź")).await.expect_err("WIN1252 has no Ł");
    let corrected = client.staff.suspend_player(with_reason("Lódz")).await;

    assert_eq!(rejected.code(), Code::InvalidArgument, "{rejected}");
    assert_eq!(error_info_value(&rejected, "cause").as_deref(), Some("TEXT_NOT_STORABLE"));
    assert!(rejected.message().contains("WIN1252"), "{rejected}");
    corrected.expect("the request ID is still free");
}

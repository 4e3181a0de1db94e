//! Without `sslmode`, a server must prove its identity, unless the URL shows that it is on this machine.
//!
//! The address 0.0.0.0 stands for another machine. It is no loopback address, but a connection to it reaches 127.0.0.1.

use super::tls::{ADVICE_TO_DISABLE_TLS, TlsPostgres};

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres: tests/run"]
async fn remote_server_that_declines_tls_is_refused() {
    let server = TlsPostgres::start_without_tls().await;

    server.check_cases(&[
        ("dealer@0.0.0.0", ADVICE_TO_DISABLE_TLS),
        ("dealer@0.0.0.0?keepalives_idle=30", ADVICE_TO_DISABLE_TLS),
        ("dealer@/ PGHOST=0.0.0.0", ADVICE_TO_DISABLE_TLS),
        ("dealer@0.0.0.0 PGSSLMODE=", ADVICE_TO_DISABLE_TLS),
        ("dealer@localhost?hostaddr=0.0.0.0", ADVICE_TO_DISABLE_TLS),
        // Each host has its own default.
        ("dealer@127.0.0.1,0.0.0.0", ADVICE_TO_DISABLE_TLS),
        ("dealer@127.0.0.1,localhost", ""),
        ("dealer@LOCALHOST", ""),
        ("dealer@db.test?hostaddr=127.0.0.1", ""),
        ("dealer@0.0.0.0?sslmode=verify-full", "TLS"),
        ("dealer@0.0.0.0 PGSSLMODE=verify-full", "TLS"),
        ("dealer@0.0.0.0?sslmode=disable", ""),
        ("dealer@0.0.0.0?sslmode=prefer", ""),
        ("dealer@0.0.0.0 PGSSLMODE=disable", ""),
    ]);
}

#[tokio::test(flavor = "multi_thread")]
#[ignore = "needs Postgres and openssl: tests/run"]
async fn remote_server_needs_a_trusted_certificate_for_its_name() {
    let server = TlsPostgres::start().await;

    server.check_cases(&[
        ("dealer@db.test?hostaddr=0.0.0.0&sslrootcert=ca.crt", ""),
        ("dealer@db.test?hostaddr=0.0.0.0&sslrootcert=other.crt", "UnknownIssuer"),
        ("dealer@other.test?hostaddr=0.0.0.0&sslrootcert=ca.crt", "not valid for name"),
        ("dealer@0.0.0.0", "Set sslrootcert"),
        ("dealer@0.0.0.0", ADVICE_TO_DISABLE_TLS),
        ("dealer@0.0.0.0?sslmode=verify-full", "UnknownIssuer"),
        ("dealer@0.0.0.0 PGSSLMODE=verify-full", "UnknownIssuer"),
        ("dealer@0.0.0.0?sslrootcert=missing.crt", "sslrootcert missing.crt"),
        // The server accepts this role only without TLS.
        ("plain@0.0.0.0?sslrootcert=other.crt", "UnknownIssuer"),
        ("dealer@0.0.0.0?sslmode=verify-ca&sslrootcert=ca.crt", ""),
        ("dealer@0.0.0.0?sslmode=require", ""),
    ]);
}

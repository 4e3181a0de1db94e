# shellcheck shell=bash
# The functions of the jobs in jobs.txt. tests/run provides their variables.

# needs WHAT TOOL...: ends the job if a tool is missing.
needs() {
    local tool
    for tool in "${@:2}"; do
        command -v "$tool" >/dev/null || { echo "NOT RUN: $1, because $tool is not installed" && exit; }
    done
}

check_tidy() {
    # In its own folder, it never waits for another build.
    cargo test --locked --package razz-dealer-tidy --target-dir "${CARGO_TARGET_DIR:-target}/tidy" -- --include-ignored
    patch -p 1 --dry-run <tests/upgrade/next.patch
}

check_docs() {
    tests/system/docs
    .ci/portable
    needs "the check of the generated API files" npm
    docs/generate --check
}

buf() { tests/clients/npx buf "$@"; }

check_protos() {
    needs "the checks of the protos" npm
    buf format proto --exclude-path proto/google --diff --exit-code
    buf lint proto
}

check_rustdoc() {
    # There are no examples. But with --examples and these packages, the dependencies are those that clippy checks.
    RUSTDOCFLAGS="-D warnings" cargo doc --locked --no-deps --lib --examples \
        --package razz-dealer --package razz-dealer-bench --package razz-dealer-tests
}

check_lints() {
    .ci/portable-test
    .ci/queue-test
    .ci/mirror-test
    .ci/debian-test
    needs "the linters of Python, shell, JavaScript and TypeScript" npm
    .ci/lint
    .ci/lint-test
}

# Plain `cargo test`, as on a machine with only Rust and a C compiler. A test that needs more fails here.
plain_cargo_test() {
    local tool stubs=$RAZZ_STAGE_RESULTS/stubs output=$RAZZ_STAGE_RESULTS/cargo.out cases=$RAZZ_EVIDENCE_CASES
    mkdir "$stubs"
    for tool in python3 node npm openssl psql sudo; do
        printf '#!/bin/sh\necho "a test that needs %s must say so in #[ignore]" >&2\nexit 127\n' $tool >"$stubs/$tool"
        chmod +x "$stubs/$tool"
    done
    unset "${!RAZZ_@}"
    tests/tools/same-dependencies
    PATH=$stubs:$PATH RAZZ_EVIDENCE_CASES=$cases cargo test --locked --no-fail-fast --config tests/tools/timed.toml |
        tee "$output"
    # Elsewhere, the tests that need Linux are ignored too.
    [ "$(uname -s)" != Linux ] || tests/tools/ignored check <"$output"
}

# Runs a group of tests, and reports each small sample as NOT RUN, so that CI fails on it.
rust_tests() {
    # These tests have the product's own timeouts, and share the cores with other jobs.
    [ "$(getconf _NPROCESSORS_ONLN)" -gt 2 ] || export RUST_TEST_THREADS=${RUST_TEST_THREADS-4}
    tests/tools/ignored "$1" 2>&1 | awk '{ sub(/.*small sample: /, "NOT RUN: a full sample: "); print; fflush() }'
}

# shellcheck disable=SC2153 # RAZZ_LOGS is no misspelling.
full_samples() {
    if [ -e "$RAZZ_LOGS/cargo.log" ] && [ -z "$RAZZ_LONG" ]; then export RAZZ_CARGO_OUTPUT=$RAZZ_LOGS/cargo.log; fi
    rust_tests samples
}

client() {
    # With these tools, a client that cannot be installed is a failure.
    if command -v npm >/dev/null && command -v chromium >/dev/null; then export RAZZ_CLIENTS_REQUIRED=1; fi
    tests/clients/run "$@"
}

check_verifiers() {
    if [ ! -e "$RAZZ_LOGS/service-samples.log" ]; then
        cargo test --locked --profile optimised --test rules --test simulation --test service -- --include-ignored \
            forged:: cards::deals::evidence log::second_opinion
    fi
    client verifiers
}

check_console() {
    needs "the tests of the console" npm chromium
    # Each test has its own limit. This one only ends a run that hangs, so a busy machine must not reach it.
    tests/clients/within 4800 tests/console/run
}

check_generated_pages() {
    docs/generate-commands --check "$RAZZ_DEALER"
    docs/generate-schema --check "$RAZZ_DEALER"
}

check_releases() {
    needs "the checks against the releases" npm
    tests/compat/run ${RAZZ_LONG:+--long}
}

check_replay() {
    "$RAZZ_DEALER" demo --seed 1
    [ -n "$RAZZ_SHARED" ] || { echo "NOT RUN: the replay of recorded hands, because ../shared lacks them" && exit; }
    tests/system/replay "$RAZZ_SHARED"
}

# Once more, one at a time, to print how long a restart, a failover and a recovery take.
print_recovery_times() {
    cargo test --locked --profile optimised --test service -- --include-ignored --nocapture --test-threads 1 \
        crash::restart availability::
}

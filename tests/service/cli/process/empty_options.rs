//! An empty option counts as unset, or stops the start. Scripts often pass on variables that are not set.

use razz_dealer::internal::clap::{self, Args};
use razz_dealer::internal::config::ServeConfig;
use support::command::{Process, RunOutput, command};
use support::wait::TIMEOUT;

use super::error_hints::WorkDir;

/// The options for which an empty value counts as unset, apart from switches. All others must refuse it.
const UNSET_IF_EMPTY: &str = "token-issuer token-roles-claim token-client-id console tlog-key-file old-verifier-key \
                              webhook-url webhook-secret-file https-proxy no-proxy otlp-endpoint metrics-listen log \
                              witness-file cash-currency";

/// Runs `config print --strict`, which makes the checks of `serve`.
fn check_config(file: &str, variables: &[(&str, &str)], options: &[&str]) -> RunOutput {
    let folder = tempfile::tempdir().expect("a folder");
    std::fs::write(folder.path().join("options.toml"), file).expect("written");
    let mut print = command(&["config", "print", "--strict", "--config", "options.toml"]);
    print.args(options).envs(variables.iter().copied()).current_dir(&folder);
    Process::spawn(print).finish(TIMEOUT)
}

#[test]
#[ignore = "needs an optimised build: tests/run"]
fn each_empty_option_counts_as_unset_or_is_refused_by_name() {
    for option in ServeConfig::augment_args(clap::Command::new("serve")).get_arguments() {
        let name = option.get_long().expect("a name");
        let variable = option.get_env().and_then(|name| name.to_str()).expect("a variable");
        let is_switch = !option.get_action().takes_values();
        let is_unset = is_switch || UNSET_IF_EMPTY.split_whitespace().any(|known| known == name);

        let mut runs = vec![check_config(&format!("{name} = ''"), &[], &[]), check_config("", &[(variable, "")], &[])];
        runs.extend((!is_switch).then(|| check_config("", &[], &[&format!("--{name}=")])));

        for RunOutput { code, err, .. } in runs {
            assert_eq!(code, Some(if is_unset { 0 } else { 2 }), "{name}: {err}");
            assert!(is_unset || err.contains(name), "{name}: {err}");
        }
    }
}

#[test]
fn empty_value_never_overrides_a_real_one() {
    const FILE: &str = "token-issuer = 'us'";
    const VARIABLE: &str = "RAZZ_TOKEN_ISSUER";

    for (run, expected) in [
        (check_config(FILE, &[(VARIABLE, "")], &[]), "RAZZ_TOKEN_ISSUER is empty, but would override token-issuer"),
        (check_config(FILE, &[], &["--token-issuer= "]), "--token-issuer is empty, but would override token-issuer"),
        (check_config("", &[(VARIABLE, "us")], &["--token-issuer="]), "would override RAZZ_TOKEN_ISSUER"),
        (check_config("log-json = true", &[("RAZZ_LOG_JSON", "")], &[]), "RAZZ_LOG_JSON is empty"),
    ] {
        assert!(run.code == Some(2) && run.err.contains(expected), "{expected}: {}", run.err);
    }
}

#[test]
fn empty_value_is_accepted_if_it_changes_nothing() {
    for run in [
        check_config("token-issuer = ''", &[("RAZZ_TOKEN_ISSUER", "")], &["--token-issuer="]),
        check_config("token-issuer = 'us'", &[("RAZZ_TOKEN_ISSUER", "")], &["--token-issuer=them"]),
        check_config("log-json = false", &[("RAZZ_LOG_JSON", "")], &[]),
        check_config("log-json = true", &[("RAZZ_LOG_JSON", "0")], &[]),
    ] {
        assert_eq!(run.code, Some(0), "{}", run.err);
    }
}

#[test]
fn empty_log_filter_keeps_the_default_level() {
    let folder = WorkDir::new();

    let dealer = folder.serve("--log=");

    assert!(dealer.log().contains("INFO"), "{}", dealer.log());
}

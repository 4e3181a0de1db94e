//! Finds the `razz-dealer` binary for the service tests.

use std::env;
use std::process::Command;
use std::sync::LazyLock;

/// Returns the path of `razz-dealer`. Uses `RAZZ_DEALER` if it is set, and otherwise builds the current source.
pub fn program() -> String {
    static PATH: LazyLock<Result<String, String>> =
        LazyLock::new(|| env::var("RAZZ_DEALER").or_else(|_| build_binary()));
    PATH.clone().unwrap_or_else(|errors| panic!("cannot build razz-dealer:\n{errors}"))
}

/// Builds the binary with this test's profile, and returns its path. `cargo test --test service` does not build another
/// package's binary, so the one in the target folder could be stale. After a plain `cargo test`, there is nothing to
/// compile.
fn build_binary() -> Result<String, String> {
    // The path of the test binary is TARGET/PROFILE/build/PACKAGE/HASH/out/NAME.
    let test = env::current_exe().expect("the path of this test");
    let folder = test.ancestors().nth(5).expect("the folder of the profile");
    let profile = folder.file_name().filter(|name| *name != "debug").unwrap_or("dev".as_ref());
    let mut cargo = Command::new(env!("CARGO"));
    cargo.args(["build", "--locked", "--message-format=json-render-diagnostics"]);
    cargo.arg("--profile").arg(profile).arg("--target-dir").arg(folder.parent().expect("the target folder"));
    // Remove the variables that Cargo and `tests/tools/timed.toml` set for tests, because some build scripts watch them
    // and would run again.
    cargo.env_remove("RUSTC_BOOTSTRAP");
    for name in env::vars_os().filter_map(|(name, _)| name.into_string().ok()) {
        if name.starts_with("CARGO_PKG_") || name.starts_with("CARGO_MANIFEST_") || name == "OUT_DIR" {
            cargo.env_remove(name);
        }
    }
    let output = cargo.current_dir(crate::root()).output().map_err(|error| error.to_string())?;
    let messages = serde_json::Deserializer::from_slice(&output.stdout).into_iter::<serde_json::Value>();
    let path = messages.map_while(Result::ok).find_map(|message| message["executable"].as_str().map(str::to_owned));
    path.filter(|_| output.status.success()).ok_or_else(|| String::from_utf8_lossy_owned(output.stderr))
}

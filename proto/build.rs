//! Compiles the protos with a compiler written in Rust, so that nothing but cargo is needed to build. Also extracts the
//! examples for the crate's front page from the manual.

use std::collections::BTreeSet;
use std::error::Error;
use std::path::{Path, PathBuf};

/// The folder with the API.
const API: &str = "razz/dealer/v1";

/// The part of the API that `serve` does not have.
const SANDBOX: &str = "sandbox_service.proto";

/// The page of the manual that has the examples for the crate's front page.
const EMBEDDING_PAGE: &str = "docs/api/embed.md";

fn main() -> Result<(), Box<dyn Error>> {
    // Not all of proto/: the client libraries are there too.
    println!("cargo:rerun-if-changed=proto/razz");
    println!("cargo:rerun-if-changed=proto/google");
    // sqlx reads them at compile time.
    println!("cargo:rerun-if-changed=migrations");
    enlarge_windows_stack()?;

    // Cargo keeps the output of earlier runs, so code that includes a file that is no longer generated would compile.
    let out = PathBuf::from(std::env::var("OUT_DIR")?);
    std::fs::remove_dir_all(&out)?;
    std::fs::create_dir(&out)?;
    extract_examples(&out)?;

    let names = std::fs::read_dir(format!("proto/{API}"))?.map(|entry| entry.map(|entry| entry.file_name()));
    let mut names = names.collect::<Result<BTreeSet<_>, _>>()?;
    names.retain(|name| name.to_str().is_some_and(is_proto));
    let api = compiler(names.iter().map(|name| Path::new(API).join(name)))?;
    // For reflection. What is stored is not part of the API.
    for (file, is_sandbox) in [("razz_descriptor.bin", false), ("sandbox_descriptor.bin", true)] {
        let part = names.iter().filter(|name| (*name == SANDBOX) == is_sandbox).map(|name| Path::new(API).join(name));
        std::fs::write(out.join(file), compiler(part)?.encode_file_descriptor_set())?;
    }
    tonic_prost_build::configure().compile_fds(api.file_descriptor_set())?;
    let records = compiler([PathBuf::from("razz/record/v1/record.proto")])?;
    // For the test that changes every field of every record.
    std::fs::write(out.join("record_descriptor.bin"), records.encode_file_descriptor_set())?;
    tonic_prost_build::configure().compile_fds(records.file_descriptor_set())?;
    Ok(())
}

/// Writes each Rust block of [`EMBEDDING_PAGE`] to a file. The page cannot be included whole, because its links would
/// lead nowhere.
fn extract_examples(out: &Path) -> Result<(), Box<dyn Error>> {
    println!("cargo:rerun-if-changed={EMBEDDING_PAGE}");
    let page = std::fs::read_to_string(EMBEDDING_PAGE)?;
    for (number, rest) in (1..).zip(page.split("```rust").skip(1)) {
        let (code, _) = rest.split_once("```").ok_or("an example without an end")?;
        std::fs::write(out.join(format!("example_{number}.md")), format!("```rust{code}```"))?;
    }
    Ok(())
}

/// Gives the binary's main thread a stack of 8 MiB, as on Linux and macOS. MSVC's default is only 1 MiB, and an
/// unoptimised build has large stack frames.
fn enlarge_windows_stack() -> Result<(), Box<dyn Error>> {
    if std::env::var("CARGO_CFG_TARGET_OS")? == "windows" {
        let option = if std::env::var("CARGO_CFG_TARGET_ENV")? == "msvc" { "/STACK:" } else { "-Wl,--stack," };
        println!("cargo:rustc-link-arg-bins={option}{}", 8 << 20);
    }
    Ok(())
}

/// Whether this is the name of a proto: `lower_snake_case.proto`. Editors and file managers leave other files behind,
/// such as `.DS_Store`, `._hand.proto`, `hand.proto~` and `hand copy.proto`.
fn is_proto(name: &str) -> bool {
    let is_snake_case = |stem: &str| stem.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_'));
    name.strip_suffix(".proto").is_some_and(|stem| !stem.is_empty() && is_snake_case(stem))
}

fn compiler(files: impl IntoIterator<Item = PathBuf>) -> Result<protox::Compiler, protox::Error> {
    let mut compiler = protox::Compiler::new(["proto"])?;
    // With comments: they become the documentation of `pb`, and reflection shows them to callers.
    compiler.include_source_info(true).include_imports(true).open_files(files)?;
    Ok(compiler)
}

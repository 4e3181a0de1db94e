//! The `razz-dealer` command.

use std::process::ExitCode;

use razz_dealer::internal::cli;

/// The allocator is mimalloc, because each API call allocates many small objects, and mimalloc handles those with less
/// CPU time than glibc's allocator.
#[global_allocator]
static ALLOCATOR: mimalloc::MiMalloc = mimalloc::MiMalloc;

#[tokio::main]
async fn main() -> ExitCode {
    // On a usage error, `parse` exits the process with code 2.
    let command = cli::parse();
    let code = match cli::run(command).await {
        Ok(code) => code,
        Err(error) => {
            cli::print_final_error(&error);
            cli::exit_code(&error)
        }
    };
    ExitCode::from(code)
}

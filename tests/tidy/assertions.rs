//! Checks that no test judges a failed call by its status code alone. Errors that demand opposite things of a caller
//! share a code: `UNAVAILABLE` can mean that a payment was refused, or that it was committed.

const FOLDERS: [&str; 4] = ["tests/service/", "tests/simulation/", "tests/binary/", "tests/support/"];

/// This file may read a code alone, because it maps codes to HTTP statuses.
const EXEMPT_FILE: &str = "tests/service/json/mod.rs";

/// Text that shows that the code is not all that a test compares, or that the call has succeeded.
const COMPANIONS: [&str; 5] = ["reason(", "details()", "error_info", "Code::Ok", "status.message()"];

/// The calls of `code()` that return the number of a poker action, or the exit code in the output of a process.
const OTHER_CODES: [&str; 3] = ["action.code()", "choice.code()", ".status.code()"];

/// How many lines away from the code its companion may be.
const REACH: usize = 2;

pub fn bare_code_violations(path: &str, text: &str) -> Vec<(usize, String)> {
    let is_checked = FOLDERS.iter().any(|folder| path.starts_with(folder)) && path != EXEMPT_FILE;
    // Without this type, a file has no gRPC code to compare with.
    if !is_checked || !text.contains("Code::") {
        return Vec::new();
    }

    let lines: Vec<&str> = text.lines().collect();
    let reads_code = |line: &str| line.contains(".code()") && !OTHER_CODES.iter().any(|call| line.contains(call));
    let has_companion = |at: usize| {
        let mut near = lines.iter().take(at + REACH + 1).skip(at.saturating_sub(REACH));
        near.any(|line| COMPANIONS.iter().any(|companion| line.contains(companion)))
    };

    let bare = (0..lines.len()).filter(|at| reads_code(lines[*at]) && !has_companion(*at));
    bare.map(|at| (at + 1, "compare more than the status code: use support::errors".to_owned())).collect()
}

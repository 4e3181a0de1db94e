//! Parses the error documentation in the comments of the proto files, so that tests can check it against real errors.

use razz_dealer::pb::ErrorReason;
use tonic::Code;

const REASONS_PROTO: &str = include_str!("../../../proto/razz/dealer/v1/error_reason.proto");

const SERVICE_PROTOS: [&str; 10] = [
    include_str!("../../../proto/razz/dealer/v1/audit_service.proto"),
    include_str!("../../../proto/razz/dealer/v1/dealer_service.proto"),
    include_str!("../../../proto/razz/dealer/v1/fairness_service.proto"),
    include_str!("../../../proto/razz/dealer/v1/history_service.proto"),
    include_str!("../../../proto/razz/dealer/v1/log_service.proto"),
    include_str!("../../../proto/razz/dealer/v1/report_service.proto"),
    include_str!("../../../proto/razz/dealer/v1/server_service.proto"),
    include_str!("../../../proto/razz/dealer/v1/staff_service.proto"),
    include_str!("../../../proto/razz/dealer/v1/table_service.proto"),
    include_str!("../../../proto/razz/dealer/v1/wallet_service.proto"),
];

const PREFIX: &str = "ERROR_REASON_";

/// Any RPC can return a reason below this number. An RPC's comment must list the higher reasons that it returns.
const FIRST_RPC_SPECIFIC_REASON: i32 = 20;

/// The status code and details that the proto comment documents for an error reason.
#[derive(Debug)]
pub struct DocumentedError {
    pub code: String,
    /// The metadata keys of the error.
    pub metadata: Vec<String>,
    pub has_bad_request: bool,
    pub has_retry_info: bool,
    pub has_turn: bool,
}

/// Returns the names of all error reasons that the server can send.
pub fn all_reasons() -> impl Iterator<Item = &'static str> {
    (1..1000)
        .filter_map(|number| ErrorReason::try_from(number).ok())
        .map(|reason| &reason.as_str_name()[PREFIX.len()..])
}

/// Returns the comment above the first line of `file` that starts with the given prefix.
fn comment_above(file: &'static str, line_prefix: &str) -> Option<String> {
    let lines: Vec<&str> = file.lines().map(str::trim).collect();
    let end = lines.iter().position(|line| line.starts_with(line_prefix))?;
    let begin = lines[..end].iter().rposition(|line| !line.starts_with("//")).map_or(0, |before| before + 1);
    Some(lines[begin..end].iter().map(|line| line.trim_start_matches('/').trim()).collect::<Vec<_>>().join(" "))
}

fn is_upper_snake_case(word: &str) -> bool {
    word.len() > 4 && word.bytes().all(|byte| byte.is_ascii_uppercase() || byte == b'_')
}

fn split_words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_').filter(|word| !word.is_empty())
}

/// Converts a name such as `FailedPrecondition` to `FAILED_PRECONDITION`.
fn to_upper_snake_case(camel: &str) -> String {
    let mut name = String::new();
    for letter in camel.chars() {
        if letter.is_uppercase() && !name.is_empty() {
            name.push('_');
        }
        name.push(letter.to_ascii_uppercase());
    }
    name
}

impl DocumentedError {
    pub fn for_reason(reason: &str) -> DocumentedError {
        let text = comment_above(REASONS_PROTO, &format!("{PREFIX}{reason} =")).expect(reason);
        let code = split_words(&text).find(|word| is_upper_snake_case(word)).expect("a code").to_owned();
        let (_, rest) = text.split_once(&code).expect("it is there");
        let facts = rest.strip_prefix(';').map(|facts| facts.split(['.', ':']).next().unwrap_or_default());
        let facts = facts.unwrap_or_default().split(',').map(str::trim).filter(|key| !key.is_empty());
        DocumentedError {
            metadata: facts.map(str::to_owned).collect(),
            has_bad_request: text.contains("BadRequest"),
            has_retry_info: text.contains("RetryInfo"),
            has_turn: text.contains("Carries the Turn"),
            code,
        }
    }

    pub fn has_code(&self, code: Code) -> bool {
        to_upper_snake_case(&format!("{code:?}")) == self.code
    }
}

/// Returns whether the proto comment of `rpc` lists `reason`, or any RPC can return that reason. `rpc` is the name of
/// the Rust method.
pub fn rpc_documents_reason(rpc: &str, reason: &str) -> bool {
    let number = ErrorReason::from_str_name(&format!("{PREFIX}{reason}")).expect("a reason") as i32;
    let name: String = rpc.split('_').map(|word| word[..1].to_uppercase() + &word[1..]).collect();
    let text = SERVICE_PROTOS.iter().find_map(|file| comment_above(file, &format!("rpc {name}(")));
    let is_general = number < FIRST_RPC_SPECIFIC_REASON || reason == "UPGRADE_NOT_FINISHED";
    is_general || split_words(&text.expect("an rpc")).any(|word| word == reason)
}

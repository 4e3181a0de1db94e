//! Parses the error documentation in the comments of the proto files, so that tests can check it against real errors.

use razz_dealer::pb::ErrorReason;
use tonic::Code;

const REASONS: &str = include_str!("../../../proto/razz/dealer/v1/error_reason.proto");

const SERVICES: [&str; 8] = [
    include_str!("../../../proto/razz/dealer/v1/audit_service.proto"),
    include_str!("../../../proto/razz/dealer/v1/dealer_service.proto"),
    include_str!("../../../proto/razz/dealer/v1/fairness_service.proto"),
    include_str!("../../../proto/razz/dealer/v1/history_service.proto"),
    include_str!("../../../proto/razz/dealer/v1/log_service.proto"),
    include_str!("../../../proto/razz/dealer/v1/staff_service.proto"),
    include_str!("../../../proto/razz/dealer/v1/table_service.proto"),
    include_str!("../../../proto/razz/dealer/v1/wallet_service.proto"),
];

const PREFIX: &str = "ERROR_REASON_";

/// Any RPC can return a reason below this number. An RPC's comment must list the higher reasons that it returns.
const OF_ONE_RPC: i32 = 20;

/// The status code and details that the proto comment documents for an error reason.
#[derive(Debug)]
pub struct Promise {
    pub code: String,
    /// The metadata keys of the error.
    pub facts: Vec<String>,
    pub wrong_fields: bool,
    pub delay: bool,
    pub turn: bool,
}

/// Returns the names of all error reasons that the server can send.
pub fn reasons() -> impl Iterator<Item = &'static str> {
    (1..1000)
        .filter_map(|number| ErrorReason::try_from(number).ok())
        .map(|reason| &reason.as_str_name()[PREFIX.len()..])
}

/// Returns the comment above the first line of `file` that starts with the given prefix.
fn comment(file: &'static str, begins: &str) -> Option<String> {
    let lines: Vec<&str> = file.lines().map(str::trim).collect();
    let end = lines.iter().position(|line| line.starts_with(begins))?;
    let begin = lines[..end].iter().rposition(|line| !line.starts_with("//")).map_or(0, |before| before + 1);
    Some(lines[begin..end].iter().map(|line| line.trim_start_matches('/').trim()).collect::<Vec<_>>().join(" "))
}

fn is_shouted(word: &str) -> bool {
    word.len() > 4 && word.bytes().all(|byte| byte.is_ascii_uppercase() || byte == b'_')
}

fn words(text: &str) -> impl Iterator<Item = &str> {
    text.split(|letter: char| !letter.is_ascii_alphanumeric() && letter != '_').filter(|word| !word.is_empty())
}

/// Converts a name such as `FailedPrecondition` to `FAILED_PRECONDITION`.
fn shouted(camel: &str) -> String {
    let mut name = String::new();
    for letter in camel.chars() {
        if letter.is_uppercase() && !name.is_empty() {
            name.push('_');
        }
        name.push(letter.to_ascii_uppercase());
    }
    name
}

impl Promise {
    pub fn of(reason: &str) -> Promise {
        let text = comment(REASONS, &format!("{PREFIX}{reason} =")).expect(reason);
        let code = words(&text).find(|word| is_shouted(word)).expect("a code").to_owned();
        let (_, rest) = text.split_once(&code).expect("it is there");
        let facts = rest.strip_prefix(';').map(|facts| facts.split(['.', ':']).next().unwrap_or_default());
        let facts = facts.unwrap_or_default().split(',').map(str::trim).filter(|fact| !fact.is_empty());
        Promise {
            facts: facts.map(str::to_owned).collect(),
            wrong_fields: text.contains("BadRequest"),
            delay: text.contains("RetryInfo"),
            turn: text.contains("Carries the Turn"),
            code,
        }
    }

    pub fn is_of(&self, code: Code) -> bool {
        shouted(&format!("{code:?}")) == self.code
    }
}

/// Returns whether the proto comment of `rpc` lists `reason`, or any RPC can return that reason. `rpc` is the name of
/// the Rust method.
pub fn is_named_by(rpc: &str, reason: &str) -> bool {
    let number = ErrorReason::from_str_name(&format!("{PREFIX}{reason}")).expect("a reason") as i32;
    let name: String = rpc.split('_').map(|word| word[..1].to_uppercase() + &word[1..]).collect();
    let text = SERVICES.iter().find_map(|file| comment(file, &format!("rpc {name}(")));
    number < OF_ONE_RPC || words(&text.expect("an rpc")).any(|word| word == reason)
}

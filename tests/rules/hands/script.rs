//! Parses a script file and runs it.

use std::collections::BTreeSet;

use super::ending::ObservedResult;
use super::runner::{RuleOverride, Runner};

/// A parsed script.
pub struct Script {
    /// The file's name.
    pub name: String,
    /// The rule numbers listed in the header.
    pub rules: Vec<u8>,
    /// The rule that the `flip` statement varies, if there is one.
    pub flip: Option<String>,
    /// The values to try for the flipped rule.
    values: Vec<String>,
    /// The statements, each with its line number.
    statements: Vec<(usize, String)>,
    /// The line number just past the end of the file.
    end: usize,
}

/// The result of one run of a script.
#[derive(Clone)]
pub struct ScriptRun {
    /// The value of the flipped rule, or empty if the script has no `flip`.
    pub value: String,
    pub ending: ObservedResult,
    pub refusals: BTreeSet<&'static str>,
}

impl Script {
    pub fn parse(name: &str, text: &str) -> Result<Script, String> {
        let rules = text.lines().next().and_then(parse_header);
        let rules = rules.ok_or_else(|| format!("{name}:1: the header `# R1: what the hand proves` is missing"))?;
        if !text.lines().any(|line| line.starts_with("# By hand")) {
            return Err(format!("{name}:2: the arithmetic, `# By hand: ...`, is missing"));
        }

        let mut script = Script {
            name: name.to_owned(),
            rules,
            flip: None,
            values: Vec::new(),
            statements: Vec::new(),
            end: text.lines().count() + 1,
        };

        for (index, line) in text.lines().enumerate() {
            let statement = line.trim();
            match statement.strip_prefix("flip ") {
                _ if statement.is_empty() || statement.starts_with('#') => {}
                Some(flip) => {
                    let mut words = flip.split_whitespace().map(str::to_owned);
                    script.flip = words.next();
                    script.values = words.collect();
                }
                None => script.statements.push((index + 1, statement.to_owned())),
            }
        }
        Ok(script)
    }

    /// Plays the script once, or once under each value of the rule that it flips.
    pub fn play(&self) -> Result<Vec<ScriptRun>, String> {
        match &self.flip {
            None => Ok(vec![self.run_once(None)?]),
            Some(field) => {
                let flips = self.values.iter().map(|value| RuleOverride { field: field.clone(), value: value.clone() });
                flips.map(|flip| self.run_once(Some(flip))).collect()
            }
        }
    }

    fn run_once(&self, flip: Option<RuleOverride>) -> Result<ScriptRun, String> {
        let value = flip.as_ref().map_or_default(|flip| flip.value.clone());
        let run = if value.is_empty() { String::new() } else { format!(" (under {value})") };
        let mut runner = Runner::new(flip);

        for (line, statement) in &self.statements {
            runner.run(statement).map_err(|problem| format!("{}:{line}: {problem}{run}", self.name))?;
        }
        runner.check_final_state().map_err(|problem| format!("{}:{}: {problem}{run}", self.name, self.end))?;
        Ok(ScriptRun { value, ending: runner.observed_result(), refusals: runner.refusals })
    }
}

/// Parses the rule numbers from a header such as `# R19 R21: ...`.
fn parse_header(line: &str) -> Option<Vec<u8>> {
    let (rules, _) = line.strip_prefix("# ")?.split_once(':')?;
    rules.split_whitespace().map(|rule| rule.strip_prefix('R')?.parse::<u8>().ok()).collect()
}

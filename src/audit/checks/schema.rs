//! Checks that the database has the schema that the migrations create. The other checks rely on it: they read rows by
//! their keys, and assume that every reader sees the same rows.

use crate::audit::context::{Findings, Inputs, format_list};
use crate::audit::data::{Finding, FindingLocation, WarningKind};
use crate::store::StoreError;
use crate::store::audit::schema::SchemaComparison;

/// How the description of every finding about the schema begins.
const SCHEMA_DIFFERS: &str = "the schema is not as expected: ";

/// The maximum number of differences listed. Any further ones are only counted.
const MAX_LISTED: usize = 100;

/// Whether `text` is the complete text of a finding about the schema.
pub(crate) fn is_about_schema(text: &str) -> bool {
    text.strip_prefix("database: ").is_some_and(|what| what.starts_with(SCHEMA_DIFFERS))
}

/// What the later steps of an audit need to know about the schema.
#[derive(Clone, Copy)]
pub struct SchemaCheck {
    /// Whether this audit or an earlier one has checked the schema.
    pub was_ever_checked: bool,
    /// Whether rows contradict an index or the bounds of a partition. Two queries can then see different rows.
    pub has_false_declarations: bool,
}

/// Checks the schema, and in a full audit also that the rows agree with it.
pub async fn check_schema(inputs: &Inputs<'_>, findings: &mut Findings) -> Result<SchemaCheck, StoreError> {
    let at = FindingLocation::default();
    let was_checked = compare_schema(inputs, findings).await?;

    // With only a warning, the house could hide an altered schema by revoking the right to read the catalogue.
    let was_checked_before = inputs.earlier.is_some_and(|earlier| earlier.has_checked_schema);
    if was_checked_before && !was_checked {
        let what = "the schema could not be checked, although an earlier check could read it".to_owned();
        findings.add(Finding::Record { at: at.clone(), what });
    }

    let mut has_false_declarations = false;
    if inputs.reads_all_hands() {
        let schema = inputs.store.parts().schema;
        for damage in findings.report_if_corrupt(&at, schema.check_integrity().await)?.unwrap_or_default() {
            let what = format!("the file fails SQLite's integrity check: {damage:?}");
            findings.add(Finding::Record { at: at.clone(), what });
        }

        let differences = warn_if_unusable(
            findings,
            "the rows were not compared with the schema",
            schema.find_false_declarations().await,
        )?
        .unwrap_or_default();
        has_false_declarations = !differences.is_empty();
        report_differences(findings, differences);
    }
    Ok(SchemaCheck { was_ever_checked: was_checked || was_checked_before, has_false_declarations })
}

/// Like [`check_schema`], but reads only the catalogue.
pub async fn compare_schema(inputs: &Inputs<'_>, findings: &mut Findings) -> Result<bool, StoreError> {
    let schema = inputs.store.parts().schema;
    let at = FindingLocation::default();

    let comparison = warn_if_unusable(findings, "the schema was not checked", schema.compare_schema().await)?;
    let Some(SchemaComparison { differences, newer_objects }) = comparison else { return Ok(false) };
    report_differences(findings, differences);

    if !newer_objects.is_empty() {
        let objects = format_list(newer_objects);
        let what = format!("the schema is newer than this version, so these were not checked: {objects}");
        findings.warn(WarningKind::SchemaNotChecked, &at, &what);
    }
    Ok(true)
}

/// Returns the result of a read, or `None` after a warning that this login may not make it, or a finding about damage.
fn warn_if_unusable<T>(
    findings: &mut Findings,
    warning: &str,
    read: Result<T, StoreError>,
) -> Result<Option<T>, StoreError> {
    let at = FindingLocation::default();
    if let Err(StoreError::Unusable(why)) = read {
        findings.warn(WarningKind::SchemaNotChecked, &at, &format!("{warning}: {why}"));
        return Ok(None);
    }
    findings.report_if_corrupt(&at, read)
}

fn report_differences(findings: &mut Findings, mut differences: Vec<String>) {
    if differences.len() > MAX_LISTED {
        let unlisted = differences.split_off(MAX_LISTED).len();
        differences.push(format!("further differences, which are not listed: {unlisted}"));
    }
    for difference in differences {
        findings.add(Finding::Record { at: FindingLocation::default(), what: format!("{SCHEMA_DIFFERS}{difference}") });
    }
}

//! Checks that the database has the schema that the migrations create. The other checks rely on it: they read rows by
//! their keys, and assume that every reader sees the same rows.

use crate::audit::context::{Findings, Inputs, format_list};
use crate::audit::data::{Finding, FindingLocation, WarningKind};
use crate::store::StoreError;
use crate::store::schema::SchemaComparison;

/// How the description of every finding about the schema begins.
const SCHEMA_DIFFERS: &str = "the schema is not as expected: ";

/// The maximum number of differences listed. Any further ones are only counted.
const MAX_LISTED: usize = 100;

/// Whether `text` is the complete text of a finding about the schema.
pub(crate) fn is_about_schema(text: &str) -> bool {
    text.strip_prefix("database: ").is_some_and(|what| what.starts_with(SCHEMA_DIFFERS))
}

/// Checks the schema, and in a full audit also the integrity of an SQLite file. Returns whether this audit or an
/// earlier one has checked the schema.
pub async fn check_schema(inputs: &Inputs<'_>, findings: &mut Findings) -> Result<bool, StoreError> {
    let at = FindingLocation::default();
    let was_checked = compare_schema(inputs, findings).await?;

    // With only a warning, the house could hide an altered schema by revoking the right to read the catalogue.
    let was_checked_before = inputs.earlier.is_some_and(|earlier| earlier.has_checked_schema);
    if was_checked_before && !was_checked {
        let what = "the schema could not be checked, although an earlier check could read it".to_owned();
        findings.add(Finding::Record { at: at.clone(), what });
    }

    if let Some(schema) = inputs.store.parts().schema.filter(|_| inputs.reads_all_hands()) {
        for damage in findings.report_if_corrupt(&at, schema.check_integrity().await)?.unwrap_or_default() {
            let what = format!("the file fails SQLite's integrity check: {damage:?}");
            findings.add(Finding::Record { at: at.clone(), what });
        }
    }
    Ok(was_checked || was_checked_before)
}

/// Like [`check_schema`], but reads only the catalogue.
pub async fn compare_schema(inputs: &Inputs<'_>, findings: &mut Findings) -> Result<bool, StoreError> {
    let Some(schema) = inputs.store.parts().schema else { return Ok(false) };
    let at = FindingLocation::default();

    let comparison = match schema.compare_schema().await {
        Err(StoreError::Unusable(why)) => {
            findings.warn(WarningKind::SchemaNotChecked, &at, &format!("the schema was not checked: {why}"));
            None
        }
        comparison => findings.report_if_corrupt(&at, comparison)?,
    };
    let Some(SchemaComparison { mut differences, newer_objects }) = comparison else { return Ok(false) };

    if differences.len() > MAX_LISTED {
        let unlisted = differences.split_off(MAX_LISTED).len();
        differences.push(format!("further differences, which are not listed: {unlisted}"));
    }
    for difference in differences {
        findings.add(Finding::Record { at: at.clone(), what: format!("{SCHEMA_DIFFERS}{difference}") });
    }

    if !newer_objects.is_empty() {
        let objects = format_list(newer_objects);
        let what = format!("the schema is newer than this version, so these were not checked: {objects}");
        findings.warn(WarningKind::SchemaNotChecked, &at, &what);
    }
    Ok(true)
}

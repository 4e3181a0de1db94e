//! Describes the objects of a schema that the migrations do not create.

use sha2::{Digest, Sha256};

pub(in crate::store) fn describe_unknown_trigger(table: &str, name: &str, code: &str) -> String {
    format!(
        "the trigger {name:?} of {table} runs code that comes from no migration (hash {}), and can change any row when \
         a dealer writes. Drop it, or restore its definition from docs/schema/",
        hash_definition(code)
    )
}

pub(in crate::store) fn describe_unknown_declaration(table: &str, kind: &str, name: &str, definition: &str) -> String {
    let advice = match kind {
        "index" => "If it is your own, drop it, or replace it with one that has no WHERE and no expression. Otherwise",
        "CHECK constraint" => "If it is your own, drop it, or add it again as NOT VALID. Otherwise",
        _ => "Drop it, or",
    };
    // A dump and restore regroups nested conditions, and an acknowledgement should survive that. Whether a declaration
    // can be made false depends on what it calls, and not on its parentheses.
    let hash = hash_definition(&definition.replace(['(', ')'], ""));
    format!(
        "the {kind} {name:?} of {table} has a definition that comes from no migration (hash {hash}). The database \
         trusts it, so it can change which rows a query sees. {advice} restore its definition from docs/schema/"
    )
}

/// Returns a short hash of a changed definition. It goes into the finding, so that acknowledging one change does not
/// acknowledge the next.
pub(in crate::store) fn hash_definition(definition: &str) -> String {
    hex::encode(&Sha256::digest(definition)[..16])
}

#[cfg(test)]
mod tests {
    use super::describe_unknown_declaration;

    #[test]
    fn finding_about_a_constraint_survives_a_restore_but_not_a_change() {
        let describe = |condition| describe_unknown_declaration("wallets", "CHECK constraint", "ours", condition);
        let created = describe("(((balance >= 0) AND (balance <= 9)) AND (seq > 0))");

        assert_eq!(created, describe("((balance >= 0) AND (balance <= 9) AND (seq > 0))"));
        assert_ne!(created, describe("((balance >= 0) AND (balance <= 9) AND (seq > 1))"));
    }
}

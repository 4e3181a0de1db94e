//! Finds the tables whose row security applies to the database role. Sessions set `row_security = off`, so that role's
//! statements on them fail.

use std::sync::Arc;

use super::expected::table_names;
use crate::store::interface::StoreError;
use crate::store::postgres::link::pool::Pool;

/// Returns those of `tables` that are restricted, each with the role's quoted name. This takes no lock, and needs no
/// right to read the catalogue.
async fn read_restricted(pool: &Arc<Pool>, tables: &[&'static str]) -> Result<Vec<(String, String)>, StoreError> {
    let sql = "SELECT name, quote_ident(current_user) FROM unnest($1::text[]) AS name \
               WHERE row_security_active(to_regclass('public.' || name)::oid) ORDER BY name";
    pool.read_catalog(|| sqlx::query_as(sql).bind(tables.to_vec())).await
}

/// Whether row security keeps the role from reading the schema's version.
pub(in crate::store::postgres) async fn hides_version(pool: &Arc<Pool>) -> Result<bool, StoreError> {
    Ok(!read_restricted(pool, &["_sqlx_migrations"]).await?.is_empty())
}

/// Fails with both remedies if any table is restricted.
pub(in crate::store::postgres) async fn require_none(pool: &Arc<Pool>) -> Result<(), StoreError> {
    let restricted = read_restricted(pool, &table_names()).await?;
    let Some((first, role)) = restricted.first() else { return Ok(()) };

    let disable = |(table, _): &(String, String)| format!("ALTER TABLE public.{table} DISABLE ROW LEVEL SECURITY;");
    let statements: Vec<String> = restricted.iter().map(disable).collect();
    Err(StoreError::Unusable(format!(
        "the table {first} has row security ({} in all), which can hide records, such as a suspension. Either exempt \
         this login, by running `ALTER ROLE {role} BYPASSRLS` as an administrator, or run this SQL as the schema's \
         owner:\n{}",
        restricted.len(),
        statements.join("\n")
    )))
}

//! Maps between table IDs and display names. A name may be empty and need not be unique.

use std::collections::BTreeMap;

use anyhow::bail;

use super::options::NO_LIMIT;
use super::service::Service;
use crate::pb;
use crate::text::escape_for_terminal;

/// How many of the newest tables are shown by name rather than by ID. The limit bounds the number of calls needed to
/// look up names.
const MAX_NAMED_TABLES: usize = 5000;

#[derive(Default)]
pub(super) struct TableNames {
    pub by_id: BTreeMap<String, String>,
    /// The number of tables with each name.
    name_counts: BTreeMap<String, usize>,
}

impl TableNames {
    /// Reads the names of the newest tables in a currency. `None` means all currencies.
    pub async fn read_newest(service: &Service, currency: Option<&str>) -> anyhow::Result<TableNames> {
        TableNames::read(service, currency, MAX_NAMED_TABLES).await
    }

    /// Reads the names of all tables, which [`TableNames::find_id_by_name`] requires.
    pub async fn read_all(service: &Service, currency: Option<&str>) -> anyhow::Result<TableNames> {
        TableNames::read(service, currency, NO_LIMIT).await
    }

    async fn read(service: &Service, currency: Option<&str>, limit: usize) -> anyhow::Result<TableNames> {
        let request = pb::ListTablesRequest {
            include_closed: true,
            all_currencies: currency.is_none(),
            currency: currency.unwrap_or_default().to_owned(),
            ..Default::default()
        };
        let (_, mut pages) = service.list(request, limit).await?;

        let mut names = TableNames::default();
        while let Some(tables) = pages.next().await? {
            for table in tables {
                let name = table.settings.unwrap_or_default().display_name;
                if !name.trim().is_empty() {
                    *names.name_counts.entry(name.clone()).or_default() += 1;
                    names.by_id.insert(table.table_id, name);
                }
            }
        }
        Ok(names)
    }

    /// Returns the table's name, or an empty string if it is unknown.
    fn name(&self, id: &str) -> &str {
        self.by_id.get(id).map_or("", String::as_str)
    }

    /// Returns the label to print for a table. A unique name is printed alone, and a shared name is printed with the
    /// ID. A table without a known name is labelled by its ID.
    pub fn label(&self, id: &str) -> String {
        let name = self.name(id);
        match self.name_counts.get(name) {
            None => id.to_owned(),
            Some(1) => name.to_owned(),
            Some(_) => format!("{name} ({id})"),
        }
    }

    /// Returns the ID of the table with this name, ignoring case. Fails unless exactly one table matches.
    pub fn find_id_by_name(&self, name: &str) -> anyhow::Result<String> {
        let wanted = name.trim().to_lowercase();
        let found = self.by_id.iter().filter(|(_, known)| known.trim().to_lowercase() == wanted);
        let ids: Vec<&str> = found.map(|(id, _)| id.as_str()).collect();
        let name = escape_for_terminal(name);
        match ids[..] {
            [id] => Ok(id.to_owned()),
            [] => bail!("no table is named \"{name}\": `razz-dealer tables --include-closed` lists names and IDs"),
            _ => bail!("{} tables are named \"{name}\". Specify one by its ID:\n{}", ids.len(), ids.join("\n")),
        }
    }
}

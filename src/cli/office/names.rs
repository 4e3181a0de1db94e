//! Maps between table IDs and display names. A name may be empty and need not be unique.

use std::collections::BTreeMap;

use anyhow::bail;
use uuid::Uuid;

use super::options::NO_LIMIT;
use super::service::Service;
use crate::client::FailedCall;
use crate::lists::table_names::look_up_names;
use crate::pb;
use crate::pb::ErrorReason;
use crate::text::escape_for_terminal;

/// The names of the tables that a list has shown so far.
#[derive(Default)]
pub(super) struct TableNames {
    pub by_id: BTreeMap<String, String>,
    /// The number of tables with each name.
    name_counts: BTreeMap<String, usize>,
}

impl TableNames {
    /// Reads the names of those of these tables that are not known yet.
    pub async fn look_up(&mut self, service: &Service, ids: Vec<String>) -> anyhow::Result<()> {
        let is_denied = |error: &anyhow::Error| {
            error.downcast_ref().is_some_and(|it: &FailedCall| it.reason == ErrorReason::NotAllowed)
        };
        let mut new = BTreeMap::new();
        let ids = ids.into_iter().filter(|id| !self.by_id.contains_key(id)).collect();
        match look_up_names(&mut new, ids, |request| service.call(request)).await {
            // The cashier role may list transfers but not tables, and so sees only their IDs.
            Err(error) if is_denied(&error) => {}
            result => result?,
        }

        for (id, mut name) in new {
            if name.trim().is_empty() {
                name.clear();
            }
            if self.by_id.insert(id, name.clone()).is_none() && !name.is_empty() {
                *self.name_counts.entry(name).or_default() += 1;
            }
        }
        Ok(())
    }

    /// Returns the label to print for a table. A name is printed alone, unless another table in the list has it too.
    /// A table without a known name is labelled by its ID.
    pub fn label(&self, id: &str) -> String {
        let name = self.by_id.get(id).map_or("", String::as_str);
        match self.name_counts.get(name) {
            None => id.to_owned(),
            Some(1) => name.to_owned(),
            Some(_) => format!("{name} ({id})"),
        }
    }
}

/// Returns the ID of the table with this ID or name. A name is compared, ignoring case, with those of all tables in
/// `currency`, or in any if that is `None`. Exactly one must match.
pub(super) async fn resolve_table_id(
    service: &Service,
    id_or_name: &str,
    currency: Option<&str>,
) -> anyhow::Result<String> {
    if let Ok(id) = Uuid::try_parse(id_or_name) {
        return Ok(id.to_string());
    }

    let request = pb::ListTablesRequest {
        include_closed: true,
        all_currencies: currency.is_none(),
        currency: currency.unwrap_or_default().to_owned(),
        ..Default::default()
    };
    let (_, mut pages) = service.list(request, NO_LIMIT).await?;

    let wanted = id_or_name.trim().to_lowercase();
    let has_name =
        |settings: &pb::TableSettings| !wanted.is_empty() && settings.display_name.trim().to_lowercase() == wanted;
    let mut ids = Vec::new();
    while let Some(tables) = pages.next().await? {
        ids.extend(tables.into_iter().filter(|it| it.settings.as_ref().is_some_and(has_name)).map(|it| it.table_id));
    }
    ids.sort();

    let name = escape_for_terminal(id_or_name);
    match &ids[..] {
        [id] => Ok(id.clone()),
        [] => bail!("no table is named \"{name}\": `razz-dealer tables --include-closed` lists names and IDs"),
        _ => bail!("{} tables are named \"{name}\". Specify one by its ID:\n{}", ids.len(), ids.join("\n")),
    }
}

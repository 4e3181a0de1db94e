//! Looks up the names of the tables that a list shows. The cost depends on the list, and not on the size of the room.

use std::collections::{BTreeMap, BTreeSet};

use super::{Cell, Column};
use crate::pb;

/// The maximum number of IDs that one `ListTables` accepts.
const IDS_PER_CALL: u16 = 1000;

/// Returns the IDs of the tables whose names these rows show.
pub(crate) fn find_named_tables<'a, R: 'a>(
    columns: impl IntoIterator<Item = &'a Column<R>>,
    rows: &[R],
) -> Vec<String> {
    let id_in = |cell| if let Cell::TableName(id) = cell { Some(id) } else { None };
    let columns = columns.into_iter().filter(|column| column.key == "table_name");
    columns.flat_map(|column| rows.iter().map(column.cell).filter_map(id_in)).collect()
}

/// Adds the tables with these IDs to `names`, unless it has them already. The name of an unknown table is empty.
pub(crate) async fn look_up_names<F: Future<Output = Result<pb::ListTablesResponse, E>>, E>(
    names: &mut BTreeMap<String, String>,
    ids: Vec<String>,
    list_tables: impl Fn(pb::ListTablesRequest) -> F,
) -> Result<(), E> {
    let is_new = |id: &String| uuid::Uuid::try_parse(id).is_ok() && !names.contains_key(id);
    let new = Vec::from_iter(ids.into_iter().filter(is_new).collect::<BTreeSet<_>>());

    for ids in new.chunks(IDS_PER_CALL.into()) {
        names.extend(ids.iter().map(|id| (id.clone(), String::new())));
        let request = pb::ListTablesRequest {
            table_ids: ids.to_vec(),
            page_size: IDS_PER_CALL.into(),
            include_closed: true,
            all_currencies: true,
            ..Default::default()
        };
        for table in list_tables(request).await?.tables {
            names.insert(table.table_id, table.settings.unwrap_or_default().display_name);
        }
    }
    Ok(())
}

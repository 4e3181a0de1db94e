//! Lists the changes to a table, excluding its hands.

use std::sync::Arc;

use super::attribution::Attribution;
use super::table_reader::TableReader;
use crate::dealer::Dealer;
use crate::dealer::error::DealerError;
use crate::ledger::{Seq, TableId};
use crate::record::TableRecord;

pub(crate) struct ListedChange {
    pub seq: Seq,
    pub record: Arc<TableRecord>,
    /// The previous record, if it is readable.
    pub previous: Option<Arc<TableRecord>>,
    pub actor: Attribution,
}

#[derive(Default)]
pub(crate) struct ChangePage {
    /// The changes, newest first.
    pub changes: Vec<ListedChange>,
    pub damaged: Vec<Seq>,
    /// The first record of the next page.
    pub next: Option<Seq>,
}

impl Dealer {
    /// Reads the records of a table backwards, starting at `from` or at the newest one.
    pub(crate) async fn table_changes(
        &self,
        table: TableId,
        from: Option<Seq>,
        limit: u32,
    ) -> Result<ChangePage, DealerError> {
        let _permit = self.state.permits.acquire_list().await?;
        let last = self.state.store.position(table, None).await?.ok_or(DealerError::TableUnknown(table))?.table.seq;

        let mut reader = TableReader::new(&*self.state.store);
        let mut page = ChangePage::default();
        for number in (1..=from.unwrap_or(last).0.min(last.0)).rev().take(limit as usize) {
            let seq = Seq(number);
            page.next = (number > 1).then_some(Seq(number - 1));
            let Some(record) = reader.read_record(table, number).await? else {
                page.damaged.push(seq);
                continue;
            };

            let actor = reader.attribute_table_change(table, seq, &record).await?;
            let previous = reader.read_record(table, number - 1).await?;
            page.changes.push(ListedChange { seq, record, previous, actor });
        }

        Ok(page)
    }
}

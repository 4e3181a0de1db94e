//! Takes suspended players out of play. The store keeps this work until it is done, and any dealer may do it.

use super::context::RequestContext;
use super::execute::execute;
use super::request::TableRequest;
use crate::dealer::Dealer;
use crate::dealer::error::{DealerError, isolated};
use crate::engine::{Currencies, PlayerId, TableCommand};
use crate::ledger::TableId;
use crate::store::LobbyFilter;
use crate::store::staff::{Pending, StaffStore};

/// How many tables are read at once.
const PAGE: u32 = 100;

impl Dealer {
    /// Finishes the pending suspensions of one player, or of all. Says whether there were any.
    pub(in crate::dealer) async fn finish_suspensions(&self, player: Option<&PlayerId>) -> Result<bool, DealerError> {
        let Some(staff) = self.state.store.parts().staff else { return Ok(false) };
        let all = staff.pending_suspensions(player).await?;
        let mut result = Ok(!all.is_empty());
        for pending in &all {
            result = Box::pin(self.finish_suspension(staff, pending)).await.and(result);
        }
        result
    }

    async fn finish_suspension(&self, staff: &dyn StaffStore, pending: &Pending) -> Result<(), DealerError> {
        // In this order, so that a seat which is taken after a reinstatement is never among the tables.
        let tables = self.open_tables_of(&pending.player).await?;
        if let Some(suspension) = self.state.open_cases(pending.player.as_str()).await?.first() {
            // All dealers use the same id, so a slow one repeats nothing. Players can see it, so it names no cause.
            let context = RequestContext::of_staff(&pending.id, &suspension.request.caller);
            let mut result = Ok(());
            // A table that fails must not keep the player at the others.
            for table in tables {
                result = isolated(Box::pin(self.suspend_at(table, &pending.player, &context))).await.and(result);
            }
            result?;
        }
        Ok(staff.remove_pending(&pending.id).await?)
    }

    async fn suspend_at(&self, table: TableId, player: &PlayerId, context: &RequestContext) -> Result<(), DealerError> {
        let suspend = TableRequest::Table(TableCommand::Suspend { player: player.clone() });
        match execute(self, table, context, &suspend).await {
            // The wallet is too full for the stack, so the player keeps the seat.
            Err(DealerError::ChipLimit | DealerError::RequestIdReused) => {}
            done => return done.map(drop),
        }
        let sit_out = TableCommand::SetSittingOut { player: player.clone(), sitting_out: true };
        execute(self, table, context, &TableRequest::Table(sit_out)).await.map(drop)
    }

    async fn open_tables_of(&self, player: &PlayerId) -> Result<Vec<TableId>, DealerError> {
        let filter =
            LobbyFilter { player: Some(player.clone()), currencies: Currencies::All, ..LobbyFilter::default() };
        let (mut tables, mut before) = (Vec::new(), None);
        loop {
            let page = self.state.store.lobby(&filter, before, PAGE).await?;
            tables.extend(page.iter().map(|row| row.key.1));
            let Some(last) = page.get(PAGE as usize - 1) else { return Ok(tables) };
            before = Some(last.key);
        }
    }
}

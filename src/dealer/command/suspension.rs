//! Removes suspended players from play. The pending work is stored until it is done, so any dealer can finish it.

use super::context::RequestContext;
use super::execute::execute;
use super::request::TableRequest;
use crate::dealer::Dealer;
use crate::dealer::error::{DealerError, catch_panic};
use crate::engine::{Currencies, PlayerId, TableCommand};
use crate::ledger::TableId;
use crate::store::LobbyFilter;
use crate::store::staff::{PendingSuspension, StaffStore};

/// The number of tables to read per page.
const PAGE_SIZE: u32 = 100;

impl Dealer {
    /// Finishes the pending suspensions of one player, or of all players. Returns whether there were any.
    pub(in crate::dealer) async fn finish_suspensions(&self, player: Option<&PlayerId>) -> Result<bool, DealerError> {
        let staff = self.state.store.parts().staff;
        let all = staff.pending_suspensions(player).await?;
        let mut result = Ok(!all.is_empty());
        for pending in &all {
            result = Box::pin(self.finish_suspension(staff, pending)).await.and(result);
        }
        result
    }

    async fn finish_suspension(&self, staff: &dyn StaffStore, pending: &PendingSuspension) -> Result<(), DealerError> {
        // Read the player's tables before their cases. In the other order, a player who is reinstated in between could
        // lose a seat that they have just taken.
        let tables = self.list_tables_of(&pending.player).await?;
        if let Some(suspension) = self.state.read_open_cases(pending.player.as_str()).await?.first() {
            // All dealers use the same request ID, so a slow dealer does not repeat the work. Players can see the ID,
            // so it must not reveal the suspension.
            let context = RequestContext::for_staff(&pending.id, &suspension.request.caller);
            let mut result = Ok(());
            // Continue after an error, so that the player is still removed from the other tables.
            for table in tables {
                result =
                    catch_panic(Box::pin(self.suspend_at_table(table, &pending.player, &context))).await.and(result);
            }
            result?;
        }

        Ok(staff.clear_pending_suspension(&pending.id).await?)
    }

    async fn suspend_at_table(
        &self,
        table: TableId,
        player: &PlayerId,
        context: &RequestContext,
    ) -> Result<(), DealerError> {
        let suspend = TableRequest::Table(TableCommand::Suspend { player: player.clone() });
        match execute(self, table, context, &suspend).await {
            // The wallet has no room for the stack, so the player keeps the seat and is sat out instead.
            // `RequestIdReused` means that an earlier attempt already did so.
            Err(DealerError::ChipLimit | DealerError::RequestIdReused) => {}
            done => return done.map(drop),
        }
        let sit_out = TableCommand::SetSittingOut { player: player.clone(), sitting_out: true };
        execute(self, table, context, &TableRequest::Table(sit_out)).await.map(drop)
    }

    /// Lists the tables at which the player has a seat. Closed tables count, because their seats can still hold chips.
    async fn list_tables_of(&self, player: &PlayerId) -> Result<Vec<TableId>, DealerError> {
        let player = Some(player.clone());
        let filter = LobbyFilter { player, closed: true, currencies: Currencies::All, ..LobbyFilter::default() };
        let mut tables = Vec::new();
        let mut before = None;
        loop {
            let page = self.state.store.lobby(&filter, before, PAGE_SIZE).await?;
            tables.extend(page.iter().map(|row| row.key.1));
            let Some(last) = page.get(PAGE_SIZE as usize - 1) else { return Ok(tables) };
            before = Some(last.key);
        }
    }
}

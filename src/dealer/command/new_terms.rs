//! Changes a cash table's settings after sitting its players out, so that nobody plays on terms unknown to them.

use super::MAX_ATTEMPTS;
use super::context::RequestContext;
use super::execute::{Checks, LockedTable};
use super::request::{SettingsUpdate, TableRequest};
use super::rights::Rights;
use crate::dealer::Dealer;
use crate::dealer::error::{DealerError, InvalidFields};
use crate::dealer::state::CachedTable;
use crate::dealer::view::{TableResponse, show};
use crate::engine::{Occupant, Rejection, Seat, TableCommand, Viewer};
use crate::ledger::TableId;
use crate::record::NEW_TERMS;
use crate::telemetry;

impl Dealer {
    /// Sits all players out, and updates the settings. The update is tried first, so neither an invalid request nor a
    /// late retry sits anybody out. The table stays locked throughout, or bots that sit in at once would keep undoing
    /// it.
    pub(crate) async fn sit_out_and_update(
        &self,
        rights: Rights,
        table: TableId,
        update: SettingsUpdate,
        context: &RequestContext,
    ) -> Result<TableResponse, DealerError> {
        let request = TableRequest::Update(update);
        let checks = Checks { rights, precondition: check_nobody_is_active };
        telemetry::describe_call(|call| call.table = Some(table.0));
        let slot = self.state.cache.slot(table);
        let locked = LockedTable::acquire(self, table, &slot).await?;

        // Each attempt sits out at most one player. The limit leaves room for a full table and the update itself.
        for _ in 0..MAX_ATTEMPTS {
            match locked.execute(checks, context, &request).await {
                // `check_nobody_is_active` uses `SeatTaken` to report a player who still has to be sat out.
                Err(DealerError::Rejected { why: Rejection::SeatTaken { .. }, .. }) => {
                    self.sit_out_one_player(&locked, table, &context.caller).await?;
                }
                Err(error) => return Err(error),
                Ok(_) => {
                    drop(locked);
                    let cached = self.state.snapshot(table).await.map_err(DealerError::after_commit)?;
                    return show::table_view(&self.state, &cached, &Viewer::Public)
                        .await
                        .map_err(DealerError::after_commit);
                }
            }
        }
        Err(DealerError::Busy)
    }

    async fn sit_out_one_player(
        &self,
        locked: &LockedTable<'_>,
        table: TableId,
        caller: &str,
    ) -> Result<(), DealerError> {
        let cached = self.state.snapshot(table).await?;
        let Some((_, occupant)) = active_players(&cached).next() else { return Ok(()) };
        let context = RequestContext::for_staff(&format!("{NEW_TERMS}{}", cached.tip.seq.0), caller);
        let command = TableCommand::SetSittingOut { player: occupant.player.clone(), sitting_out: true };

        match locked.execute(Checks::for_rights(Rights::Full), &context, &TableRequest::Table(command)).await {
            Ok(_) | Err(DealerError::Rejected { why: Rejection::NotSeated, .. }) => Ok(()),
            Err(error) => Err(error),
        }
    }
}

/// Returns the players who could be dealt into a later hand without calling `SitIn`.
fn active_players(cached: &CachedTable) -> impl Iterator<Item = (Seat, &Occupant)> {
    let seated = cached.table.state().seats.iter().filter_map(|(seat, occupant)| Some((seat, occupant.as_ref()?)));
    seated.filter(|(_, occupant)| !occupant.sitting_out && !occupant.leaving)
}

/// Fails with `SeatTaken`, which no update causes otherwise, if a player still has to be sat out.
fn check_nobody_is_active(cached: &CachedTable) -> Result<(), DealerError> {
    if cached.table.state().settings.tournament.is_some() {
        let expected = "no value at a tournament table, where players who sit out still pay antes";
        return Err(DealerError::Invalid(InvalidFields::one("sit_players_out", expected)));
    }

    // The dealer acts for a player who sits out after two missed turns. A table manager must not fold anybody's hand.
    let hand = cached.table.hand();
    if hand.is_open() && active_players(cached).any(|(seat, _)| hand.has_missed_turns(seat)) {
        return Err(Rejection::HandOpen { hand: hand.number() }.into());
    }

    match active_players(cached).next() {
        Some((seat, _)) => Err(Rejection::SeatTaken { seat }.into()),
        None => Ok(()),
    }
}

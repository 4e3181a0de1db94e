//! Commands that create and change tables.

use std::sync::Arc;

use super::auto_commands::run_auto_commands;
use super::context::RequestContext;
use super::decide::Rights;
use super::execute::{Checks, LockedTable, RequestIdScope, execute_with_checks};
use super::prepare::build_table_change;
use super::request::{SettingsUpdate, TableRequest, settings_bytes};
use super::{MAX_ATTEMPTS, execute};
use crate::dealer::Dealer;
use crate::dealer::error::{DealerError, InvalidFields};
use crate::dealer::limits::lock_with_timeout;
use crate::dealer::state::CachedTable;
use crate::dealer::view::commands::{AccessCheck, check_command_access};
use crate::dealer::view::{TableChanged, TableResponse, delay, guests, show};
use crate::engine::{Occupant, Rejection, Seat, Stops, Table, TableCommand, TableEvent, TableSettings, Viewer};
use crate::ledger::TableId;
use crate::record::{NEW_TERMS, RequestHash, Stream, TableRecord, Tip, request_hash};
use crate::store::{Commit, StoreError};
use crate::telemetry;

#[doc(hidden)]
impl Dealer {
    /// Creates a table with an ID that the caller has chosen, and with exactly these settings.
    ///
    /// # Errors
    /// [`DealerError::TableExists`] if a different request already created a table with this ID.
    pub async fn create_table(
        &self,
        id: TableId,
        settings: TableSettings,
        context: &RequestContext,
    ) -> Result<TableResponse, DealerError> {
        self.create_table_with_hash_input(id, &settings, &settings, Ok(()), context).await
    }

    /// Like `create_table`, but the request hash is computed from `hashed` instead of `settings`, so that it can match
    /// the hash of earlier versions. An error in `checked` is returned unless the request is a retry, because an
    /// earlier version may have accepted it.
    pub(crate) async fn create_table_with_hash_input(
        &self,
        id: TableId,
        settings: &TableSettings,
        hashed: &TableSettings,
        checked: Result<(), InvalidFields>,
        context: &RequestContext,
    ) -> Result<TableResponse, DealerError> {
        let _permit = self.state.permits.try_acquire_command()?;
        let [settings, hashed] = [settings, hashed].map(|given| given.with_clock_stops(Stops::default()));
        let hash = request_hash("CreateTable", &[&settings_bytes(&hashed)]);
        let created = Box::pin(self.commit_new_table_once(id, settings, checked, hash, context)).await?;
        let joined = Box::pin(self.attach_to_tournament_clock(created)).await.map_err(DealerError::after_commit)?;
        show::table_view(&self.state, &joined, &Viewer::Public).await.map_err(DealerError::after_commit)
    }

    async fn commit_new_table_once(
        &self,
        id: TableId,
        settings: TableSettings,
        checked: Result<(), InvalidFields>,
        hash: RequestHash,
        context: &RequestContext,
    ) -> Result<Arc<CachedTable>, DealerError> {
        telemetry::describe_call(|call| call.table = Some(id.0));
        let slot = self.state.cache.slot(id);
        let _guard = lock_with_timeout(&slot.writer).await?;

        let outcome = match checked.and_then(|()| self.check_currency_of_table(&settings)) {
            Ok(()) => self.commit_new_table(id, settings, hash, context).await,
            Err(fields) => Err(DealerError::Invalid(fields)),
        };
        let refusal = match outcome {
            Err(DealerError::Store(StoreError::Conflict | StoreError::DuplicateRequest)) => {
                DealerError::TableExists(id)
            }
            Err(refusal @ (DealerError::Invalid(_) | DealerError::UpgradeNotFinished(_))) => refusal,
            outcome => return outcome,
        };

        // Succeed only if this is a retry of the request that created the table.
        let original = execute::find_original_request(&self.state, RequestIdScope::NewTable(id), context, hash).await?;
        let original = original.ok_or(refusal)?;
        let current = self.state.snapshot_from_slot(id, &slot).await.map_err(DealerError::after_commit)?;
        original.confirm_durable(&self.state, current.epoch).await?;
        Ok(current)
    }

    async fn commit_new_table(
        &self,
        id: TableId,
        settings: TableSettings,
        hash: RequestHash,
        context: &RequestContext,
    ) -> Result<Arc<CachedTable>, DealerError> {
        let now = self.state.now();
        let mut new_table = CachedTable::new(id, Table::new(settings, now));
        let state = new_table.table.state().clone();
        let record = TableRecord { origin: context.build_origin(hash, now), event: TableEvent::TableCreated, state };
        let chained = self.state.chain(&Stream::Table(id), Tip::default(), &record).await?;
        // A new table has no earlier state, so it serves as both the state before and the state after.
        let change = build_table_change(&new_table, &new_table, chained, context, None);
        (new_table.tip, new_table.public_tip) = (change.record.tip(), change.record.tip());

        self.state.admit_commit(None).await?;
        self.state.store.commit(new_table.epoch, Commit::Table(Box::new(change))).await?;
        Ok(Arc::new(new_table))
    }

    /// Executes a table command, such as taking or leaving a seat. The engine alone decides on it, so unlike
    /// `CloseTable`, [`TableCommand::Close`] leaves seated players at the closed table.
    ///
    /// # Errors
    /// Fails if the table does not exist, the rules reject the command, or the wallet has too few chips.
    pub async fn change_table(
        &self,
        table: TableId,
        command: TableCommand,
        context: &RequestContext,
    ) -> Result<TableChanged, DealerError> {
        self.change_table_with_rights(Rights::Full, table, &TableRequest::Table(command), context).await
    }

    /// Updates some of a table's settings.
    ///
    /// # Errors
    /// Fails if the table does not exist, or if the new settings are inconsistent.
    pub async fn update_settings(
        &self,
        table: TableId,
        update: SettingsUpdate,
        context: &RequestContext,
    ) -> Result<TableResponse, DealerError> {
        Ok(self.change_table_with_rights(Rights::Full, table, &TableRequest::Update(update), context).await?.table)
    }

    /// Closes a table, unless that would leave players and their chips at it.
    pub(crate) async fn close_empty_table(
        &self,
        table: TableId,
        context: &RequestContext,
    ) -> Result<TableChanged, DealerError> {
        let checks = Checks { rights: Rights::Full, precondition: check_nobody_is_seated };
        self.change_table_with_checks(checks, table, &TableRequest::Table(TableCommand::Close), context).await
    }

    /// Changes a table's seats or settings, for a caller with the given rights.
    pub(crate) async fn change_table_with_rights(
        &self,
        rights: Rights,
        table: TableId,
        request: &TableRequest,
        context: &RequestContext,
    ) -> Result<TableChanged, DealerError> {
        self.change_table_with_checks(Checks::for_rights(rights), table, request, context).await
    }

    async fn change_table_with_checks(
        &self,
        checks: Checks,
        table: TableId,
        request: &TableRequest,
        context: &RequestContext,
    ) -> Result<TableChanged, DealerError> {
        let caller = context.player().unwrap_or(Viewer::Public);
        check_command_access(&self.state, table, None, &caller, AccessCheck::GuestList).await?;

        let result = execute_with_checks(checks, self, table, context, request).await;
        // The check above may have used a stale cache, which a retry or a rejection has now refreshed.
        let needs_recheck = match &result {
            Ok(done) => !done.is_new,
            Err(error) => guests::leaks_table_details(error),
        };
        if needs_recheck {
            check_command_access(&self.state, table, None, &caller, AccessCheck::GuestList).await?;
        }
        let mut done = result?;

        if request.changes_settings() {
            done.table =
                Box::pin(self.attach_to_tournament_clock(done.table)).await.map_err(DealerError::after_commit)?;
        }

        // If no hand is open, the caller expects the table to be closed when the call returns.
        if matches!(request, TableRequest::Table(TableCommand::CloseAfterHand | TableCommand::Close))
            && done.table.table.state().closing
        {
            done.table = Box::pin(run_auto_commands(self, done.table)).await;
        }

        // A suspended player can be moved to another tournament table, and must then sit out there too.
        if let Some(TableEvent::SeatTaken { player, .. }) = &done.event
            && done.table.table.state().settings.tournament.is_some()
            && Box::pin(self.finish_suspensions(Some(player))).await.map_err(DealerError::after_commit)?
        {
            done.table = Box::pin(self.state.snapshot(table)).await.map_err(DealerError::after_commit)?;
        }

        // An action never conflicts with a change to its table, so the commit did not notice if the hand has continued
        // at another dealer.
        if done.is_new && done.table.table.hand().is_open() {
            done.table = Box::pin(self.state.snapshot(table)).await.map_err(DealerError::after_commit)?;
        }

        // The response is normally the public view, which unary calls show without delay. A player without a seat, such
        // as one who retries a request after leaving, gets their own view instead, so that the spectator delay applies.
        let viewer = if delay::delays_unary_calls(&done.table, &caller) { caller } else { Viewer::Public };
        let table = show::table_view(&self.state, &done.table, &viewer).await.map_err(DealerError::after_commit)?;
        Ok(TableChanged { table, event: done.event })
    }
}

fn check_nobody_is_seated(cached: &CachedTable) -> Result<(), DealerError> {
    if cached.table.occupants().next().is_some() { Err(DealerError::PlayersSeated) } else { Ok(()) }
}

// Changes a cash table's settings after sitting its players out, so that nobody plays on terms unknown to them.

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

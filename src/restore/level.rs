//! The line `SetLevel`, which returns a tournament to an earlier level by lengthening that level at each of its tables.

use std::num::NonZeroU16;
use std::time::{Duration, SystemTime};

use serde::Deserialize;
use serde::de::value::MapDeserializer;

use super::calls::read_tables;
use super::{Output, new_request_id};
use crate::client::{Client, FailedCall, Reason};
use crate::grpc::JsonMembers;
use crate::pb;

#[derive(Debug, PartialEq, Eq, Deserialize)]
#[serde(deny_unknown_fields, rename_all = "camelCase")]
pub(super) struct SetLevel {
    pub currency: String,
    /// The level's position in the schedule, counting breaks.
    level: NonZeroU16,
    #[serde(alias = "minutes_left")]
    minutes_left: NonZeroU16,
}

impl SetLevel {
    pub fn from_json(members: JsonMembers<'_>) -> serde_json::Result<SetLevel> {
        SetLevel::deserialize(MapDeserializer::new(members.into_iter()))
    }

    /// Updates all open tables of the tournament. Play must be stopped, so that a repetition gives the same schedule.
    pub async fn apply(&self, client: &Client, out: &dyn Output) -> Result<(), FailedCall> {
        let filter = pb::ListTablesRequest { currency: self.currency.clone(), ..Default::default() };
        let tables = read_tables(client, filter).await?;
        let tables: Vec<_> =
            tables.iter().filter_map(|table| Some((table, table.settings.as_ref()?.tournament.as_ref()?))).collect();

        let Some((_, first)) = tables.first() else { return Err(self.refuse_currency("no open tournament")) };
        if tables.iter().any(|(_, tournament)| tournament.start_time != first.start_time) {
            return Err(self.refuse_currency("several open tournaments"));
        }

        // Check all tables before the first one is changed.
        let updates = tables.iter().map(|(table, tournament)| self.build_update(table, tournament));
        for update in updates.collect::<Result<Vec<_>, _>>()? {
            let table = client.tables.clone().update_table(update).await?.into_inner().table.unwrap_or_default();
            let level = table.level.unwrap_or_default();
            let minutes = (length(level.time_left).as_secs() + 30) / 60;
            say!(out, "table {}: level {}, minutes left: {minutes}", table.table_id, level.number);
        }
        Ok(())
    }

    fn refuse_currency(&self, found: &str) -> FailedCall {
        rejection(&format!("the currency {:?} has {found}, but must have one", self.currency))
    }

    fn build_update(
        &self,
        table: &pb::Table,
        tournament: &pb::Tournament,
    ) -> Result<pb::UpdateTableRequest, FailedCall> {
        let refuse = |why: &str| rejection(&format!("at table {}, {why}", table.table_id));
        let index = usize::from(self.level.get() - 1);
        let has_begun = table.level.as_ref().is_some_and(|current| current.number >= self.level.get().into());
        if !has_begun || index + 1 >= tournament.levels.len() {
            return Err(refuse(&format!("level {} has not begun, or is the last one", self.level)));
        }
        let played = time_played(tournament).ok_or_else(|| refuse("the clock has not stopped"))?;

        let mut levels = tournament.levels.clone();
        let earlier: Duration = levels[..index].iter().map(|level| length(level.duration)).sum();
        let passed = played.saturating_sub(earlier) + Duration::from_millis(500);
        let seconds = passed.as_secs().cast_signed() + 60 * i64::from(self.minutes_left.get());
        levels[index].duration = Some(prost_types::Duration { seconds, nanos: 0 });

        let tournament = Some(pb::Tournament { levels, ..Default::default() });
        Ok(pb::UpdateTableRequest {
            table_id: table.table_id.clone(),
            settings: Some(pb::TableSettings { tournament, ..Default::default() }),
            update_mask: Some(prost_types::FieldMask { paths: vec!["tournament.levels".to_owned()] }),
            request_id: new_request_id().map_err(|error| FailedCall::new(Reason::None, true, &error.to_string()))?,
            sit_players_out: false,
        })
    }
}

/// The API has no reason for a rejection that is made here.
fn rejection(message: &str) -> FailedCall {
    FailedCall::new(Reason::None, false, message)
}

/// Returns how long the tournament's clock ran until it stopped, or `None` if it is running.
fn time_played(tournament: &pb::Tournament) -> Option<Duration> {
    let start = SystemTime::try_from(tournament.start_time?).ok()?;
    let pause = SystemTime::try_from(tournament.pause_time?).ok()?;
    Some(pause.duration_since(start).ok()?.saturating_sub(length(tournament.paused_for)))
}

fn length(duration: Option<prost_types::Duration>) -> Duration {
    duration.and_then(|duration| duration.try_into().ok()).unwrap_or_default()
}

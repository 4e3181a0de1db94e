//! The SQL for tournament clocks, and the decoding of their rows.

use sqlx::AssertSqlSafe;

use crate::engine::{ClockHold, Currency, Micros, Stops, TournamentClock, TournamentKey};
use crate::store::interface::tournaments::{ClockChange, ClockKey, StoredClock};
use crate::store::interface::{Row, StoreError};

/// Records a heartbeat. The parameters are the time and [`TournamentClock::MAX_GAP`]. The first condition repeats the
/// partial index's condition, so that the index is used.
pub(in crate::store) const RECORD_HEARTBEAT: &str = "UPDATE tournament_clocks SET alive_at = $1 \
    WHERE (alive_at IS NOT NULL OR copied < version) AND pause_time IS NULL AND alive_at BETWEEN $1 - $2 AND $1";
pub(in crate::store) const MARK_COPIED: &str = "UPDATE tournament_clocks SET copied = $3 \
    WHERE currency = $1 AND start_time = $2 AND version = $3 AND copied < $3";

/// Compares and swaps a clock. The parameters are the currency and [`ClockChange::to_sql_parameters`]. Returns one row
/// on success, and none otherwise.
pub(in crate::store) const SWAP_CLOCK: &str = "INSERT INTO tournament_clocks AS stored \
    (currency, start_time, version, pause_time, paused_for, alive_at, play_stop) VALUES ($1, $2, $3, $4, $5, $6, $7) \
    ON CONFLICT (currency, start_time) \
    DO UPDATE SET version = $3, pause_time = $4, paused_for = $5, alive_at = $6, play_stop = $7 \
    WHERE stored.version = $8 AND stored.alive_at IS NOT DISTINCT FROM $9 AND stored.play_stop = $10 RETURNING version";

impl ClockChange<'_> {
    pub(in crate::store) fn to_sql_parameters(self) -> [Option<i64>; 9] {
        let ClockChange { key, old, new } = self;
        let time = |at: Option<Micros>| at.map(|at| at.0);
        [
            Some(key.start.0),
            Some(i64::from(new.stops.version)),
            time(new.stops.pause_time),
            Some(new.stops.paused_ms),
            time(new.alive_at),
            Some(new.hold as i64),
            Some(i64::from(old.stops.version)),
            time(old.alive_at),
            Some(old.hold as i64),
        ]
    }
}

pub(in crate::store) type ClockRow = (String, i64, i64, Option<i64>, i64, Option<i64>, i64, i64, Option<i64>);

/// Builds the query for clocks. If `has_key` is set, its parameters are the key's fields. `now` is the store's
/// expression for [`StoredClock::read_at`].
pub(in crate::store) fn build_clocks_query(has_key: bool, now: &str) -> AssertSqlSafe<String> {
    let clause = if has_key {
        "currency = $1 AND start_time = $2"
    } else {
        "alive_at IS NOT NULL OR copied < version OR play_stop <> 0"
    };
    AssertSqlSafe(format!(
        "SELECT currency, start_time, version, pause_time, paused_for, alive_at, copied, play_stop, {now} \
         FROM tournament_clocks WHERE {clause}"
    ))
}

/// Decodes clock rows. When all clocks are listed, a damaged clock is skipped, so that other tournaments keep running.
/// Each attempt to deal in the affected tournament still reports the damage.
pub(in crate::store) fn decode_clocks(rows: Vec<ClockRow>, has_key: bool) -> Result<Vec<StoredClock>, StoreError> {
    rows.into_iter().map(decode_clock).filter(|clock| has_key || clock.is_ok()).collect()
}

/// Builds the query for a page of all clocks. Its parameters are the key after which it starts, and the limit.
/// `play_stop` is the SQL that selects that column.
pub(in crate::store) fn build_clock_page_query(play_stop: &str) -> AssertSqlSafe<String> {
    AssertSqlSafe(format!(
        "SELECT currency, start_time, version, pause_time, paused_for, alive_at, copied, {play_stop}, \
             CAST(NULL AS bigint) \
         FROM tournament_clocks WHERE $1 IS NULL OR (currency, start_time) > ($1, $2) \
         ORDER BY currency, start_time LIMIT $3"
    ))
}

pub(in crate::store) fn decode_clock_page(rows: Vec<ClockRow>) -> Vec<Row<ClockKey, StoredClock>> {
    rows.into_iter().map(|row| Row { key: (row.0.clone(), row.1), row: decode_clock(row) }).collect()
}

fn decode_clock(row: ClockRow) -> Result<StoredClock, StoreError> {
    let (currency, start, version, pause_time, paused_ms, alive_at, copied, play_stop, now) = row;
    let damaged = || StoreError::Corrupt(format!("the row of {currency:?} in tournament_clocks is not a valid clock"));
    let start = Micros(start);
    let pause_time = pause_time.map(Micros);
    let alive_at = alive_at.map(Micros);
    let stops = Stops { version: u32::try_from(version).map_err(|_| damaged())?, pause_time, paused_ms };
    if !stops.is_valid_for_start_time(start) || alive_at.is_some_and(|at| at < start) {
        return Err(damaged());
    }

    let holds = [ClockHold::NoStop, ClockHold::Stop, ClockHold::StopAndPause];
    let hold = holds.into_iter().find(|hold| *hold as i64 == play_stop).ok_or_else(damaged)?;
    Ok(StoredClock {
        key: TournamentKey { currency: Currency::new(&currency).ok_or_else(damaged)?, start },
        clock: TournamentClock { start, stops, alive_at, hold },
        is_copied: copied >= version,
        read_at: now.map(Micros),
    })
}

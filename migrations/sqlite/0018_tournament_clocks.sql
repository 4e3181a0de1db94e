-- The clock that the tables with one currency and start share. It has a row from its first staff record, or its
-- first table with stops_in_outage. Times are in microseconds since 1970.
CREATE TABLE tournament_clocks (
    currency   TEXT NOT NULL,
    start_time INTEGER NOT NULL,
    -- Grows with each change of the next two columns. The records of the tables have a copy of all three.
    version    INTEGER NOT NULL,
    -- NULL while the clock runs.
    pause_time INTEGER,
    -- In milliseconds.
    paused_for INTEGER NOT NULL,
    -- The last heartbeat of any dealer, or the start if that is later. NULL if outages do not stop this clock.
    alive_at   INTEGER,
    -- The version that all tables have. So any dealer can finish the copies after a crash.
    copied     INTEGER NOT NULL DEFAULT 0,
    PRIMARY KEY (currency, start_time)
) STRICT, WITHOUT ROWID;
CREATE INDEX active_clocks ON tournament_clocks (currency) WHERE alive_at IS NOT NULL OR copied < version;

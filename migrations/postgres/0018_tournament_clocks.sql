-- The clock that the tables with one currency and start share. It has a row from its first staff record, or its
-- first table with stops_in_outage. Times are in microseconds since 1970.
CREATE TABLE tournament_clocks (
    currency   text NOT NULL,
    start_time bigint NOT NULL,
    -- Grows with each change of the next two columns. The records of the tables have a copy of all three.
    version    bigint NOT NULL,
    -- NULL while the clock runs.
    pause_time bigint,
    -- In milliseconds.
    paused_for bigint NOT NULL,
    -- The last heartbeat of any dealer, or the start if that is later. NULL if outages do not stop this clock.
    alive_at   bigint,
    -- The version that all tables have. So any dealer can finish the copies after a crash.
    copied     bigint NOT NULL DEFAULT 0,
    PRIMARY KEY (currency, start_time)
);
CREATE INDEX active_clocks ON tournament_clocks (currency) WHERE alive_at IS NOT NULL OR copied < version;

GRANT SELECT, INSERT, UPDATE ON tournament_clocks TO razz_dealer;

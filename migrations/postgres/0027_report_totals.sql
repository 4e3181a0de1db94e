-- More reports, which are derived from the log like those of migration 11. A new dealer rebuilds all reports to fill
-- these tables, and older dealers then refuse to serve reports.

-- The totals from which the books, statements and balances are computed. `player` is empty for the sum of all players
-- except the house. `span` says what a row covers from `start` on: one microsecond (0), a quarter-hour (1), a UTC day
-- (2) or all time (3). `figure` is the results of hands (0), deposits (1), withdrawals (2), bonuses (3), refunds (4),
-- cash-outs minus buy-ins (5), collected rake (6), or seats taken minus seats left (7).
CREATE TABLE report_totals (
    currency   text COLLATE "C" NOT NULL,
    player     text COLLATE "C" NOT NULL,
    span       bigint NOT NULL,
    start      bigint NOT NULL,
    figure     bigint NOT NULL,
    -- The amount is billions * 10^9 + units, so that it can exceed 64 bits.
    billions   bigint NOT NULL,
    units      bigint NOT NULL,
    -- The number of amounts that were added.
    entries    bigint NOT NULL,
    PRIMARY KEY (currency, player, span, start, figure)
);
CREATE INDEX report_totals_by_time ON report_totals (currency, span, start);

-- A row for each table record that opened a deck.
CREATE TABLE report_openings (
    n          bigint PRIMARY KEY,
    table_seq  bigint NOT NULL,
    table_id   bytea NOT NULL
);
CREATE INDEX report_openings_by_table ON report_openings (table_id, table_seq);

-- Empty reports need no rebuild. A room that has begun keeps its version, because older dealers may be counting it.
UPDATE report_cursor SET version = 2
WHERE version = 1 AND size = 0 AND NOT EXISTS (SELECT FROM tables) AND NOT EXISTS (SELECT FROM wallets);

-- Discards the reports. It waits only briefly for a reader such as pg_dump, because other readers queue behind it.
CREATE OR REPLACE FUNCTION razz_clear_reports(new_version bigint, old_generation bigint) RETURNS void LANGUAGE plpgsql
SECURITY DEFINER SET search_path = public, pg_temp SET lock_timeout = '500ms' AS $$
BEGIN
    -- Every statement that uses the cursor and another table locks the cursor first.
    LOCK report_cursor;
    UPDATE report_cursor SET version = new_version, generation = generation + 1, size = 0, root = '', unreadable = 0
    WHERE generation = old_generation;
    IF FOUND THEN
        TRUNCATE report_hands, report_seats, report_rake, report_totals, report_openings;
    END IF;
END
$$;

GRANT SELECT, INSERT ON report_totals, report_openings TO razz_dealer;
GRANT UPDATE (billions, units, entries) ON report_totals TO razz_dealer;

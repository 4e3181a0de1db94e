-- More reports, which are derived from the log like those of migration 11. A new dealer rebuilds all reports to fill
-- these tables.

-- The totals from which the books, statements and balances are computed. `player` is empty for the sum of all players
-- except the house. `span` says what a row covers from `start` on: one microsecond (0), a quarter-hour (1), a UTC day
-- (2) or all time (3). `figure` is the results of hands (0), deposits (1), withdrawals (2), bonuses (3), refunds (4),
-- cash-outs minus buy-ins (5), collected rake (6), or seats taken minus seats left (7).
CREATE TABLE report_totals (
    currency   TEXT NOT NULL,
    player     TEXT NOT NULL,
    span       INTEGER NOT NULL,
    start      INTEGER NOT NULL,
    figure     INTEGER NOT NULL,
    -- The amount is billions * 10^9 + units, so that it can exceed 64 bits.
    billions   INTEGER NOT NULL,
    units      INTEGER NOT NULL,
    -- The number of amounts that were added.
    entries    INTEGER NOT NULL,
    PRIMARY KEY (currency, player, span, start, figure)
) STRICT, WITHOUT ROWID;
CREATE INDEX report_totals_by_time ON report_totals (currency, span, start);

-- A row for each table record that opened a deck.
CREATE TABLE report_openings (
    n          INTEGER PRIMARY KEY,
    table_seq  INTEGER NOT NULL,
    table_id   BLOB NOT NULL
) STRICT;
CREATE INDEX report_openings_by_table ON report_openings (table_id, table_seq);

-- Empty reports need no rebuild.
UPDATE report_cursor SET version = 2 WHERE version = 1 AND size = 0;

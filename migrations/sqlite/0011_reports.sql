-- Reports. All of it is derived from the log, and RebuildReports discards it. `n` is the index of a row's entry in the
-- log. Times are microseconds since 1970.

-- How far the log is counted. It changes in the same transaction as the other tables.
CREATE TABLE report_cursor (
    -- The version of the contents. A dealer rebuilds older ones, and leaves newer ones alone.
    version    INTEGER NOT NULL,
    -- How often the reports were discarded.
    generation INTEGER NOT NULL,
    size       INTEGER NOT NULL,
    root       BLOB NOT NULL,
    unreadable INTEGER NOT NULL,
    only_row   INTEGER PRIMARY KEY CHECK (only_row = 1)
) STRICT;
INSERT INTO report_cursor VALUES (1, 0, 0, x'', 0, 1);

-- A row for each settled hand.
CREATE TABLE report_hands (
    n          INTEGER PRIMARY KEY,
    at         INTEGER NOT NULL,
    -- The latest record of the table at the deal. It tells which sessions the hand belongs to.
    table_seq  INTEGER NOT NULL,
    number     INTEGER NOT NULL,
    table_id   BLOB NOT NULL,
    hand       BLOB NOT NULL,
    currency   TEXT NOT NULL,
    facts      BLOB NOT NULL
) STRICT;
CREATE INDEX report_hands_by_time ON report_hands (currency, at, n);
CREATE INDEX report_hands_by_table ON report_hands (table_id, table_seq);

-- A row for each time that a player sat down (kind 0), added chips (1) or left (2).
CREATE TABLE report_seats (
    currency   TEXT NOT NULL,
    player     TEXT NOT NULL,
    n          INTEGER NOT NULL,
    at         INTEGER NOT NULL,
    table_id   BLOB NOT NULL,
    table_seq  INTEGER NOT NULL,
    kind       INTEGER NOT NULL,
    chips      INTEGER NOT NULL,
    PRIMARY KEY (currency, player, n)
) STRICT, WITHOUT ROWID;

-- The rake of the room (kind 0), of each table (1) and of each player (2), by quarter of an hour and by UTC day.
CREATE TABLE report_rake (
    currency   TEXT NOT NULL,
    kind       INTEGER NOT NULL,
    is_day     INTEGER NOT NULL,
    start      INTEGER NOT NULL,
    name       TEXT NOT NULL,
    rake       INTEGER NOT NULL,
    hands      INTEGER NOT NULL,
    PRIMARY KEY (currency, kind, is_day, start, name)
) STRICT, WITHOUT ROWID;

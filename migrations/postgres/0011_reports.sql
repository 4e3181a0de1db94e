-- Reports. All of it is derived from the log, and RebuildReports discards it. `n` is the index of a row's entry in the
-- log. Times are microseconds since 1970.

-- How far the log is counted. It changes in the same transaction as the other tables.
CREATE TABLE report_cursor (
    -- The version of the contents. A dealer rebuilds older ones, and leaves newer ones alone.
    version    bigint NOT NULL,
    -- How often the reports were discarded.
    generation bigint NOT NULL,
    size       bigint NOT NULL,
    root       bytea NOT NULL,
    unreadable bigint NOT NULL,
    only_row   bigint PRIMARY KEY CHECK (only_row = 1)
);
INSERT INTO report_cursor VALUES (1, 0, 0, '', 0, 1);

-- A row for each settled hand.
CREATE TABLE report_hands (
    n          bigint PRIMARY KEY,
    at         bigint NOT NULL,
    -- The latest record of the table at the deal. It tells which sessions the hand belongs to.
    table_seq  bigint NOT NULL,
    number     bigint NOT NULL,
    table_id   bytea NOT NULL,
    hand       bytea NOT NULL,
    currency   text COLLATE "C" NOT NULL,
    facts      bytea NOT NULL
);
CREATE INDEX report_hands_by_time ON report_hands (currency, at, n);
CREATE INDEX report_hands_by_table ON report_hands (table_id, table_seq);

-- A row for each time that a player sat down (kind 0), added chips (1) or left (2).
CREATE TABLE report_seats (
    currency   text COLLATE "C" NOT NULL,
    player     text COLLATE "C" NOT NULL,
    n          bigint NOT NULL,
    at         bigint NOT NULL,
    table_id   bytea NOT NULL,
    table_seq  bigint NOT NULL,
    kind       bigint NOT NULL,
    chips      bigint NOT NULL,
    PRIMARY KEY (currency, player, n)
);

-- The rake of the room (kind 0), of each table (1) and of each player (2), by quarter of an hour and by UTC day.
CREATE TABLE report_rake (
    currency   text COLLATE "C" NOT NULL,
    kind       bigint NOT NULL,
    is_day     boolean NOT NULL,
    start      bigint NOT NULL,
    name       text COLLATE "C" NOT NULL,
    rake       bigint NOT NULL,
    hands      bigint NOT NULL,
    PRIMARY KEY (currency, kind, is_day, start, name)
);

-- Discards the reports. It waits only briefly for a reader such as pg_dump, because other readers queue behind it.
CREATE FUNCTION razz_clear_reports(new_version bigint, old_generation bigint) RETURNS void LANGUAGE plpgsql
SECURITY DEFINER SET search_path = public, pg_temp SET lock_timeout = '500ms' AS $$
BEGIN
    -- Every statement that uses the cursor and another table locks the cursor first.
    LOCK report_cursor;
    UPDATE report_cursor SET version = new_version, generation = generation + 1, size = 0, root = '', unreadable = 0
    WHERE generation = old_generation;
    IF FOUND THEN
        TRUNCATE report_hands, report_seats, report_rake;
    END IF;
END
$$;

REVOKE EXECUTE ON FUNCTION razz_clear_reports(bigint, bigint) FROM PUBLIC;
GRANT EXECUTE ON FUNCTION razz_clear_reports(bigint, bigint) TO razz_dealer;
GRANT SELECT, UPDATE (size, root, unreadable) ON report_cursor TO razz_dealer;
GRANT SELECT, INSERT ON report_hands, report_seats, report_rake TO razz_dealer;
GRANT UPDATE (rake, hands) ON report_rake TO razz_dealer;

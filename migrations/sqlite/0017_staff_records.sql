-- Suspensions, revocations, pauses and their ends. The latest record of a subject says what holds.
CREATE TABLE staff_records (
    -- Without gaps.
    number       INTEGER PRIMARY KEY,
    stored_at    INTEGER NOT NULL DEFAULT (CAST(unixepoch('subsec') * 1000000 AS INTEGER)),
    -- suspend, freeze (which also blocks withdrawals), reinstate, revoke, restore, pause or resume.
    kind         TEXT    NOT NULL,
    -- A player, the name of a caller, or a table.
    subject      TEXT    NOT NULL,
    reason       TEXT    NOT NULL,
    caller       TEXT    NOT NULL,
    request_id   TEXT    NOT NULL,
    request_hash BLOB    NOT NULL CHECK (length(request_hash) = 32),
    UNIQUE (subject, request_id)
) STRICT;
CREATE INDEX staff_records_by_subject ON staff_records (subject, number);
CREATE INDEX revocations ON staff_records (number) WHERE kind IN ('revoke', 'restore');

CREATE TRIGGER staff_records_stay BEFORE UPDATE ON staff_records
BEGIN SELECT RAISE(ABORT, 'a record never changes'); END;

CREATE TRIGGER staff_records_are_kept BEFORE DELETE ON staff_records
BEGIN SELECT RAISE(ABORT, 'nothing is ever deleted'); END;

-- Suspended players who may still have to leave a seat or sit out. A row is committed with the suspension, or with a
-- move in a tournament. So the dealer can finish the work after a crash.
CREATE TABLE pending_suspensions (
    id     TEXT PRIMARY KEY DEFAULT (lower(hex(randomblob(16)))),
    player TEXT NOT NULL
) STRICT, WITHOUT ROWID;

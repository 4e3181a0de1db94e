-- Suspensions, revocations, pauses and their ends. The latest record of a subject says what holds.
CREATE TABLE staff_records (
    -- Without gaps, and in the order of the commits. Otherwise a dealer's poll could skip a revocation.
    number       bigint PRIMARY KEY,
    stored_at    timestamptz NOT NULL DEFAULT clock_timestamp(),
    -- suspend, freeze (which also blocks withdrawals), reinstate, revoke, restore, pause or resume.
    kind         text NOT NULL,
    -- A player, the name of a caller, or a table.
    subject      text NOT NULL,
    reason       text NOT NULL,
    caller       text NOT NULL,
    request_id   text NOT NULL,
    request_hash bytea NOT NULL CHECK (octet_length(request_hash) = 32),
    CONSTRAINT staff_requests UNIQUE (subject, request_id)
);
CREATE INDEX staff_records_by_subject ON staff_records (subject, number);
CREATE INDEX revocations ON staff_records (number) WHERE kind IN ('revoke', 'restore');

CREATE TRIGGER final BEFORE UPDATE OR DELETE ON staff_records FOR EACH ROW
EXECUTE FUNCTION razz_refuse('a record is never changed or deleted');
CREATE TRIGGER kept BEFORE TRUNCATE ON staff_records EXECUTE FUNCTION razz_refuse('nothing is truncated');

-- Suspended players who may still have to leave a seat or sit out. A row is committed with the suspension, or with a
-- move in a tournament. So any dealer can finish the work after a crash.
CREATE TABLE pending_suspensions (
    id     text PRIMARY KEY DEFAULT gen_random_uuid(),
    player text NOT NULL
);

GRANT SELECT, INSERT (number, kind, subject, reason, caller, request_id, request_hash) ON staff_records TO razz_dealer;
GRANT SELECT, INSERT, DELETE ON pending_suspensions TO razz_dealer;

-- This locks the table, but reads no row.
SET LOCAL lock_timeout = '500ms';

-- A player can be suspended in several cases. The newest record of a case says whether it is open, and `kind` is the
-- strictest of all the player's cases after the record. So the player's newest record still says what is forbidden.
-- Empty for the shared case, and for revocations and pauses.
ALTER TABLE staff_records ADD COLUMN case_id text NOT NULL DEFAULT '';
-- What was requested for this case, if another case made `kind` stricter: suspend or reinstate. Otherwise NULL.
ALTER TABLE staff_records ADD COLUMN case_kind text;

GRANT INSERT (case_id, case_kind) ON staff_records TO razz_dealer;

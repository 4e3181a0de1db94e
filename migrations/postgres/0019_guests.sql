-- This locks the table, but reads no row.
SET LOCAL lock_timeout = '500ms';
-- For the lobby: the ids of a private table's guests, separated by spaces. NULL at a public table.
ALTER TABLE tables ADD COLUMN guests text;

GRANT INSERT (guests), UPDATE (guests) ON tables TO razz_dealer;

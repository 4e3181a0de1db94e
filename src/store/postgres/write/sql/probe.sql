-- Stores nothing, but fails or waits where an action would. The insert needs a writable server and a lock on the table.
-- The message makes the commit wait for the disk and the synchronous standby.
WITH no_records AS (INSERT INTO hand_records (bytes) SELECT NULL WHERE false)
SELECT pg_logical_emit_message(true, 'razz-dealer', '')::text

-- Returns whether a read or write has been waiting for a table or index that actions need, for example because the
-- index is being built. Row locks do not count. Nor do reads of old months, for which only lists and reports wait, or
-- relations of the same name in other schemas.
WITH locks AS MATERIALIZED (SELECT * FROM pg_locks WHERE locktype = 'relation')
SELECT EXISTS (
    SELECT FROM locks,
        LATERAL (
            SELECT relname FROM pg_class
            WHERE oid = coalesce((SELECT indrelid FROM pg_index WHERE indexrelid = relation), relation)
                AND relnamespace = 'public'::regnamespace
        ) AS locked,
        regexp_match(relname, '^(?:tables|table_records|hands|hand_records|hand_players|tlog_queue)(_[0-9_]{7})?$')
            AS month
    WHERE NOT granted AND waitstart < clock_timestamp() - interval '200 ms'
        -- This statement's own lock names the current database, which saves the right to read pg_database.
        AND database IN (SELECT database FROM locks WHERE pid = pg_backend_pid() AND relation = 'pg_locks'::regclass)
        AND mode IN ('AccessShareLock', 'RowShareLock', 'RowExclusiveLock')
        AND month IS NOT NULL
        AND (mode = 'RowExclusiveLock' OR month[1] IS NULL
            OR month[1] >= to_char(now() AT TIME ZONE 'UTC' - interval '1 day', '_YYYY_MM'))
) AS is_locked

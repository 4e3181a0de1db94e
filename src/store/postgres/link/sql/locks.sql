-- Returns whether a read or write has been waiting for a table or index that actions need, for example because the
-- index is being built. Row locks do not count. Nor do reads of old months, for which only lists and reports wait.
SELECT EXISTS (
    SELECT FROM pg_locks,
        LATERAL (
            SELECT relname FROM pg_class
            WHERE oid = coalesce((SELECT indrelid FROM pg_index WHERE indexrelid = relation), relation)
        ) AS locked,
        regexp_match(relname, '^(?:tables|table_records|hands|hand_records|hand_players|tlog_queue)(_[0-9_]{7})?$')
            AS month
    WHERE locktype = 'relation' AND NOT granted AND waitstart < clock_timestamp() - interval '200 ms'
        AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
        AND mode IN ('AccessShareLock', 'RowShareLock', 'RowExclusiveLock')
        AND month IS NOT NULL
        AND (mode = 'RowExclusiveLock' OR month[1] IS NULL
            OR month[1] >= to_char(now() AT TIME ZONE 'UTC' - interval '1 day', '_YYYY_MM'))
) AS is_locked

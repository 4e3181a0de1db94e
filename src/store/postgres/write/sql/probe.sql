-- Stores nothing, but needs a writable server, as an action does. Returns whether any dealer's write has been waiting
-- for a lock on a table or partition that actions change, for example because an index is being built on it.
WITH no_records AS (INSERT INTO hand_records (bytes) SELECT NULL WHERE false)
SELECT EXISTS (
    SELECT FROM pg_locks
    WHERE NOT granted AND mode = 'RowExclusiveLock' AND waitstart < clock_timestamp() - interval '200 ms'
        AND database = (SELECT oid FROM pg_database WHERE datname = current_database())
        AND coalesce(pg_partition_root(relation), relation::regclass)
            = ANY ('{hand_records, hands, hand_players, tables, tlog_queue}'::regclass[])
)

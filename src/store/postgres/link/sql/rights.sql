-- Returns whether the role can read pg_stat_activity, read pg_locks, and write a message to the write-ahead log.
SELECT
    has_table_privilege('pg_stat_activity', 'SELECT')
        AND has_function_privilege('pg_stat_get_activity(integer)', 'EXECUTE'),
    has_table_privilege('pg_locks', 'SELECT') AND has_function_privilege('pg_lock_status()', 'EXECUTE'),
    EXISTS (
        SELECT FROM pg_proc
        WHERE proname = 'pg_logical_emit_message' AND proargtypes[2] = 'text'::regtype
            AND has_function_privilege(oid, 'EXECUTE')
    )

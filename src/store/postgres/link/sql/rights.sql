-- Returns whether the role can run activity.sql and locks.sql, and write a message to the write-ahead log. This
-- statement itself reads no catalogue table.
SELECT
    has_table_privilege('pg_stat_activity', 'SELECT')
        AND has_function_privilege('pg_stat_get_activity(integer)', 'EXECUTE'),
    has_table_privilege('pg_locks', 'SELECT') AND has_function_privilege('pg_lock_status()', 'EXECUTE')
        AND has_table_privilege('pg_class', 'SELECT') AND has_table_privilege('pg_index', 'SELECT'),
    -- The function has a fourth parameter since Postgres 17.
    has_function_privilege(
        coalesce(
            to_regprocedure('pg_logical_emit_message(boolean, text, text)'),
            to_regprocedure('pg_logical_emit_message(boolean, text, text, boolean)')
        ),
        'EXECUTE'
    ) IS TRUE

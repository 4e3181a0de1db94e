-- The function saves the right to read pg_database.
SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint AS epoch,
    (pg_get_object_address('database', ARRAY[current_database()::text], '{}')).objid::bigint AS database,
    pg_is_in_recovery() AS is_standby,
    current_setting('transaction_read_only') = 'off' AS is_writable

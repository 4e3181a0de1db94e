-- Returns the start time of the server, its timeline if it is a primary, and whether its commits wait for a standby.
-- The timeline increases whenever a standby is promoted.
SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint,
    CASE WHEN current_setting('transaction_read_only') = 'off'
        THEN ('x' || left(pg_walfile_name(pg_current_wal_lsn()), 8))::bit(32)::bigint END,
    current_setting('synchronous_standby_names') <> ''

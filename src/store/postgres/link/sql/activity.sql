-- Returns the age in microseconds of the oldest write in progress by any dealer, and of the oldest write that is
-- waiting for a standby. Also returns a session, if any, whose slow read or write is waiting for a table or row.
SELECT coalesce(max(age) FILTER (WHERE is_writer), 0) AS oldest_write,
    coalesce(max(age) FILTER (WHERE is_writer AND wait_event = 'SyncRep'), 0) AS oldest_wait,
    min(pid) FILTER (WHERE wait_event IN ('relation', 'transactionid', 'tuple') AND age > 500000) AS blocked_pid
FROM pg_stat_activity,
    LATERAL (
        SELECT (extract(epoch FROM clock_timestamp() - query_start) * 1000000)::bigint AS age,
            application_name = current_setting('application_name') AS is_writer
    ) AS derived
WHERE datname = current_database() AND usename = session_user
    AND state = 'active' AND (backend_xid IS NOT NULL OR wait_event_type = 'Lock')

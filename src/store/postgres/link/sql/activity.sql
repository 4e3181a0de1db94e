-- Returns the age in microseconds of the oldest write in progress by any dealer, and of the oldest write that is
-- waiting for a standby.
SELECT coalesce(max(age), 0) AS oldest_write,
    coalesce(max(age) FILTER (WHERE wait_event = 'SyncRep'), 0) AS oldest_wait
FROM pg_stat_activity, LATERAL (SELECT (extract(epoch FROM clock_timestamp() - query_start) * 1000000)::bigint) _ (age)
WHERE datname = current_database() AND usename = session_user
    AND application_name = current_setting('application_name')
    AND state = 'active' AND (backend_xid IS NOT NULL OR wait_event_type = 'Lock')

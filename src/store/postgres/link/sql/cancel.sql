-- Cancels the read that session $1 has been running for at least $2 seconds. A later statement of that session is
-- another caller's, and a write is never cancelled.
SELECT pg_cancel_backend(pid) FROM pg_stat_activity
WHERE pid = $1 AND state = 'active' AND backend_xid IS NULL AND query_start < now() - make_interval(secs => $2)

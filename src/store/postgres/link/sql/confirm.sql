-- An empty commit. When it has ended, the synchronous standby has all that was committed before. The number is the last
-- start of the server.
SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint,
    set_config('synchronous_commit', 'on', true), pg_logical_emit_message(true, 'razz-dealer', '')::text

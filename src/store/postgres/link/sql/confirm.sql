-- Makes an empty commit, and returns the start time of the server. Once it completes, the synchronous standby has all
-- earlier commits. The statement applies its own settings, because a pooler preserves none.
SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint,
    set_config('synchronous_commit', 'on', true), set_config('client_min_messages', 'warning', true),
    pg_logical_emit_message(true, 'razz-dealer', '')::text

SELECT size, root, checkpoint,
    (SELECT coalesce(max(n) + 1, 0) FROM tlog_leaves),
    -- Read from the end of the index, because the deleted rows at its start may not have been vacuumed yet.
    (SELECT max(id) IS NOT NULL FROM tlog_queue),
    (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint
FROM tlog_head WHERE one

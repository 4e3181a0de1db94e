-- Advances the head of the log, and stores the subtrees that the new leaves have completed. Returns no row if the
-- server start time ($1), the size ($2) or the checkpoint ($3) has changed since the dealer read it.
WITH moved AS (
    UPDATE tlog_head SET size = $4, root = $5, checkpoint = coalesce($6, checkpoint)
    WHERE one AND size = $2 AND checkpoint IS NOT DISTINCT FROM $3
        AND $1 = (SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint)
    RETURNING size
), filled AS (
    INSERT INTO tlog_hashes (level, n, hash)
    SELECT level, n, hash FROM moved, unnest($7::bigint[], $8::bigint[], $9::bytea[]) AS subtree (level, n, hash)
)
SELECT size FROM moved

-- Locks a table before it is changed. Returns no row if the table has changed since the dealer read it.
SELECT id FROM tables
WHERE id = $1 AND hash = $2 AND hand IS NOT DISTINCT FROM $3 AND hand_open = $4
    AND $5 = (SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint)
FOR UPDATE

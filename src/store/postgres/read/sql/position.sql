-- Returns the position of a table, and the last record of the hand that the caller believes to be the latest. The hand
-- is passed as a parameter, so that only its monthly partition is read.
SELECT (SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint),
    tables.seq, tables.hash, tables.hand, hand_open, last.seq, last.hash
FROM tables
LEFT JOIN LATERAL (
    SELECT seq, hash FROM hand_records WHERE hand_records.hand = $2 ORDER BY seq DESC LIMIT 1
) AS last ON true
WHERE id = $1

-- Lists the open hands, each with the sequence number and age of its last record. Both are meaningless for a hand
-- outside the `HandScope` in $3 to $5.
SELECT id, tables.hand, hands, last.seq,
    (extract(epoch FROM clock_timestamp() - least(greatest(last.stored_at, 'epoch'), '9999-01-01')) * 1e6)::bigint
FROM tables
LEFT JOIN LATERAL (
    SELECT seq, stored_at FROM hand_records
    WHERE hand = tables.hand AND (hand BETWEEN $3 AND $4 OR hand = ANY ($5))
    ORDER BY seq DESC LIMIT 1
) AS last ON true
WHERE NOT closed AND hand_open AND ($1 IS NULL OR id > $1)
ORDER BY id
LIMIT $2

-- Lists the open hands that have been idle for longer than `wake_after`.
SELECT id, tables.hand, hands, last.seq,
    (extract(epoch FROM clock_timestamp() - least(greatest(last.stored_at, 'epoch'), '9999-01-01')) * 1e6)::bigint
FROM tables
CROSS JOIN LATERAL (
    SELECT seq, stored_at FROM hand_records WHERE hand_records.hand = tables.hand ORDER BY seq DESC LIMIT 1
) AS last
WHERE NOT closed AND hand_open AND wake_after > 0 AND ($1 IS NULL OR id > $1)
    AND last.stored_at NOT BETWEEN clock_timestamp() - wake_after * interval '1 millisecond' AND clock_timestamp()
ORDER BY id
LIMIT $2

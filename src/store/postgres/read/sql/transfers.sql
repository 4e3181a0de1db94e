-- Lists the transfers of wallet $1 at table $2, from time $3 up to but excluding time $4. The planner drops each
-- condition whose parameter is NULL.
SELECT player, seq, hash, bytes, (least(greatest(extract(epoch FROM stored_at), -1), 1e12) * 1000000)::bigint AS at,
    actor, request_id, amount, table_id, table_seq, seat, purpose
FROM wallet_records
WHERE ($1 IS NULL OR player = $1) AND ($2 IS NULL OR table_id = $2)
    AND ($3 IS NULL OR stored_at >= timestamptz 'epoch' + $3 * interval '1 microsecond')
    AND ($4 IS NULL OR stored_at < timestamptz 'epoch' + $4 * interval '1 microsecond')

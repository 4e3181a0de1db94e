-- Returns the position of each table in $1, with each record of its hand in $2, starting at the last record that the
-- caller has seen. That record's bytes are omitted. There is no ORDER BY, because sorting in the dealer is cheaper.
SELECT nth - 1, (SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint),
    tables.seq, tables.hash, tables.hand, hand_open, records.seq, records.hash,
    CASE WHEN records.seq > asked.seen THEN records.bytes END,
    (extract(epoch FROM clock_timestamp() - least(greatest(records.stored_at, 'epoch'), '9999-01-01')) * 1e6)::bigint
FROM unnest($1::uuid[], $2::uuid[], $3::integer[]) WITH ORDINALITY AS asked (table_id, hand, seen, nth)
-- OFFSET 0 makes each subquery one index lookup for each request, and saves the planner from comparing join orders.
CROSS JOIN LATERAL (SELECT seq, hash, hand, hand_open FROM tables WHERE id = asked.table_id OFFSET 0) AS tables
LEFT JOIN LATERAL (
    SELECT seq, hash, bytes, stored_at FROM hand_records
    -- The range lets the planner skip, and not even lock, the partitions of other months.
    WHERE hand = asked.hand AND seq >= asked.seen AND hand BETWEEN $4 AND $5
    OFFSET 0
) AS records ON true

-- Returns the position of a table with each record of a hand, starting at the last record that the caller has seen,
-- whose bytes are omitted. There is no ORDER BY, because each call is planned anew and sorting in the dealer is
-- cheaper.
SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint,
    tables.seq, tables.hash, tables.hand, hand_open, records.seq, records.hash,
    CASE WHEN records.seq > $3 THEN records.bytes END,
    (extract(epoch FROM clock_timestamp() - least(greatest(records.stored_at, 'epoch'), '9999-01-01')) * 1e6)::bigint
FROM tables
LEFT JOIN hand_records AS records ON records.hand = $2 AND records.seq >= $3
WHERE id = $1

-- Where a table stands, beside each record of a hand from the last one that the caller has seen. That one comes without
-- its bytes. There is no ORDER BY, because each call plans this statement, and the caller can sort for less.
SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint,
    tables.seq, tables.hash, tables.hand, hand_open, records.seq, records.hash,
    CASE WHEN records.seq > $3 THEN records.bytes END,
    (extract(epoch FROM clock_timestamp() - least(greatest(records.stored_at, 'epoch'), '9999-01-01')) * 1e6)::bigint
FROM tables
LEFT JOIN hand_records AS records ON records.hand = $2 AND records.seq >= $3
WHERE id = $1

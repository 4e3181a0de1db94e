-- Returns the records of tables $1 and wallets $2 with sequence numbers $3, each with the hash of the previous record.
-- A damaged timestamp, such as infinity, must not fail the statement, so it is clamped to a value that is still out of
-- range.
WITH asked AS (
    SELECT * FROM unnest($1::uuid[], $2::text[], $3::bigint[]) WITH ORDINALITY AS asked (table_id, player, seq, nth)
)
SELECT nth - 1, asked.seq, record.hash, record.bytes, previous.hash,
    (least(greatest(extract(epoch FROM record.stored_at), -1), 1e12) * 1000000)::bigint
FROM asked
JOIN table_records AS record ON (record.table_id, record.seq) = (asked.table_id, asked.seq)
LEFT JOIN table_records AS previous ON (previous.table_id, previous.seq) = (asked.table_id, asked.seq - 1)
UNION ALL
SELECT nth - 1, asked.seq, record.hash, record.bytes, previous.hash,
    (least(greatest(extract(epoch FROM record.stored_at), -1), 1e12) * 1000000)::bigint
FROM asked
JOIN wallet_records AS record ON (record.player, record.seq) = (asked.player, asked.seq)
LEFT JOIN wallet_records AS previous ON (previous.player, previous.seq) = (asked.player, asked.seq - 1)

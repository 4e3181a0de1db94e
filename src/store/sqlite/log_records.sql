-- Selects table and wallet records, each with the previous hash. ?1 is a JSON array with one entry per record: the
-- table ID in hex, the wallet key in hex, and the sequence number. A time that is not an integer is returned as -1.
WITH asked AS MATERIALIZED (
    SELECT key, unhex(value ->> 0) AS table_id, CAST(unhex(value ->> 1) AS TEXT) AS player, value ->> 2 AS seq
    FROM json_each(?1)
)
SELECT key, record.seq, record.hash, record.bytes, CAST(previous.hash AS BLOB),
    iif(typeof(record.stored_at) = 'integer', record.stored_at, -1)
FROM asked
CROSS JOIN table_records AS record ON record.table_id = asked.table_id AND record.seq = asked.seq
LEFT JOIN table_records AS previous ON previous.table_id = record.table_id AND previous.seq = record.seq - 1
UNION ALL
SELECT key, record.seq, record.hash, record.bytes, CAST(previous.hash AS BLOB),
    iif(typeof(record.stored_at) = 'integer', record.stored_at, -1)
FROM asked
CROSS JOIN wallet_records AS record ON record.player = asked.player AND record.seq = asked.seq
LEFT JOIN wallet_records AS previous ON previous.player = record.player AND previous.seq = record.seq - 1

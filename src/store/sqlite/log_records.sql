-- The records of tables and wallets, each with the hash before it. ?1 is a JSON array with an entry for each: the id
-- of the table in hexadecimal, the player in hexadecimal, and the number. A time of another type becomes -1.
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

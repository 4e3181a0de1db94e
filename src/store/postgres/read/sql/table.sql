-- Returns a table, its last record, and the hash of the previous record.
SELECT id, (SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint) AS epoch,
    tables.seq, tables.hash, last.bytes, before.hash AS previous,
    ARRAY[p1, p2, p3, p4, p5, p6, p7, p8] AS players, ARRAY[s1, s2, s3, s4, s5, s6, s7, s8] AS stacks,
    rake, bank, hands, hand, hand_open, last_hash
FROM tables
LEFT JOIN table_records AS last ON last.table_id = id AND last.seq = tables.seq
LEFT JOIN table_records AS before ON before.table_id = id AND before.seq = tables.seq - 1

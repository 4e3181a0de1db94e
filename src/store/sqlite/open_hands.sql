-- Selects the open hands at tables after ?1, up to ?2 rows, each with its idle time in microseconds.
SELECT tables.id, tables.hand, tables.hands, last.seq,
    CAST(CAST(unixepoch('subsec') * 1000000 AS INTEGER) - last.stored_at AS INTEGER)
FROM tables
JOIN hand_records AS last
    ON last.hand = tables.hand AND last.seq = (SELECT max(seq) FROM hand_records WHERE hand = tables.hand)
WHERE tables.hand_open AND tables.id > coalesce(?1, x'')
ORDER BY tables.id
LIMIT ?2

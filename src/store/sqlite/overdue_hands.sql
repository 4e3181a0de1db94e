-- Like open_hands.sql, but selects only the hands that have been idle for longer than their `wake_after`.
SELECT tables.id, tables.hand, tables.hands, last.seq,
    CAST(CAST(unixepoch('subsec') * 1000000 AS INTEGER) - last.stored_at AS INTEGER) AS idle
FROM tables
JOIN hands ON hands.hand = tables.hand AND wake_after > 0
JOIN hand_records AS last
    ON last.hand = tables.hand AND last.seq = (SELECT max(seq) FROM hand_records WHERE hand = tables.hand)
WHERE tables.hand_open AND tables.id > coalesce(?1, x'') AND idle NOT BETWEEN 0 AND wake_after * 1000
ORDER BY tables.id
LIMIT ?2

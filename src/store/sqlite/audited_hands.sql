-- Selects the first ?2 hands that meet a condition, with their records and results. Each hand is one row, because the
-- driver passes every row to another thread, which takes longer than reading it.
SELECT table_id, hand, number,
    (
        SELECT CAST(coalesce(string_agg(
            concat(seq, ' ', stored_at, ' ', octet_length(hash), ' ', octet_length(bytes), ' ', hash, bytes), ''
        ), '') AS BLOB)
        FROM hand_records WHERE hand = hands.hand
    ) AS records,
    (
        SELECT json_group_array(json_array(seat, player, put_in, won, rake)) FROM hand_players WHERE hand = hands.hand
    ) AS results
FROM hands
WHERE {hands}
ORDER BY table_id, number
LIMIT ?2

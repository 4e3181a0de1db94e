-- Selects the audited columns of the first ?2 hands that meet a condition.
SELECT table_id, hand, number, wake_after, NULL AS last_end,
    (SELECT min(+ended) FROM hand_players WHERE hand = hands.hand) AS min_ended,
    (SELECT max(+ended) FROM hand_players WHERE hand = hands.hand) AS max_ended
FROM hands
WHERE {hands}
ORDER BY table_id, number, hand
LIMIT ?2

-- Selects the audited columns of the hands at table ?1 after number ?2 and ID ?3, up to ?4 rows.
SELECT hand, number, wake_after, NULL AS last_end,
    (SELECT min(+ended) FROM hand_players WHERE hand = hands.hand) AS min_ended,
    (SELECT max(+ended) FROM hand_players WHERE hand = hands.hand) AS max_ended
FROM hands
WHERE table_id = ?1 AND number >= ?2 AND (number > ?2 OR hand > ?3)
ORDER BY number, hand
LIMIT ?4

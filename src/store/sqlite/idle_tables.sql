-- Selects the tables that have waited over two seconds for a dealer to deal the next hand, remove a leaving player or
-- handle a seat without chips. The `deal_after` delay applies only to dealing.
SELECT id
FROM (
    SELECT *, leaving OR frees_seats AND NOT hand_open AND (
        player1 IS NOT NULL AND chips1 = 0 OR player2 IS NOT NULL AND chips2 = 0 OR player3 IS NOT NULL AND chips3 = 0
        OR player4 IS NOT NULL AND chips4 = 0 OR player5 IS NOT NULL AND chips5 = 0
        OR player6 IS NOT NULL AND chips6 = 0 OR player7 IS NOT NULL AND chips7 = 0
        OR player8 IS NOT NULL AND chips8 = 0
    ) AS seat_is_due
    FROM tables
) AS tables
WHERE (NOT closed OR leaving) AND id > coalesce(?1, x'')
    AND (seat_is_due OR deal_after IS NOT NULL AND NOT hand_open
        AND 2 <= (chips1 > 0) + (chips2 > 0) + (chips3 > 0) + (chips4 > 0)
            + (chips5 > 0) + (chips6 > 0) + (chips7 > 0) + (chips8 > 0))
    AND CAST(unixepoch('subsec') * 1000000 AS INTEGER) - max(
        (SELECT stored_at FROM table_records WHERE table_id = id AND seq = tables.seq),
        coalesce((SELECT stored_at FROM hand_records WHERE hand = tables.hand ORDER BY seq DESC LIMIT 1), 0)
    ) NOT BETWEEN 0 AND 2000000 + (NOT seat_is_due) * coalesce(deal_after, 0) * 1000
ORDER BY id
LIMIT ?2

-- Matches the tables before creation time ?1 and ID ?2, with a small bet from ?3 to ?4. If ?5 is true, a table must
-- have a free seat. If ?6 is set, that player must sit at the table.
WHERE (tables.created_at, tables.id) < (?1, ?2)
    -- Every tournament table meets the second condition, because the dealer filters those by their current stakes.
    AND (tables.small_bet BETWEEN ?3 AND ?4 OR tables.frees_seats AND tables.currency <> '')
    AND (NOT ?5 OR seat_count > (player1 IS NOT NULL) + (player2 IS NOT NULL) + (player3 IS NOT NULL)
        + (player4 IS NOT NULL) + (player5 IS NOT NULL) + (player6 IS NOT NULL) + (player7 IS NOT NULL)
        + (player8 IS NOT NULL))
    AND (?6 IS NULL OR ?6 IN (player1, player2, player3, player4, player5, player6, player7, player8))

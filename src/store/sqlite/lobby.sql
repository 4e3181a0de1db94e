-- Those of the lobby before the table that was created at ?1 and has the id ?2, with a small bet of ?3 to ?4. With ?5,
-- only those with a free seat. With ?6, only those where this player sits.
WHERE (tables.created_at, tables.id) < (?1, ?2)
    -- The second condition holds for every tournament.
    AND (tables.small_bet BETWEEN ?3 AND ?4 OR tables.frees_seats AND tables.currency <> '')
    AND (NOT ?5 OR seat_count > (player1 IS NOT NULL) + (player2 IS NOT NULL) + (player3 IS NOT NULL)
        + (player4 IS NOT NULL) + (player5 IS NOT NULL) + (player6 IS NOT NULL) + (player7 IS NOT NULL)
        + (player8 IS NOT NULL))
    AND (?6 IS NULL OR ?6 IN (player1, player2, player3, player4, player5, player6, player7, player8))

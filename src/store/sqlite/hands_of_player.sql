-- The hands of player ?5 from ?1 on and before ?2, at table ?4 if it is given. A hand that is still played has no
-- results yet. It is found at the tables where the player sits: whoever sits at a table has bought in there. The
-- keys of a player's wallets sort between the id and the id with a `!`, which follows the space.
SELECT hand FROM (
    SELECT hand FROM hand_players WHERE player = ?5
    UNION ALL
    SELECT hand FROM tables
    WHERE hand_open AND ?5 IN (player1, player2, player3, player4, player5, player6, player7, player8)
        AND id IN (
            SELECT table_id FROM wallet_records WHERE player >= ?5 AND player < ?5 || '!' AND table_id IS NOT NULL
        )
) AS listed
WHERE hand >= ?1 AND hand < ?2
    AND (?4 IS NULL OR EXISTS (SELECT 1 FROM hands WHERE hands.hand = listed.hand AND table_id = ?4))

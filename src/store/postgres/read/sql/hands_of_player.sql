-- The hands of player $5 from $1 on and before $2, at table $4 if it is given, at most $3. The inner limit keeps the
-- search from reading all months.
--
-- A hand that is still played has no results yet. It is found at the tables where the player sits: whoever sits at a
-- table has bought in there, from one of their wallets. $6 is the currency, if one is asked for.
SELECT hand FROM (
    (
        SELECT hand FROM hand_players AS listed
        WHERE player = $5 AND hand >= $1 AND hand < $2
            AND ($4 IS NULL OR EXISTS (SELECT FROM hands WHERE hands.hand = listed.hand AND table_id = $4))
            /* in currency */
        ORDER BY hand DESC LIMIT $3
    )
    UNION ALL
    SELECT hand FROM tables
    WHERE hand_open AND hand >= $1 AND hand < $2 AND ($4 IS NULL OR id = $4)
        AND $5 IN (p1, p2, p3, p4, p5, p6, p7, p8)
        AND ($6 IS NULL OR currency = $6)
        AND id = ANY (ARRAY(
            SELECT DISTINCT table_id FROM wallet_records
            WHERE table_id IS NOT NULL AND player = ANY ($5 || ARRAY(
                SELECT player FROM wallets WHERE split_part(player, ' ', 1) = $5 AND strpos(player, ' ') > 0
            ))
        ))
) AS played
ORDER BY hand DESC LIMIT $3

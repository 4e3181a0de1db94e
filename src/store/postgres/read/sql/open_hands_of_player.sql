-- The open hands at the tables where player $1 sits. Whoever sits at a table has bought in there, from one of their
-- wallets.
SELECT hand FROM tables
WHERE hand_open AND hand IS NOT NULL AND $1 IN (p1, p2, p3, p4, p5, p6, p7, p8)
    AND id = ANY (ARRAY(
        SELECT DISTINCT table_id FROM wallet_records
        WHERE table_id IS NOT NULL AND player = ANY ($1 || ARRAY(
            SELECT player FROM wallets WHERE split_part(player, ' ', 1) = $1 AND strpos(player, ' ') > 0
        ))
    ))

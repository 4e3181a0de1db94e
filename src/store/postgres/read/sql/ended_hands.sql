-- The hands from $1 on and before $2 that are over, in the order in which they have ended: those after number $3 up to
-- number $4, at most $5. Only those of player $6 and those at table $7, if they are given.
SELECT DISTINCT ended, hand FROM hand_players AS listed
WHERE hand >= $1 AND hand < $2 AND ended > $3 AND ended <= $4
    AND ($6 IS NULL OR player = $6)
    AND ($7 IS NULL OR hand IN (SELECT hand FROM hands WHERE hand >= $1 AND hand < $2 AND table_id = $7))
    /* in currency */
ORDER BY ended
LIMIT $5

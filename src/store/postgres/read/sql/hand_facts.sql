-- Returns the table, currency and end number of hands $1, whose IDs range from $2 to $3. If player $4 is given, the end
-- number is returned only for hands in which that player has a result. Each OFFSET keeps a lookup by hand ID from
-- becoming a scan of another index.
SELECT asked.hand, table_id, coalesce((SELECT currency FROM tables WHERE id = table_id), ''), (
    SELECT ended FROM (
        SELECT player, ended FROM hand_players WHERE hand = asked.hand AND hand BETWEEN $2 AND $3 OFFSET 0
    ) AS results
    WHERE $4 IS NULL OR player = $4 LIMIT 1
)
FROM unnest($1) AS asked (hand)
LEFT JOIN LATERAL (SELECT table_id FROM hands WHERE hand = asked.hand AND hand BETWEEN $2 AND $3 OFFSET 0) AS _ ON true

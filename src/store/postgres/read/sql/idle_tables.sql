-- The tables where a dealer must deal the next hand or let a player go, and for two seconds none has done it.
SELECT id
FROM tables
CROSS JOIN LATERAL (
    SELECT greatest(
        (SELECT stored_at FROM table_records WHERE table_id = id AND table_records.seq = tables.seq),
        (SELECT stored_at FROM hand_records WHERE hand_records.hand = tables.hand ORDER BY seq DESC LIMIT 1)
    ) AS at
) AS moved
WHERE (NOT closed OR leaving) AND ($1 IS NULL OR id > $1)
    AND (leaving OR deal_after IS NOT NULL AND NOT hand_open
        AND 2 <= (s1 > 0)::int + (s2 > 0)::int + (s3 > 0)::int + (s4 > 0)::int
            + (s5 > 0)::int + (s6 > 0)::int + (s7 > 0)::int + (s8 > 0)::int)
    AND moved.at NOT BETWEEN
        clock_timestamp() - interval '2 seconds'
            - (NOT leaving)::int * coalesce(deal_after, 0) * interval '1 millisecond'
        AND clock_timestamp()
ORDER BY id
LIMIT $2

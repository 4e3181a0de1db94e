-- Lists the tables where a task is more than two seconds overdue: dealing the next hand, removing a leaving player, or
-- handling a seat without chips. Only dealing waits for `deal_after`.
SELECT id
FROM tables
CROSS JOIN LATERAL (
    SELECT leaving OR frees_seats AND NOT hand_open AND (
        p1 IS NOT NULL AND s1 = 0 OR p2 IS NOT NULL AND s2 = 0 OR p3 IS NOT NULL AND s3 = 0
        OR p4 IS NOT NULL AND s4 = 0 OR p5 IS NOT NULL AND s5 = 0 OR p6 IS NOT NULL AND s6 = 0
        OR p7 IS NOT NULL AND s7 = 0 OR p8 IS NOT NULL AND s8 = 0
    ) AS is_due
) AS seats
CROSS JOIN LATERAL (
    SELECT greatest(
        (SELECT stored_at FROM table_records WHERE table_id = id AND table_records.seq = tables.seq),
        -- Only recent hands are read, so that old partitions cost nothing. If an older hand has just ended, its table
        -- is listed early. That is harmless, because the dealer checks what is due.
        (
            SELECT stored_at FROM hand_records WHERE hand = tables.hand AND hand BETWEEN $3 AND $4
            ORDER BY seq DESC LIMIT 1
        )
    ) AS at
) AS moved
WHERE (NOT closed OR leaving) AND ($1 IS NULL OR id > $1)
    AND (seats.is_due OR deal_after IS NOT NULL AND NOT hand_open
        AND 2 <= (s1 > 0)::int + (s2 > 0)::int + (s3 > 0)::int + (s4 > 0)::int
            + (s5 > 0)::int + (s6 > 0)::int + (s7 > 0)::int + (s8 > 0)::int)
    AND moved.at NOT BETWEEN
        clock_timestamp() - interval '2 seconds'
            - (NOT seats.is_due)::int * coalesce(deal_after, 0) * interval '1 millisecond'
        AND clock_timestamp()
ORDER BY id
LIMIT $2

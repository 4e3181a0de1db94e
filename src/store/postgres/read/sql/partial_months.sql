-- Lists the months in the hand ID range from $1 up to but excluding $2 that lack any of their three partitions, and
-- whether any of those tables exists. No partition is locked. No month before the first release in 2026 is expected.
WITH months AS MATERIALIZED (
    SELECT month, count(*) FILTER (WHERE is_table) > 0 AS has_tables
    FROM (
        SELECT replace(right(relname::text, 7), '_', '-') AS month, true AS is_table, inhrelid
        FROM pg_class LEFT JOIN pg_inherits ON inhrelid = oid AND NOT inhdetachpending
        WHERE relname ~ '^hand(s|_records|_players)_2[0-9]{3}_(0[1-9]|1[0-2])$' AND relkind = 'r'
            AND relnamespace = 'public'::regnamespace
        UNION ALL
        SELECT to_char(began, 'YYYY-MM'), false, NULL
        FROM (SELECT date_trunc('month', min(created_at) AT TIME ZONE 'UTC') AS first FROM tables) AS house,
            generate_series(greatest(first, '2026-01-01'), now() AT TIME ZONE 'UTC', '1 month') AS began
        WHERE first IS NOT NULL
    ) AS signs
    GROUP BY month HAVING count(inhrelid) < 3
)
SELECT month, has_tables FROM months, CAST(month || '-01' AS timestamp) AS began
WHERE began AT TIME ZONE 'UTC' <= now() AND razz_first_id(began AT TIME ZONE 'UTC') < $2
    AND razz_first_id((began + interval '1 month') AT TIME ZONE 'UTC') > $1
ORDER BY month

-- Selects the rake sums, plus a row with a NULL name that holds the size of the cursor from the same snapshot.
SELECT NULL, size, 0, 0, 0 FROM report_cursor
UNION ALL
SELECT name, CASE kind WHEN 0 THEN start ELSE 0 END,
    CAST(sum(rake / 1000000000) AS bigint), CAST(sum(rake % 1000000000) AS bigint), CAST(sum(hands) AS bigint)
FROM (
    SELECT * FROM report_rake WHERE currency = $1 AND kind IN (0, $2) AND is_day = false AND start >= $3 AND start < $4
    UNION ALL
    SELECT * FROM report_rake WHERE currency = $1 AND kind IN (0, $2) AND is_day = true AND start >= $4 AND start < $5
    UNION ALL
    SELECT * FROM report_rake WHERE currency = $1 AND kind IN (0, $2) AND is_day = false AND start >= $5 AND start < $6
) AS sums
GROUP BY 1, 2

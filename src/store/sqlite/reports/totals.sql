-- Selects the totals of currency $1 whose span and start are in the ranges $2. If $3 is false, or the span is not a
-- quarter-hour, each range is added up. $4 lists the players, or is null. The first row is the cursor.
SELECT NULL, size, unreadable, 0, 0, 0, 0 FROM report_cursor
UNION ALL
SELECT player, span, iif($3 AND span = 1, start, asked.value->>1), figure, sum(billions), sum(units), sum(entries)
FROM json_each($2) AS asked CROSS JOIN report_totals
WHERE currency = $1 AND span = asked.value->>0 AND start >= asked.value->>1 AND start < asked.value->>2 AND {players}
GROUP BY 1, 2, 3, 4

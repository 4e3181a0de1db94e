-- Selects the totals of currency $1 whose span and start are in the ranges $2 to $4. If $5 is false, or the span is not
-- a quarter-hour, each range is added up. $6 lists the players, or is NULL for each player.
-- The first row is the cursor.
SELECT NULL, size, unreadable, 0, 0, 0, 0 FROM report_cursor
UNION ALL
SELECT sums.* FROM unnest($2::bigint[], $3::bigint[], $4::bigint[]) AS asked (span, first, until), LATERAL (
    SELECT player, asked.span, CASE WHEN $5 AND asked.span = 1 THEN start ELSE first END, figure,
        sum(billions)::bigint, sum(units)::bigint, sum(entries)::bigint
    FROM report_totals
    WHERE currency = $1 AND span = asked.span AND start >= first AND start < until
        AND (player = ANY ($6::text[]) OR $6::text[] IS NULL AND player <> '')
    GROUP BY 1, 3, 4
) AS sums

-- Like books.sql, but takes the deposits and withdrawals from the reports' totals. More rows describe what those lack:
-- the cursor, the number of later leaves, and those of them that belong to a wallet. At most $2 leaves are read.
-- Both the WITH clause and the query name the cursor before the totals, because a rebuild locks them in that order.
WITH RECURSIVE later AS (
    (SELECT leaf FROM tlog_leaves WHERE n >= (SELECT size FROM report_cursor) ORDER BY n LIMIT $2)
    UNION ALL
    (SELECT leaf FROM tlog_queue ORDER BY id LIMIT $2)
), currencies (currency) AS (
    SELECT coalesce($1, '') COLLATE "C"
    UNION ALL
    SELECT (SELECT min(currency) FROM report_totals WHERE currency > currencies.currency)
    FROM currencies WHERE $1 IS NULL AND currency IS NOT NULL
)
SELECT '', 'cursor', version, unreadable, NULL::bytea FROM report_cursor
UNION ALL
SELECT currency, name, CAST(sum(chips / 1000000000) AS bigint), CAST(sum(chips % 1000000000) AS bigint), NULL
FROM (
    {holdings}
) AS amounts
WHERE $1 IS NULL OR currency = $1
GROUP BY currency, name
UNION ALL
SELECT currency, paid.*, NULL FROM currencies, LATERAL (
    SELECT name, sum(sign * billions)::bigint, sum(sign * units)::bigint
    FROM report_totals JOIN (VALUES (1, 'deposits', 1), (2, 'withdrawals', -1)) AS wanted (figure, name, sign)
        USING (figure)
    WHERE currency = currencies.currency AND player IN ('', 'house') AND span = 3 AND start = 0
    GROUP BY name
) AS paid
UNION ALL
SELECT '', 'later', count(*), 0, NULL FROM later
UNION ALL
SELECT '', 'leaf', 0, 0, leaf FROM later WHERE substr(leaf, 1, 1) = 'W'

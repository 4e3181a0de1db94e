-- Lists the tables before the cursor (creation time $1, ID $2), newest first, with their last records. The planner
-- drops the conditions of unused filters, so each filter gets the right index.
SELECT id, (least(greatest(extract(epoch FROM created_at), -1), 1e12) * 1000000)::bigint AS created,
    tables.seq, tables.hash, last.bytes, before.hash AS previous
FROM tables
LEFT JOIN table_records AS last ON last.table_id = id AND last.seq = tables.seq
LEFT JOIN table_records AS before ON before.table_id = id AND before.seq = tables.seq - 1
WHERE ($1 IS NULL OR (created_at, id) < (timestamptz 'epoch' + $1 * interval '1 microsecond', $2))
    AND (NOT closed OR $3)
    -- Tournament tables pass the stakes filter through the final OR.
    AND (($4 IS NULL OR small_bet >= $4) AND ($5 IS NULL OR small_bet <= $5) OR frees_seats AND currency <> '')
    AND (NOT $6 OR num_nonnulls(p1, p2, p3, p4, p5, p6, p7, p8) < seat_count)
    -- ANY keeps the currency in the sort order, which stops the planner from scanning the tables of all currencies.
    AND ($9 IS NULL OR currency = ANY (ARRAY[$9]))
    AND ($7 IS NULL OR id = ANY (ARRAY(
        SELECT id FROM tables WHERE array_remove(ARRAY[p1, p2, p3, p4, p5, p6, p7, p8], NULL) @> ARRAY[$7]
    )))
    AND ($11 IS NULL OR id = ANY ($11))
    AND ($10 IS NULL OR guests IS NULL OR strpos(' ' || guests || ' ', ' ' || $10 || ' ') > 0
        OR $10 IN (p1, p2, p3, p4, p5, p6, p7, p8))
ORDER BY CASE WHEN $9 IS NOT NULL THEN currency END DESC, created_at DESC, id DESC
LIMIT $8

-- Reads the pages from $1 to before $2 of a table, or of each of its partitions. Returns the name of each, the number
-- of its rows with a forbidden NULL, and whether it has a hand outside its bounds. This is a template for `format!`.
--
-- The planner can answer `IS NULL` or a condition on the hand from the declarations, so this query has neither. The
-- bounds are read in the same statement, because a month can be replaced by its copy at any time.
SELECT relname::text, nulls,
    coalesce(
        lowest < substring(bounds FROM 'FROM \(''([^'']+)') OR highest >= substring(bounds FROM 'TO \(''([^'']+)')
            OR bounds = 'DEFAULT',
        false
    )
FROM (
    SELECT tableoid AS relation, count(*) FILTER (WHERE num_nulls({columns}) > 0) AS nulls,
        min({hand}::text COLLATE "C") AS lowest, max({hand}::text COLLATE "C") AS highest
    FROM public.{table}
    WHERE ctid >= $1::text::tid AND ctid < $2::text::tid
    GROUP BY tableoid
) AS found
    JOIN pg_class ON pg_class.oid = relation,
    pg_get_expr(relpartbound, 0) AS bounds

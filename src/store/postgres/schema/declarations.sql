-- Lists what the planner takes on trust about the tables $1 and their partitions: partial indexes, indexes of
-- expressions, validated CHECK constraints and partition keys. It also lists the statistics whose expression runs the
-- owner's code, because the planner can evaluate that code in a dealer's session.
--
-- What a partition shares with its table is listed only for the table, so that an ordinary month is not locked.
WITH tables AS (
    SELECT oid, relname FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relname = ANY ($1::name[])
), relations (relation, relname, parent) AS (
    SELECT oid, relname, NULL FROM tables
    UNION ALL
    SELECT inhrelid, relname, inhparent FROM tables JOIN pg_inherits ON inhparent = tables.oid
), indexes AS (
    -- `pg_get_indexdef` would read the newest catalogue, in which a `REINDEX CONCURRENTLY` may have dropped the index.
    SELECT relations.relname, index.relname AS name, pg_get_expr(indexprs, indrelid) AS expressions,
        pg_get_expr(indpred, indrelid) AS predicate,
        (
            SELECT string_agg(quote_ident(attname), ', ' ORDER BY n)
            FROM unnest(indkey::smallint[]) WITH ORDINALITY AS keys (number, n)
                JOIN pg_attribute ON attrelid = indrelid AND attnum = number
        ) AS columns
    FROM relations JOIN pg_index AS own ON indrelid = relation JOIN pg_class AS index ON index.oid = indexrelid
    WHERE indisvalid AND (indexprs IS NOT NULL OR indpred IS NOT NULL)
        AND NOT EXISTS (
            SELECT FROM pg_inherits JOIN pg_index AS whole ON whole.indexrelid = inhparent
            WHERE inhrelid = own.indexrelid AND whole.indisvalid
        )
), checks AS MATERIALIZED (
    SELECT relname, conname AS name, pg_get_expr(conbin, conrelid) AS condition,
        (
            SELECT regexp_replace(pg_get_expr(relpartbound, 0), '^FOR VALUES FROM \((.+)\) TO \((.+)\)$',
                '(hand >= \1::uuid) AND (hand < \2::uuid)')
            FROM pg_class WHERE oid = relation
        ) AS in_month
    FROM relations JOIN pg_constraint AS own ON conrelid = relation
    WHERE contype = 'c' AND convalidated
        AND NOT EXISTS (SELECT FROM pg_constraint WHERE conrelid = parent AND conname = own.conname AND convalidated)
)
SELECT relname::text, 'index', name::text, concat_ws(' WHERE ', concat_ws(', ', expressions, columns), predicate)
FROM indexes
-- Both are NULL if the partition has just been dropped.
WHERE coalesce(expressions, predicate) IS NOT NULL
UNION ALL
-- `DETACH CONCURRENTLY` leaves a constraint that repeats the month's bounds. A full audit checks those bounds.
SELECT relname::text, 'CHECK constraint', name::text, condition
FROM checks
WHERE condition NOT IN (format('(%s)', in_month), format('((hand IS NOT NULL) AND %s)', in_month))
UNION ALL
SELECT relname::text, 'partition key', pg_get_partkeydef(oid), pg_get_partkeydef(oid)
FROM tables JOIN pg_partitioned_table ON partrelid = oid
UNION ALL
SELECT relname::text, 'statistics object', stxname::text, pg_get_expr(stxexprs, stxrelid)
FROM relations JOIN pg_statistic_ext ON stxrelid = relation
WHERE EXISTS (
    -- Postgres records no dependency on a built-in function, operator or type.
    SELECT FROM pg_depend
    WHERE classid = 'pg_statistic_ext'::regclass AND objid = pg_statistic_ext.oid
        AND refclassid IN ('pg_proc'::regclass, 'pg_operator'::regclass, 'pg_type'::regclass)
)

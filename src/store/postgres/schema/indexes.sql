-- Lists the relations named $1, with one row for each of their indexes, or one row if they have none. No partition is
-- locked. This is one statement, so that it sees either the old or the new index of a `REINDEX CONCURRENTLY`.
SELECT relation.relname::text AS relation, relation.relkind IN ('r', 'p') AS is_table,
    quote_ident(index.relname) AS name,
    (
        SELECT string_agg(coalesce(quote_ident(attname), '(expression)'), ', ' ORDER BY n)
        FROM unnest(indkey::smallint[]) WITH ORDINALITY AS keys (number, n)
            LEFT JOIN pg_attribute ON attrelid = indrelid AND attnum = number
        WHERE n <= indnkeyatts
    ) AS columns,
    CASE WHEN indisunique THEN pg_get_expr(indpred, indrelid) END AS predicate,
    coalesce(indisunique AND indisvalid AND indisready AND indimmediate AND NOT indnullsnotdistinct, false)
        AND NOT EXISTS (
            SELECT FROM pg_inherits JOIN pg_index AS part ON part.indexrelid = inhrelid
            WHERE inhparent = index.oid AND NOT (part.indisunique AND part.indisvalid AND part.indisready)
        ) AS rejects_duplicates,
    coalesce(indisprimary, false) AS is_primary,
    EXISTS (
        SELECT FROM pg_constraint WHERE conrelid = indrelid AND conindid = index.oid AND contype IN ('p', 'u', 'x')
    ) AS is_constraint
FROM pg_class AS relation
    LEFT JOIN pg_index ON indrelid = relation.oid
    LEFT JOIN pg_class AS index ON index.oid = indexrelid
WHERE relation.relnamespace = 'public'::regnamespace AND relation.relname = ANY ($1::name[])
ORDER BY index.relname

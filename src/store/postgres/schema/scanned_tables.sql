-- Lists those of the tables named $1 that this login can read. Each has its NOT NULL columns, whether it is partitioned
-- by hand, and the number of pages of the table or of its largest partition.
SELECT relname::text, columns, coalesce(pg_get_partkeydef(oid) = 'RANGE (hand)', false),
    greatest(pg_relation_size(oid), (SELECT max(pg_relation_size(inhrelid)) FROM pg_inherits WHERE inhparent = oid), 0)
        / current_setting('block_size')::bigint
FROM pg_class,
    LATERAL (
        SELECT string_agg(quote_ident(attname), ', ' ORDER BY attnum) AS columns
        FROM pg_attribute WHERE attrelid = oid AND attnum > 0 AND attnotnull
    ) AS declared
WHERE relnamespace = 'public'::regnamespace AND relname = ANY ($1::name[]) AND relkind IN ('r', 'p')
    AND columns IS NOT NULL AND has_any_column_privilege(oid, 'SELECT') AND NOT row_security_active(oid)

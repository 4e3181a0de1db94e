-- Lists the columns of the tables named $1, each with its table, its definition, and whether it can hold NULL.
SELECT relname::text, attname::text,
    concat(
        format_type(atttypid, atttypmod),
        CASE WHEN attcollation NOT IN (0, 'default'::regcollation) THEN ' COLLATE ' || attcollation::regcollation END,
        CASE WHEN attgenerated <> '' THEN ' GENERATED' END
    ),
    -- Since Postgres 18, NOT NULL can be added as NOT VALID. It then says nothing about the existing rows.
    NOT attnotnull OR EXISTS (
        SELECT FROM pg_constraint
        WHERE conrelid = attrelid AND contype = 'n' AND conkey = ARRAY[attnum] AND NOT convalidated
    )
FROM pg_class JOIN pg_attribute ON attrelid = pg_class.oid
WHERE relnamespace = 'public'::regnamespace AND relname = ANY ($1::name[]) AND attnum > 0 AND NOT attisdropped

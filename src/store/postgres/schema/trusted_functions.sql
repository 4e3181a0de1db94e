-- Lists the replaceable functions that an index or a CHECK constraint calls, on the tables $1 or their partitions.
--
-- The planner trusts that such a function has never changed. So an index that was built `WHERE keep(player)` counts as
-- complete once `keep` returns true, and hides rows from exactly those queries that use it.
WITH tables AS (
    SELECT oid, relname FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relname = ANY ($1::name[])
), relations (relation, relname) AS (
    TABLE tables UNION ALL SELECT inhrelid, relname FROM tables JOIN pg_inherits ON inhparent = tables.oid
), callers (relname, class, object) AS (
    SELECT relname, 'pg_class'::regclass, indexrelid FROM relations JOIN pg_index ON indrelid = relation
    UNION ALL
    SELECT relname, 'pg_constraint'::regclass, oid FROM relations JOIN pg_constraint ON conrelid = relation
    WHERE contype = 'c'
)
-- Postgres records no dependency on a built-in function or operator.
SELECT DISTINCT relname::text, pg_proc.oid::regprocedure::text
FROM callers
    JOIN pg_depend ON classid = class AND objid = object
    JOIN pg_proc ON pg_proc.oid = CASE refclassid
        WHEN 'pg_proc'::regclass THEN refobjid
        WHEN 'pg_operator'::regclass THEN (SELECT oprcode::oid FROM pg_operator WHERE oid = refobjid)
    END
    JOIN pg_language ON pg_language.oid = prolang
WHERE lanname <> 'c'
    -- This is the index `tlog_keys`. The audit compares it with the leaves.
    AND NOT (
        relname = 'tlog_leaves' AND class = 'pg_class'::regclass
        AND proname = 'razz_leaf_key' AND pronamespace = 'public'::regnamespace
    )

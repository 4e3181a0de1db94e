-- Lists the triggers of the tables $1 and their partitions, with the body of each function that they call. Functions in
-- C are left out, because tools such as pg_repack install them, and only a superuser can create one.
WITH tables AS (
    SELECT oid, relname FROM pg_class WHERE relnamespace = 'public'::regnamespace AND relname = ANY ($1::name[])
), relations (relation, relname) AS (
    TABLE tables UNION ALL SELECT inhrelid, relname FROM tables JOIN pg_inherits ON inhparent = tables.oid
)
SELECT DISTINCT relname::text, tgname::text, prosrc
FROM relations
    JOIN pg_trigger ON tgrelid = relation
    JOIN pg_depend ON classid = 'pg_trigger'::regclass AND objid = pg_trigger.oid AND refclassid = 'pg_proc'::regclass
    JOIN pg_proc ON pg_proc.oid = refobjid
    JOIN pg_language ON pg_language.oid = prolang
WHERE lanname <> 'c'

-- Describes the relations named $1: their kind, whether they are unlogged, their row security, and their rules. The
-- last two are NULL if a table has none.
SELECT relname::text, relkind::text, relpersistence <> 'p',
    CASE WHEN relrowsecurity THEN concat(relforcerowsecurity, (
        SELECT array_agg(
            ROW(polcmd, polpermissive, polroles::regrole[], pg_get_expr(polqual, polrelid))::text ORDER BY polname
        )
        FROM pg_policy WHERE polrelid = pg_class.oid
    )) END,
    (SELECT string_agg(pg_get_ruledef(oid), ' ' ORDER BY rulename) FROM pg_rewrite WHERE ev_class = pg_class.oid)
FROM pg_class
WHERE relnamespace = 'public'::regnamespace AND relname = ANY ($1::name[])

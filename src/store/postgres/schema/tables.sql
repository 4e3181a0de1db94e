-- Describes the relations named $1: their kind, and whether they are unlogged, have row security, or have rules.
SELECT relname::text, relkind::text, relpersistence <> 'p', relrowsecurity,
    EXISTS (SELECT FROM pg_rewrite WHERE ev_class = pg_class.oid)
FROM pg_class
WHERE relnamespace = 'public'::regnamespace AND relname = ANY ($1::name[])

-- Gives the schema's owner the functions and tables that an administrator's `migrate` has created. Triggers run as the
-- owner, so they could not call such a function, and the owner could neither dump nor migrate such a table.
DO $$
DECLARE
    schema_owner regrole := (SELECT relowner FROM pg_class WHERE oid = 'wallets'::regclass);
    migrator     regrole := quote_ident(current_user)::regrole;
    object       text;
BEGIN
    IF migrator = schema_owner OR NOT pg_has_role(schema_owner::oid, 'USAGE') THEN
        RETURN;
    END IF;

    SET LOCAL lock_timeout = '500ms';
    FOR object IN
        SELECT 'FUNCTION ' || oid::regprocedure FROM pg_proc
        WHERE proowner = migrator AND pronamespace = 'public'::regnamespace AND starts_with(proname, 'razz_')
        UNION ALL
        -- Our tables are those on which the dealers' role has a grant, and their partitions.
        SELECT 'TABLE ' || part.oid::regclass
        FROM pg_class AS part JOIN pg_class AS root ON root.oid = coalesce(pg_partition_root(part.oid)::oid, part.oid)
        WHERE part.relowner = migrator AND part.relnamespace = 'public'::regnamespace AND part.relkind IN ('r', 'p')
            AND 'razz_dealer'::regrole IN (SELECT grantee FROM aclexplode(root.relacl))
    LOOP
        EXECUTE format('ALTER %s OWNER TO %s', object, schema_owner);
    END LOOP;
END
$$

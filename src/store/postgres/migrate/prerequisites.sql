-- Checks that the current role may create tables, and creates the two roles that migrations need. Roles are
-- server-wide, so they may already exist, in which case no privilege to create them is needed. For the same reason,
-- they are missing after a dump is restored on another server.
DO $$
DECLARE
    roles   text[] := ARRAY['razz_dealer', 'razz_cashier'];
    missing text;
BEGIN
    IF to_regnamespace('public') IS NULL
        OR to_regclass('_sqlx_migrations') IS NULL AND NOT has_schema_privilege('public', 'CREATE')
    THEN
        RAISE EXCEPTION USING ERRCODE = 'RZ002', MESSAGE = format(
            'permission denied: the role %1$I may not create tables in the schema public. As an administrator '
            'of this database, run `CREATE SCHEMA IF NOT EXISTS public; GRANT USAGE ON SCHEMA public TO PUBLIC; '
            'GRANT CREATE ON SCHEMA public TO %1$I`', current_user);
    END IF;
    FOREACH missing IN ARRAY roles LOOP
        CONTINUE WHEN to_regrole(missing) IS NOT NULL;
        BEGIN
            EXECUTE format('CREATE ROLE %I NOLOGIN', missing);
        EXCEPTION
            -- A concurrent migration of another database created the role first.
            WHEN duplicate_object OR unique_violation THEN NULL;
            WHEN insufficient_privilege THEN
                RAISE EXCEPTION USING ERRCODE = 'RZ002', MESSAGE = format(
                    'the role %I does not exist, and %I may not create it: an administrator must run `%s`',
                    missing, current_user, (
                        SELECT string_agg(format('CREATE ROLE %I NOLOGIN', name), '; ')
                        FROM unnest(roles) AS name WHERE to_regrole(name) IS NULL
                    ));
        END;
    END LOOP;
END
$$

-- Reads the fields of `DatabaseFacts` from the catalogues. The tables of extensions, such as the views that hosted
-- services add for monitoring, do not count as another application's.
SELECT current_setting('server_version_num')::bigint, current_setting('server_encoding'),
    EXISTS (SELECT FROM pg_proc WHERE pronamespace = to_regnamespace('public') AND proname = 'razz_oldest_dealer'),
    ARRAY(
        SELECT relname::text FROM pg_class
        WHERE relnamespace = to_regnamespace('public') AND relkind IN ('r', 'p', 'v', 'm', 'f')
            AND NOT EXISTS (
                SELECT FROM pg_depend WHERE classid = 'pg_class'::regclass AND objid = pg_class.oid AND deptype = 'e'
            )
        ORDER BY 1
    ),
    ARRAY(
        SELECT relname::text FROM pg_class WHERE relnamespace = to_regnamespace('public')
        UNION SELECT typname::text FROM pg_type WHERE typnamespace = to_regnamespace('public')
    )

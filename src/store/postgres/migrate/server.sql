-- Returns the facts that a dealer checks at startup: the server version, whether commits are durable, and whether the
-- role can write, owns the schema and is a cashier.
SELECT current_setting('server_version_num')::bigint,
    current_setting('fsync') = 'on' AND current_setting('synchronous_commit') <> 'off',
    current_setting('transaction_read_only') = 'off' AND has_column_privilege('hand_records', 'bytes', 'INSERT'),
    pg_has_role(current_user, (SELECT relowner FROM pg_class WHERE oid = 'tables'::regclass), 'USAGE'),
    pg_has_role(session_user, 'razz_cashier', 'MEMBER')

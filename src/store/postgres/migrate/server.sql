-- What a dealer checks at its start: the version of the server, whether it keeps what it has committed, and what the
-- role may do.
SELECT current_setting('server_version_num')::bigint,
    current_setting('fsync') = 'on' AND current_setting('synchronous_commit') <> 'off',
    current_setting('transaction_read_only') = 'off' AND has_column_privilege('hand_records', 'bytes', 'INSERT'),
    pg_has_role(current_user, (SELECT relowner FROM pg_class WHERE oid = 'tables'::regclass), 'USAGE'),
    pg_has_role(session_user, 'razz_cashier', 'MEMBER')

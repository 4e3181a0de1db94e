-- Returns the facts that a dealer checks at startup: the server version, whether commits are durable, and whether the
-- role can write, owns the schema and is a cashier.
SELECT current_setting('server_version_num')::bigint,
    current_setting('fsync') = 'on',
    current_setting('transaction_read_only') = 'off' AND has_column_privilege('hand_records', 'bytes', 'INSERT'),
    -- The owner always has the grant option. Unlike `relowner`, this needs no right to read pg_class.
    has_table_privilege('tables', 'TRIGGER WITH GRANT OPTION'),
    pg_has_role(session_user, 'razz_cashier', 'MEMBER')

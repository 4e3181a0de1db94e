-- Lists the rights that play needs and the role lacks. It fails if one of these objects is missing, and waits for no
-- lock.
SELECT privilege || ' on ' || relation FROM (
    VALUES ('tables', 'seq', 'UPDATE'), ('table_records', 'bytes', 'INSERT'), ('hands', 'sealed', 'INSERT'),
        ('hand_players', 'player', 'INSERT'), ('wallet_records', 'bytes', 'INSERT')
) AS needed (relation, attribute, privilege)
WHERE NOT has_column_privilege(relation, attribute, privilege)
UNION ALL
SELECT 'SELECT on tlog_queue' WHERE NOT has_table_privilege('tlog_queue', 'SELECT')
UNION ALL
SELECT 'EXECUTE on razz_next' WHERE NOT has_function_privilege('razz_next(regclass)', 'EXECUTE')

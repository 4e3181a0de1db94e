-- Returns the statements that restore the privileges set by the migrations, which `pg_restore --no-acl` loses. A test
-- compares the result with a new database, so any grant in a new migration must be added here too.
WITH on_tables (privilege, names) AS (VALUES
    ('SELECT', '_sqlx_migrations tables table_records hand_records hands hand_players wallets wallet_records deck_keys '
        'tlog_queue tlog_leaves tlog_hashes tlog_head webhooks report_cursor report_hands report_seats report_rake '
        'staff_records pending_suspensions tournament_clocks stamps platform_lease report_totals report_openings'),
    ('INSERT', 'tlog_hashes webhooks report_hands report_seats report_rake pending_suspensions tournament_clocks '
        'stamps platform_lease report_totals report_openings'),
    ('DELETE', 'pending_suspensions stamps'),
    ('UPDATE', 'webhooks tournament_clocks platform_lease')
), on_columns (privilege, relation, names) AS (VALUES
    ('INSERT', 'tables', 'id seq hash small_bet seat_count closed currency frees_seats guests'),
    ('UPDATE', 'tables', 'seq hash small_bet seat_count closed deal_after leaving hands hand hand_open wake_after '
        'last_hash p1 p2 p3 p4 p5 p6 p7 p8 s1 s2 s3 s4 s5 s6 s7 s8 rake frees_seats guests'),
    ('INSERT', 'table_records', 'table_id seq actor request_id hash bytes'),
    ('INSERT', 'hand_records', 'hand seq hash bytes'),
    ('INSERT', 'hands', 'hand table_id number key_id sealed'),
    ('INSERT', 'hand_players', 'hand seat player put_in won rake ended'),
    ('INSERT', 'wallet_records', 'player seq actor request_id amount table_id table_seq seat hash bytes purpose'),
    ('INSERT', 'staff_records', 'number kind subject reason caller request_id request_hash case_id case_kind'),
    ('UPDATE', 'tlog_head', 'size root checkpoint'),
    ('UPDATE', 'report_cursor', 'size root unreadable'),
    ('UPDATE', 'report_rake', 'rake hands'),
    ('UPDATE', 'report_totals', 'billions units entries')
), on_functions (name, is_for_dealers) AS (VALUES
    ('razz_move_chips()', false), ('razz_check_hand()', false), ('razz_refuse()', false), ('razz_queue_leaf()', false),
    ('razz_make_months(integer)', true), ('razz_tlog_append(integer)', true),
    ('razz_clear_reports(bigint, bigint)', true), ('razz_mend_sequence(regclass)', true), ('razz_next(regclass)', true)
)
SELECT format('REVOKE EXECUTE ON FUNCTION %s FROM PUBLIC', name)
FROM on_functions WHERE has_function_privilege('public', name, 'EXECUTE')
UNION ALL
SELECT format('GRANT EXECUTE ON FUNCTION %s TO razz_dealer', name)
FROM on_functions
WHERE is_for_dealers AND (
    has_function_privilege('public', name, 'EXECUTE') OR NOT has_function_privilege('razz_dealer', name, 'EXECUTE')
)
UNION ALL
SELECT format('GRANT %s ON %I TO razz_dealer', privilege, name)
FROM on_tables, string_to_table(names, ' ') AS name WHERE NOT has_table_privilege('razz_dealer', name, privilege)
UNION ALL
SELECT format('GRANT %s (%I) ON %I TO razz_dealer', privilege, name, relation)
FROM on_columns, string_to_table(names, ' ') AS name
WHERE NOT has_column_privilege('razz_dealer', relation, name, privilege)
UNION ALL
SELECT format('GRANT %s ON SEQUENCE hand_ends TO razz_dealer', privilege)
FROM unnest(ARRAY['USAGE', 'SELECT']) AS privilege
WHERE NOT has_sequence_privilege('razz_dealer', 'hand_ends', privilege)

-- Lists the triggers that are missing or disabled. A restore creates them last, so a failed restore may lack nothing
-- else. Without them, a deposit is not credited.
WITH triggers (relation, names) AS (VALUES
    ('tables', 'final kept tlog moves_forward keeps_players keeps_currency'),
    ('table_records', 'final kept tlog'),
    ('wallets', 'final kept'),
    ('wallet_records', 'final kept tlog move_chips'),
    ('hands', 'final kept latest_of_its_table only_the_key'),
    ('hand_records', 'final kept'),
    ('hand_players', 'final kept'),
    ('staff_records', 'final kept'),
    ('tlog_queue', 'kept'),
    ('tlog_leaves', 'final kept'),
    ('tlog_hashes', 'final kept'),
    ('tlog_head', 'final kept moves_forward')
)
SELECT format('the trigger %s on %s', name, relation) FROM triggers, string_to_table(names, ' ') AS name
WHERE NOT EXISTS (
    SELECT FROM pg_trigger WHERE tgrelid = to_regclass(relation) AND tgname = name AND tgenabled IN ('O', 'A')
)

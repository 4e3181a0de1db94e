-- The transactions that may be ending hands at this moment.
SELECT DISTINCT virtualtransaction FROM pg_locks
WHERE relation = 'hand_players'::regclass AND mode = 'RowExclusiveLock' AND granted
    AND database = (SELECT oid FROM pg_database WHERE datname = current_database())

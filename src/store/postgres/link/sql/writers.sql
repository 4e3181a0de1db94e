-- The transactions that may be writing to table $1 at this moment, and where an operator finds them.
SELECT virtualtransaction, coalesce('see pid ' || pid || ' in pg_stat_activity', 'see pg_prepared_xacts')
FROM pg_locks
WHERE relation = $1::regclass AND mode = 'RowExclusiveLock' AND granted
    AND database = (SELECT oid FROM pg_database WHERE datname = current_database())

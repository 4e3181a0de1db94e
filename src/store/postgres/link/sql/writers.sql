-- Lists the transactions that may currently be writing to table $1, each with a hint that helps an operator find it.
SELECT virtualtransaction, coalesce('see pid ' || pid || ' in pg_stat_activity', 'see pg_prepared_xacts')
FROM pg_locks
WHERE relation = $1::regclass AND mode = 'RowExclusiveLock' AND granted
    AND database = (SELECT oid FROM pg_database WHERE datname = current_database())

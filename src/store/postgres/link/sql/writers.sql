-- Lists the transactions that may currently be writing to table $1, each with a hint that helps an operator find it.
SELECT virtualtransaction, coalesce('see pid ' || pid || ' in pg_stat_activity', 'see pg_prepared_xacts')
FROM pg_locks
WHERE relation = $1::regclass AND mode = 'RowExclusiveLock' AND granted
    -- This statement's own lock names the current database, which saves the right to read pg_database.
    AND database IN (SELECT database FROM pg_locks WHERE pid = pg_backend_pid() AND relation = 'pg_locks'::regclass)
UNION ALL
-- A standby has none of these locks of the primary. But a transaction locks a row of `tables` before it deals or ends a
-- hand, and that lock is replicated: the row's `xmax` is the transaction's ID. It is never a multixact ID, because FOR
-- UPDATE excludes all other locks. The standby's snapshot is no substitute: it leaves out the newest transactions, and
-- includes unrelated ones.
SELECT xmax::text, 'see backend_xid ' || xmax || ' in the primary''s pg_stat_activity, and check this standby''s lag'
FROM tables, pg_snapshot_xmin(pg_current_snapshot()) AS oldest
WHERE pg_is_in_recovery() AND (NOT closed OR leaving)
    -- Only an ID in this range can be running. The sum extends the ID from 32 to 64 bits.
    AND CASE WHEN age(xmax) BETWEEN 1 AND age(oldest::xid)
        THEN pg_xact_status((oldest::text::bigint + age(oldest::xid) - age(xmax))::text::xid8) = 'in progress'
    END

-- $1 to $3 are the epoch, database and last release that the caller has checked. A savepoint around this statement
-- would give the row another xmin.
INSERT INTO stamps (xid, database_oid, server_start, address, lost)
SELECT pg_current_xact_id()::text::bigint & 4294967295, database, epoch, $4, $5
FROM instance
WHERE epoch = $1 AND database = $2 AND $3::bigint IS NOT DISTINCT FROM (SELECT max(released_at) FROM stamps)
RETURNING xid

-- $1 is the time of a release, or NULL. At least one row is added, so that a later copy is recognised.
, old AS (DELETE FROM stamps RETURNING lost, released_at)
INSERT INTO stamps (xid, database_oid, server_start, lost, released_at)
SELECT pg_current_xact_id()::text::bigint & 4294967295, database, epoch, lost, released_at
FROM instance, (
    SELECT lost, released_at FROM old WHERE released_at IS NOT NULL OR (lost IS NOT NULL AND $1::bigint IS NULL)
    UNION
    SELECT NULL, $1
) AS kept

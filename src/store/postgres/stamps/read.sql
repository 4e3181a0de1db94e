-- $1 is this store's address.
SELECT epoch, database, is_standby, found.*,
    is_writable AND has_column_privilege('hand_records', 'bytes', 'INSERT') AS can_write,
    has_table_privilege('stamps', 'INSERT') AS may_insert
FROM instance, LATERAL (
    SELECT count(*) = 0 AS is_empty, min(lost) AS lost,
        coalesce(bool_or(xmin::text::bigint <> xid OR database_oid <> database), false) AS is_copy,
        coalesce(bool_and(address <> $1 AND server_start <> epoch) FILTER (WHERE address IS NOT NULL), false)
            AS is_elsewhere,
        coalesce(bool_or(address = $1 AND server_start = epoch), false) AS has_stamp,
        coalesce(array_agg(released_at ORDER BY released_at) FILTER (WHERE released_at IS NOT NULL), '{}') AS releases
    FROM stamps
) AS found

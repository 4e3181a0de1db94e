-- Returns up to $3 records of the hands from $1 to $2, packed into one row. The server needs no longer for that, and
-- the driver would need longer for the single rows than the audit does to decode them. A row with a NULL, or with a
-- hash of another length, is counted but left out.
SELECT count(*),
    coalesce(string_agg(
        uuid_send(hand) || int4send(octet_length(bytes)) || int4send(seq) || timestamptz_send(stored_at) || hash, ''
    ) FILTER (WHERE octet_length(hash) = 32), ''),
    coalesce(string_agg(bytes, ''), '')
FROM (SELECT hand, seq, stored_at, hash, bytes FROM hand_records WHERE hand BETWEEN $1 AND $2 LIMIT $3) AS found

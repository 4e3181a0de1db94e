-- One more record for each of several hands. The arrays are sorted by hand, because every dealer must insert in the
-- same order: otherwise two of them could wait for each other. A record that does not come back was too late.
INSERT INTO hand_records (hand, seq, hash, bytes)
SELECT hand, seq, hash, bytes
FROM unnest($1::bigint[], $2::uuid[], $3::integer[], $4::bytea[], $5::bytea[]) AS asked (epoch, hand, seq, hash, bytes)
-- After a restart, the server may have lost what the caller has seen.
WHERE epoch = (SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint)
ON CONFLICT DO NOTHING
RETURNING hand

-- Appends one record to each of several hands. The arrays are sorted by hand ID, because dealers that insert in
-- different orders could deadlock. If a hand is not returned, its record was too late and was not inserted.
INSERT INTO hand_records (hand, seq, hash, bytes)
SELECT hand, seq, hash, bytes
FROM unnest($1::bigint[], $2::uuid[], $3::integer[], $4::bytea[], $5::bytea[]) AS asked (epoch, hand, seq, hash, bytes)
-- Check the epoch, because a restarted server may have lost state that the caller has seen.
WHERE epoch = (SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint)
    -- A pooler may lead to a copy of the database. Only behind one does the hash cover the OID.
    AND ($6::integer = hashtext(current_database()) OR $6::integer = hashtext(
        current_database() || (pg_get_object_address('database', ARRAY[current_database()::text], '{}')).objid::text
    ))
ON CONFLICT DO NOTHING
RETURNING hand

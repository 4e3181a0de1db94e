-- Finds out why deals and hand ends were skipped. A command is retried if another session merely had its table locked.
-- The subquery for the record returns a value, because with EXISTS the planner may read all records.
SELECT asked.hand,
    epoch = (SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint) AND CASE
        WHEN table_hash IS NULL THEN tables.hand = asked.hand AND hand_open
        ELSE tables.hash = table_hash AND hands = number - 1 AND NOT hand_open AND NOT closed
    END AND (
        SELECT hand_records.seq FROM hand_records WHERE hand_records.hand = asked.hand AND hand_records.seq = asked.seq
    ) IS NULL,
    EXISTS (SELECT FROM deck_keys WHERE deck_keys.key_id = asked.key_id AND retired)
FROM unnest($1::bigint[], $2::uuid[], $3::bytea[], $4::integer[], $5::uuid[], $6::integer[], $7::bytea[])
    AS asked (epoch, table_id, table_hash, number, hand, seq, key_id)
JOIN tables ON id = table_id

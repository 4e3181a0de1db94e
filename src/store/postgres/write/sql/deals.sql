-- Starts new hands at several tables. A table is skipped if another session has locked it, or if it has changed since
-- the dealer read it.
WITH asked AS MATERIALIZED (
    SELECT * FROM unnest(
        $1::bigint[], $2::uuid[], $3::bytea[], $4::integer[], $5::uuid[], $6::bytea[], $7::bytea[], $8::bytea[],
        $9::bytea[], $10::integer[]
    ) AS asked (epoch, table_id, table_hash, number, hand, hash, bytes, key_id, sealed, wake_after)
    WHERE epoch = (SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint)
), ready AS MATERIALIZED (
    SELECT asked.* FROM asked CROSS JOIN LATERAL (
        SELECT FROM tables
        WHERE id = asked.table_id AND tables.hash = asked.table_hash AND hands = asked.number - 1
            AND NOT hand_open AND NOT closed
        FOR UPDATE SKIP LOCKED
    ) AS table_row
    WHERE NOT EXISTS (SELECT FROM deck_keys WHERE deck_keys.key_id = asked.key_id AND retired)
), moved AS (
    UPDATE tables SET hands = ready.number, hand = ready.hand, hand_open = true, wake_after = ready.wake_after
    FROM ready WHERE tables.id = ready.table_id
), begun AS (
    INSERT INTO hands (hand, table_id, number, key_id, sealed)
    SELECT hand, table_id, number, key_id, sealed FROM ready
), recorded AS (
    INSERT INTO hand_records (hand, seq, hash, bytes) SELECT hand, 1, hash, bytes FROM ready
)
SELECT hand FROM ready

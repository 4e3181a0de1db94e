-- Ends several hands. The order matters: first lock the tables, then insert the last records in hand ID order, as
-- actions do, then update the tables whose last record was inserted. Otherwise a hand could end without its last
-- record, or two dealers could deadlock.
--
-- Gains are added to the stored stacks, and the only condition on the table is that the hand is still open. So it does
-- not matter if players have added chips since the hand began.
WITH asked AS MATERIALIZED (
    SELECT * FROM unnest(
        $1::bigint[], $2::uuid[], $3::uuid[], $4::integer[], $5::bytea[], $6::bytea[], $7::bigint[],
        $8::bigint[], $9::bigint[], $10::bigint[], $11::bigint[], $12::bigint[], $13::bigint[], $14::bigint[],
        $15::bigint[]
    ) AS asked (epoch, table_id, hand, seq, hash, bytes, rake, d1, d2, d3, d4, d5, d6, d7, d8)
    WHERE epoch = (SELECT (extract(epoch FROM pg_postmaster_start_time()) * 1000000)::bigint)
), ready AS MATERIALIZED (
    SELECT asked.* FROM asked CROSS JOIN LATERAL (
        SELECT FROM tables WHERE id = asked.table_id AND tables.hand = asked.hand AND hand_open FOR UPDATE SKIP LOCKED
    ) AS table_row
), last AS (
    INSERT INTO hand_records (hand, seq, hash, bytes)
    SELECT hand, seq, hash, bytes FROM (SELECT * FROM ready ORDER BY hand) AS sorted
    ON CONFLICT DO NOTHING
    RETURNING hand
), moved AS (
    UPDATE tables SET hand_open = false, last_hash = ready.hash, rake = tables.rake + ready.rake,
        s1 = s1 + d1, s2 = s2 + d2, s3 = s3 + d3, s4 = s4 + d4, s5 = s5 + d5, s6 = s6 + d6, s7 = s7 + d7, s8 = s8 + d8
    FROM ready JOIN last USING (hand) WHERE tables.id = ready.table_id
), numbered AS MATERIALIZED (
    SELECT hand, razz_next('hand_ends') AS ended FROM last
), results AS (
    INSERT INTO hand_players (hand, seat, player, put_in, won, rake, ended)
    SELECT hand, seat, player, put_in, won, result.rake, ended
    FROM unnest($16::uuid[], $17::smallint[], $18::text[], $19::bigint[], $20::bigint[], $21::bigint[])
        AS result (hand, seat, player, put_in, won, rake)
    JOIN numbered USING (hand)
)
SELECT hand FROM last

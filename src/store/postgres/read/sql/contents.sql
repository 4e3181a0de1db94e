-- Returns the records and results of hands $1, whose IDs range from $2 to $3. The range excludes other partitions.
--
-- One row per hand takes the server half as long as one row per record. The arrays of a subquery all have the same
-- order, and the caller sorts them. Timestamps are sent in binary form, because `extract` is slow.
SELECT position, records.*, results.*
FROM unnest($1::uuid[]) WITH ORDINALITY AS asked (hand, position),
LATERAL (
    SELECT array_agg(seq) AS seqs, array_agg(timestamptz_send(stored_at)) AS times, array_agg(hash) AS hashes,
        array_agg(bytes) AS bytes
    FROM hand_records WHERE hand = asked.hand AND hand BETWEEN $2 AND $3
) AS records,
LATERAL (
    SELECT array_agg(seat) AS seats, array_agg(player) AS players, array_agg(put_in) AS put_in, array_agg(won) AS won,
        array_agg(rake) AS rake
    FROM hand_players WHERE hand = asked.hand AND hand BETWEEN $2 AND $3
) AS results

-- Lists the given tables that have changed since the caller saw them: the last record or the latest hand differs, or
-- the hand has a new record. The subquery returns a value, because with EXISTS the planner may read all records.
SELECT id FROM unnest($1::uuid[], $2::integer[], $3::uuid[], $4::integer[]) AS seen (id, seq, hand, hand_seq)
JOIN tables USING (id)
WHERE tables.seq <> seen.seq OR tables.hand IS DISTINCT FROM seen.hand
    OR (
        SELECT next.seq FROM hand_records AS next WHERE next.hand = seen.hand AND next.seq = seen.hand_seq + 1
            -- This `HandScope` has all the hands. It only selects the partitions.
            AND (next.hand BETWEEN $5 AND $6 OR next.hand = ANY ($7))
    ) IS NOT NULL

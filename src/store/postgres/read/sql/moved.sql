-- Which of these tables have moved on since somebody has seen them: they have another last record, another latest hand,
-- or this hand has a next record. The subquery returns a value, because with EXISTS the planner may read all records.
SELECT id FROM unnest($1::uuid[], $2::integer[], $3::uuid[], $4::integer[]) AS seen (id, seq, hand, hand_seq)
JOIN tables USING (id)
WHERE tables.seq <> seen.seq OR tables.hand IS DISTINCT FROM seen.hand
    OR (
        SELECT next.seq FROM hand_records AS next WHERE next.hand = seen.hand AND next.seq = seen.hand_seq + 1
    ) IS NOT NULL

-- Returns the audited columns of the hands of table $1 after number $2 and ID $3, up to $4 rows. The sequence is read
-- after the snapshot is taken, so its value covers every hand end that this statement sees.
SELECT hand, number::bigint, min_ended, max_ended,
    CASE WHEN hand = (SELECT hand FROM tables WHERE id = $1)
        THEN (SELECT wake_after::bigint FROM tables WHERE id = $1) END AS wake_after,
    (
        SELECT coalesce(pg_sequence_last_value('hand_ends'), 0)
        WHERE has_sequence_privilege('hand_ends', 'SELECT, USAGE')
    ) AS last_end
FROM (
    SELECT hand, number FROM hands
    WHERE table_id = $1 AND number >= $2 AND (number > $2 OR hand > $3)
    ORDER BY number, hand LIMIT $4
) AS page,
LATERAL (
    -- Adding 0 keeps the planner from scanning the index of all hand ends.
    SELECT min(ended + 0) AS min_ended, max(ended + 0) AS max_ended FROM hand_players WHERE hand = page.hand
) AS ends
ORDER BY page.number, hand

-- The columns that an audit checks of the hands of table $1 after number $2 and id $3, at most $4. The sequence is read
-- after the snapshot was taken, so it includes each end that this sees.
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
    -- With the bare column, the planner may search the index of all ends.
    SELECT min(ended + 0) AS min_ended, max(ended + 0) AS max_ended FROM hand_players WHERE hand = page.hand
) AS ends
ORDER BY page.number, hand

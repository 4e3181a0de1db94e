-- Returns the audited columns of the first $2 hands that meet a condition. The sequence is read after the snapshot is
-- taken, so its value covers every hand end that this statement sees.
SELECT table_id, hand, number::bigint, min_ended, max_ended,
    CASE WHEN hand = latest.id THEN latest.wake_after END AS wake_after,
    (
        SELECT coalesce(pg_sequence_last_value('hand_ends'), 0)
        WHERE has_sequence_privilege('hand_ends', 'SELECT, USAGE')
    ) AS last_end
FROM (SELECT table_id, hand, number FROM hands WHERE {hands} ORDER BY table_id, number, hand LIMIT $2) AS page
LEFT JOIN (SELECT id, hand, wake_after::bigint FROM tables) AS latest (owner, id, wake_after) ON owner = table_id,
LATERAL (
    -- Adding 0 keeps the planner from scanning the index of all hand ends.
    SELECT min(ended + 0) AS min_ended, max(ended + 0) AS max_ended FROM hand_players WHERE hand = page.hand
) AS ends
ORDER BY page.number, hand

-- Returns the first of the months $1 across which the hand numbers of some table have a gap. If there is no gap, no
-- hands were played in that month.
SELECT month FROM unnest($1::text[]) AS month, CAST(month || '-01' AS timestamp) AS began,
    razz_first_id(began AT TIME ZONE 'UTC') AS first
WHERE EXISTS (
    SELECT FROM tables
    WHERE created_at < (began + interval '1 month') AT TIME ZONE 'UTC' AND tables.hand >= first
        AND coalesce((SELECT number - 1 FROM hands WHERE table_id = id AND hand >= first ORDER BY hand LIMIT 1), hands)
            > coalesce((SELECT number FROM hands WHERE table_id = id AND hand < first ORDER BY hand DESC LIMIT 1), 0)
)
ORDER BY month LIMIT 1

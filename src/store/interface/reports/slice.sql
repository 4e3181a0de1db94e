-- Returns a slice as one row. All aggregates in a SELECT see its rows in the same order. `+ 0` stops the planner from
-- using another index.
SELECT * FROM (
    SELECT CAST(coalesce(string_agg(facts, ''), '') AS {bytes}) AS facts,
        string_agg(CAST(length(facts) AS text), ' ') AS lengths,
        CAST(coalesce(string_agg(hand, '') FILTER (WHERE $8), '') AS {bytes}) AS hands,
        string_agg(at || ' ' || n, ' ') FILTER (WHERE $8) AS hand_places,
        CAST(coalesce(string_agg(table_id, '') FILTER (WHERE $8), '') AS {bytes}) AS hand_tables
    FROM report_hands WHERE {range} AND at + 0 >= $5 AND at + 0 < $6 AND n + 0 < $7
) AS hands, (
    SELECT string_agg(player, ' ') AS players, string_agg(kind || ' ' || chips, ' ') AS changes,
        string_agg(at || ' ' || n, ' ') FILTER (WHERE $8) AS seat_places,
        CAST(coalesce(string_agg(table_id, '') FILTER (WHERE $8), '') AS {bytes}) AS seat_tables
    FROM report_seats WHERE {range} AND at + 0 >= $5 AND at + 0 < $6 AND n + 0 < $7
) AS seats

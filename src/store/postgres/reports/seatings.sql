-- `+ 0` and `||` keep the planner from using any index other than the primary key.
SELECT bytes FROM unnest($1) AS asked (id), LATERAL (
    SELECT table_id, table_seq FROM report_seats
    WHERE currency = $2 AND player = id AND n < $3 AND kind = 0 AND at + 0 < $4
        AND ($5 IS NULL OR table_id || ''::bytea = $5)
    ORDER BY n DESC LIMIT 1
) AS seat, LATERAL (
    SELECT bytes FROM table_records WHERE table_id = encode(seat.table_id, 'hex')::uuid AND seq = seat.table_seq LIMIT 1
) AS record

-- Selects the table record in which each player last took a seat. The unary `+` makes the planner use the primary key.
SELECT bytes FROM json_each($1) AS asked CROSS JOIN table_records
WHERE (table_id, seq) = (
    SELECT table_id, table_seq FROM report_seats
    WHERE currency = $2 AND player = asked.value AND n < $3 AND kind = 0 AND +at < $4
        AND ($5 IS NULL OR +table_id = $5)
    ORDER BY n DESC LIMIT 1
)

-- The hands from $1 on and before $2, at table $4 if it is given, at most $3.
SELECT hand FROM hands AS listed
WHERE hand >= $1 AND hand < $2 AND ($4 IS NULL OR table_id = $4)
    /* in currency */
ORDER BY hand DESC LIMIT $3

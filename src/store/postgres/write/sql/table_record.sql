-- Adds the record of a change to a table.
INSERT INTO table_records (table_id, seq, actor, request_id, hash, bytes) VALUES ($1, $2, $3, $4, $5, $6)

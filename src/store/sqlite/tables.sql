-- Selects tables with their last records. If a record is missing, its columns are NULL.
SELECT tables.*, last.bytes, previous.hash AS previous_hash
FROM tables
LEFT JOIN table_records AS last
    ON last.table_id = tables.id AND last.seq = tables.seq AND last.hash = tables.hash
LEFT JOIN table_records AS previous
    ON previous.table_id = tables.id AND previous.seq = tables.seq - 1

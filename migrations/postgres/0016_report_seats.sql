-- Results and quick losses read the seats of a period or of a table. Only the update of the reports waits while these
-- are built.
SET LOCAL lock_timeout = '500ms';
CREATE INDEX report_seats_by_time ON report_seats (currency, at);
CREATE INDEX report_seats_by_table ON report_seats (table_id, table_seq);

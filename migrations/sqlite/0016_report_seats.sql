-- Results and quick losses read the seats of a period or of a table. The rows are stored by player, so the first index
-- has all columns that a period needs.
CREATE INDEX report_seats_by_time ON report_seats (currency, at, kind, chips);
CREATE INDEX report_seats_by_table ON report_seats (table_id, table_seq);

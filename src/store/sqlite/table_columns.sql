-- Selects the columns of the tables in the list ?1 that an audit compares with their records.
SELECT id AS table_id, seq, currency, small_bet, seat_count, closed, deal_after, leaving, frees_seats, created_at,
    bank_seq, hand IS NULL AND hand_open AS lacks_hand,
    -- A file older than schema 19 is read in place and lacks this column, so `guests` resolves to the NULL beside it.
    (SELECT (SELECT guests FROM tables WHERE id = listed.id) FROM (SELECT NULL AS guests)) AS guests,
    (SELECT stored_at FROM table_records WHERE table_id = listed.id AND seq = 1) AS first_stored_at,
    (SELECT min(seq) FROM table_records WHERE table_id = listed.id) AS first_seq,
    (SELECT max(table_seq) FROM wallet_records WHERE table_id = listed.id) AS transfer_seq
FROM tables AS listed WHERE id IN (SELECT unhex(value) FROM json_each(?1))

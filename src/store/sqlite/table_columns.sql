-- Selects the columns of table ?1 that an audit compares with its records.
SELECT seq, currency, small_bet, seat_count, closed, deal_after, leaving, frees_seats, created_at, bank_seq,
    hand IS NULL AND hand_open AS lacks_hand,
    -- A file older than schema 19 is read in place and lacks this column, so `guests` resolves to the outer NULL.
    (SELECT (SELECT guests FROM tables WHERE id = ?1) FROM (SELECT NULL AS guests)) AS guests,
    (SELECT stored_at FROM table_records WHERE table_id = ?1 AND seq = 1) AS first_stored_at,
    (SELECT min(seq) FROM table_records WHERE table_id = ?1) AS first_seq,
    (SELECT max(table_seq) FROM wallet_records WHERE table_id = ?1) AS transfer_seq
FROM tables WHERE id = ?1

-- Returns the columns of the tables $1 that an audit compares with their records.
SELECT id AS table_id, seq::bigint, currency, small_bet, seat_count::bigint, closed, deal_after::bigint, leaving,
    frees_seats, guests, hand IS NULL AND (hand_open OR wake_after <> 0) AS lacks_hand,
    (least(greatest(extract(epoch FROM created_at), -1), 1e12) * 1000000)::bigint AS created_at,
    (
        SELECT (least(greatest(extract(epoch FROM stored_at), -1), 1e12) * 1000000)::bigint
        FROM table_records WHERE table_id = id AND seq = 1
    ) AS first_stored_at,
    (SELECT min(seq)::bigint FROM table_records WHERE table_id = id) AS first_seq,
    NULL::bigint AS bank_seq, NULL::bigint AS transfer_seq
FROM tables WHERE id = ANY ($1)

-- Advances a table to its next record, or creates it from its first. The record must already be stored.
INSERT INTO tables (
    id, seq, hash, small_bet, seat_count, closed, deal_after, leaving, currency, frees_seats, guests,
    player1, player2, player3, player4, player5, player6, player7, player8, created_at
)
VALUES (
    ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?, ?,
    coalesce(?, CAST(unixepoch('subsec') * 1000000 AS INTEGER))
)
ON CONFLICT (id) DO UPDATE SET
    seq = excluded.seq, hash = excluded.hash, guests = excluded.guests,
    small_bet = excluded.small_bet, seat_count = excluded.seat_count, closed = excluded.closed,
    deal_after = excluded.deal_after, leaving = excluded.leaving, frees_seats = excluded.frees_seats,
    player1 = excluded.player1, player2 = excluded.player2, player3 = excluded.player3, player4 = excluded.player4,
    player5 = excluded.player5, player6 = excluded.player6, player7 = excluded.player7, player8 = excluded.player8

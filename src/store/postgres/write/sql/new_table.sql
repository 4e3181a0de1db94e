-- A new table. No row comes back if its id is taken.
INSERT INTO tables (id, seq, hash, small_bet, seat_count, closed)
VALUES ($1, 1, $2, $3, $4, false)
ON CONFLICT DO NOTHING
RETURNING id

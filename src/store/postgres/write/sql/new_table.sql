-- Creates a table. Returns no row if its ID is already taken.
INSERT INTO tables (id, seq, hash, small_bet, seat_count, closed, currency, frees_seats, guests)
VALUES ($1, 1, $2, $3, $4, false, $5, $6, $7)
ON CONFLICT DO NOTHING
RETURNING id

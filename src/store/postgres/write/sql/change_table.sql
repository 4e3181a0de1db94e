-- Updates a table that this transaction has already locked.
UPDATE tables SET seq = $2, hash = $3, small_bet = $5, seat_count = $6, closed = $7, deal_after = $8, leaving = $9,
    frees_seats = $10, guests = $11,
    p1 = $4[1], p2 = $4[2], p3 = $4[3], p4 = $4[4], p5 = $4[5], p6 = $4[6], p7 = $4[7], p8 = $4[8]
WHERE id = $1

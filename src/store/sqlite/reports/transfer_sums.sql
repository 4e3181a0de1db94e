-- Sums the transfers in currency $1 that were stored before time $4. From time $3 on, each interval of $5 microseconds
-- has its own sums. `seat` is NULL in a payment, and 0 for collected rake.
SELECT CASE WHEN stored_at >= $3 THEN stored_at - stored_at % $5 END, seat > 0, player = rtrim('house ' || $1),
    sum(amount / 1000000000), sum(amount % 1000000000)
FROM wallet_records
WHERE {wallets} AND stored_at < $4
GROUP BY 1, 2, 3, amount > 0

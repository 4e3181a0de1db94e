-- Sums the transfers in currency $1 that were stored before time $4. From time $3 on, each interval of $5 microseconds
-- has its own sums. `seat` is NULL in a payment, and 0 for collected rake.
--
-- GROUP BY sorts its rows in memory, so the players' earlier transfers, which are nearly all rows, get plain sums.
WITH earlier AS MATERIALIZED (
    SELECT sum(amount / 1000000000) FILTER (WHERE seat IS NULL) AS payments_high,
        sum(amount % 1000000000) FILTER (WHERE seat IS NULL) AS payments_low,
        sum(amount / 1000000000) FILTER (WHERE seat > 0) AS seats_high,
        sum(amount % 1000000000) FILTER (WHERE seat > 0) AS seats_low
    FROM wallet_records
    WHERE stored_at < $3 AND player <> rtrim('house ' || $1) AND {wallets}
)
SELECT CASE WHEN stored_at >= $3 THEN stored_at - stored_at % $5 END, seat > 0, {purpose},
    player = rtrim('house ' || $1), sum(amount / 1000000000), sum(amount % 1000000000)
FROM wallet_records
WHERE (stored_at >= $3 OR player = rtrim('house ' || $1)) AND stored_at < $4 AND {wallets}
GROUP BY 1, 2, 3, 4, amount > 0
UNION ALL
SELECT NULL, NULL, NULL, false, coalesce(payments_high, 0), coalesce(payments_low, 0) FROM earlier
UNION ALL
SELECT NULL, true, NULL, false, coalesce(seats_high, 0), coalesce(seats_low, 0) FROM earlier

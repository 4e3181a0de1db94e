-- Computes the books of currency $1. GROUP BY sorts its rows in memory, so the many payments get plain sums.
WITH payments AS MATERIALIZED (
    SELECT sum(amount / 1000000000) FILTER (WHERE amount > 0) AS deposits_high,
        sum(amount % 1000000000) FILTER (WHERE amount > 0) AS deposits_low,
        sum(-amount / 1000000000) FILTER (WHERE amount < 0) AS withdrawals_high,
        sum(-amount % 1000000000) FILTER (WHERE amount < 0) AS withdrawals_low
    FROM wallet_records WHERE table_id IS NULL AND {wallets}
)
SELECT 'deposits', coalesce(deposits_high, 0), coalesce(deposits_low, 0) FROM payments
UNION ALL
SELECT 'withdrawals', coalesce(withdrawals_high, 0), coalesce(withdrawals_low, 0) FROM payments
UNION ALL
SELECT name, CAST(sum(chips / 1000000000) AS bigint), CAST(sum(chips % 1000000000) AS bigint)
FROM (
    SELECT CASE player WHEN rtrim('house ' || $1) THEN 'house' ELSE 'wallets' END AS name, balance AS chips
    FROM wallets WHERE {wallets}
    UNION ALL
    SELECT 'seats', chips1 + chips2 + chips3 + chips4 + chips5 + chips6 + chips7 + chips8
    FROM tables WHERE currency = $1
    UNION ALL
    SELECT 'rake', rake FROM tables WHERE currency = $1
) AS amounts
GROUP BY name

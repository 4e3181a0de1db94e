-- Computes the books of currency $1: deposits, withdrawals, and the chips in wallets, at seats and in rake.
SELECT name, CAST(sum(chips / 1000000000) AS bigint), CAST(sum(chips % 1000000000) AS bigint)
FROM (
    SELECT CASE WHEN amount > 0 THEN 'deposits' ELSE 'withdrawals' END AS name, abs(amount) AS chips
    FROM wallet_records WHERE table_id IS NULL AND split_part(player, ' ', 2) = $1
    UNION ALL
    SELECT CASE player WHEN rtrim('house ' || $1) THEN 'house' ELSE 'wallets' END, balance
    FROM wallets WHERE split_part(player, ' ', 2) = $1
    UNION ALL
    SELECT 'seats', s1 + s2 + s3 + s4 + s5 + s6 + s7 + s8 FROM tables WHERE currency = $1
    UNION ALL
    SELECT 'rake', rake FROM tables WHERE currency = $1
) AS amounts
GROUP BY name

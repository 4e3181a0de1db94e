-- Computes the books of currency $1.
SELECT name, CAST(sum(chips / 1000000000) AS bigint), CAST(sum(chips % 1000000000) AS bigint)
FROM (
    SELECT CASE WHEN amount > 0 THEN 'deposits' ELSE 'withdrawals' END AS name, abs(amount) AS chips
    FROM wallet_records WHERE table_id IS NULL AND substr(player, instr(player || ' ', ' ') + 1) = $1
    UNION ALL
    SELECT CASE player WHEN rtrim('house ' || $1) THEN 'house' ELSE 'wallets' END, balance
    FROM wallets WHERE substr(player, instr(player || ' ', ' ') + 1) = $1
    UNION ALL
    SELECT 'seats', chips1 + chips2 + chips3 + chips4 + chips5 + chips6 + chips7 + chips8
    FROM tables WHERE currency = $1
    UNION ALL
    SELECT 'rake', rake FROM tables WHERE currency = $1
) AS amounts
GROUP BY name

-- Computes the books of currency $1, or of each currency if $1 is null: deposits, withdrawals, and the chips in
-- wallets, at seats and in rake.
SELECT currency, name, CAST(sum(chips / 1000000000) AS bigint), CAST(sum(chips % 1000000000) AS bigint)
FROM (
    SELECT split_part(player, ' ', 2) AS currency, CASE WHEN amount > 0 THEN 'deposits' ELSE 'withdrawals' END AS name,
        abs(amount) AS chips
    FROM wallet_records WHERE table_id IS NULL AND purpose IS NULL
    UNION ALL
    {holdings}
) AS amounts
WHERE $1 IS NULL OR currency = $1
GROUP BY currency, name

-- Sums the chips of each currency in one snapshot: deposits minus withdrawals, chips in wallets, and chips at tables.
-- In a wallet key, the currency follows a space. Sums are sent as text, because they can exceed every integer type
-- that sqlx supports.
SELECT currency, sum(deposited)::text, sum(in_wallets)::text, sum(at_tables)::text
FROM (
    SELECT split_part(player, ' ', 2) AS currency, sum(amount) AS deposited, 0 AS in_wallets, 0 AS at_tables
    FROM wallet_records WHERE table_id IS NULL GROUP BY 1
    UNION ALL
    SELECT split_part(player, ' ', 2), 0, sum(balance), 0 FROM wallets GROUP BY 1
    UNION ALL
    SELECT currency, 0, 0, sum(s1 + s2 + s3 + s4 + s5 + s6 + s7 + s8 + rake) FROM tables GROUP BY 1
) AS sums
GROUP BY currency

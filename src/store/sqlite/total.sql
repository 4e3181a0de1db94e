-- Sums the chips of each currency from one snapshot: deposits minus withdrawals, chips in wallets, and chips at tables.
-- SQLite rejects a sum above 2^63, so each amount is divided by 10^9, and the quotients and remainders are summed in
-- separate columns. In a wallet key, the currency follows a space.
SELECT sum(deposited / 1000000000), sum(deposited % 1000000000),
    sum(in_wallets / 1000000000), sum(in_wallets % 1000000000),
    sum(at_tables / 1000000000), sum(at_tables % 1000000000),
    currency
FROM (
    SELECT substr(player, instr(player || ' ', ' ') + 1) AS currency, amount AS deposited, 0 AS in_wallets,
        0 AS at_tables
    FROM wallet_records WHERE table_id IS NULL
    UNION ALL
    SELECT substr(player, instr(player || ' ', ' ') + 1), 0, balance, 0 FROM wallets
    UNION ALL
    SELECT currency, 0, 0, chips1 + chips2 + chips3 + chips4 + chips5 + chips6 + chips7 + chips8 + rake FROM tables
)
GROUP BY currency

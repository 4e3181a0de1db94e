-- Computes the books of currency $1, or of each currency if $1 is null. GROUP BY sorts its rows in memory unless an
-- index has their order, so the many payments are first summed by wallet.
WITH payments AS MATERIALIZED (
    SELECT substr(player, instr(player || ' ', ' ') + 1) AS currency,
        sum(amount / 1000000000) FILTER (WHERE amount > 0) AS deposits_high,
        sum(amount % 1000000000) FILTER (WHERE amount > 0) AS deposits_low,
        sum(-amount / 1000000000) FILTER (WHERE amount < 0) AS withdrawals_high,
        sum(-amount % 1000000000) FILTER (WHERE amount < 0) AS withdrawals_low
    FROM wallet_records WHERE table_id IS NULL AND {purpose} IS NULL AND ($1 IS NULL OR currency = $1)
    GROUP BY player
)
SELECT currency, 'deposits', coalesce(sum(deposits_high), 0), coalesce(sum(deposits_low), 0)
FROM payments GROUP BY currency
UNION ALL
SELECT currency, 'withdrawals', coalesce(sum(withdrawals_high), 0), coalesce(sum(withdrawals_low), 0)
FROM payments GROUP BY currency
UNION ALL
SELECT currency, name, CAST(sum(chips / 1000000000) AS bigint), CAST(sum(chips % 1000000000) AS bigint)
FROM (
    {holdings}
) AS amounts
WHERE $1 IS NULL OR currency = $1
GROUP BY currency, name

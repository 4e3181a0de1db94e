-- Sums each wallet's transfers in currency $1 that were stored before time $2: all of them, and those with a seat.
SELECT substr(player, 1, instr(player || ' ', ' ') - 1), sum(amount / 1000000000), sum(amount % 1000000000),
    coalesce(sum(amount / 1000000000) FILTER (WHERE seat > 0), 0),
    coalesce(sum(amount % 1000000000) FILTER (WHERE seat > 0), 0)
FROM wallet_records
WHERE {wallets} AND stored_at < $2
GROUP BY player

-- Sums the transfers in currency $1 that were stored before time $4. From time $3 on, each interval of $5 microseconds
-- has its own sums. `seat` is NULL in a payment, and 0 for collected rake.
SELECT (extract(epoch FROM start) * 1000000)::bigint, is_seat, purpose::bigint, is_house,
    div(sum(amount), 1000000000)::bigint, mod(sum(amount), 1000000000)::bigint
FROM (
    SELECT amount, seat > 0 AS is_seat, purpose, player = rtrim('house ' || $1) AS is_house,
        CASE WHEN stored_at >= (SELECT timestamptz 'epoch' + $3 * interval '1 microsecond')
            THEN date_bin($5 * interval '1 microsecond', stored_at, timestamptz 'epoch') END AS start
    FROM wallet_records
    WHERE {wallets} AND stored_at < (SELECT timestamptz 'epoch' + $4 * interval '1 microsecond')
) AS transfers
GROUP BY start, is_seat, purpose, is_house, amount > 0

-- Sums each wallet's transfers in currency $1 that were stored before time $2: all of them, and those with a seat.
SELECT split_part(player, ' ', 1),
    div(gain, 1000000000)::bigint, mod(gain, 1000000000)::bigint,
    div(gain_from_seats, 1000000000)::bigint, mod(gain_from_seats, 1000000000)::bigint
FROM (
    SELECT player, sum(amount) AS gain, coalesce(sum(amount) FILTER (WHERE seat > 0), 0) AS gain_from_seats
    FROM wallet_records
    WHERE split_part(player, ' ', 2) = $1 AND stored_at < (SELECT timestamptz 'epoch' + $2 * interval '1 microsecond')
    GROUP BY player
) AS sums

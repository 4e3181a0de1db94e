-- Like swept_records.sql, for the results.
SELECT count(*),
    coalesce(string_agg(
        uuid_send(hand) || int4send(octet_length(player)) || int2send(seat) || int8send(put_in) || int8send(won)
            || int8send(rake) || int8send(ended),
        ''
    ), ''),
    textsend(coalesce(string_agg(player, ''), ''))
FROM (
    SELECT hand, seat, player, put_in, won, rake, ended FROM hand_players WHERE hand BETWEEN $1 AND $2 LIMIT $3
) AS found

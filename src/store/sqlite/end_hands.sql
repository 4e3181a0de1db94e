-- Ends the open hands ?1, a JSON array of UUIDs. Their last records and results must already be stored. Each seat
-- gains the chips that its player won, and loses those that they put in.
WITH ended AS (
    SELECT hand, sum(rake) AS rake,
        sum((won - put_in) * (seat = 1)) AS gain1, sum((won - put_in) * (seat = 2)) AS gain2,
        sum((won - put_in) * (seat = 3)) AS gain3, sum((won - put_in) * (seat = 4)) AS gain4,
        sum((won - put_in) * (seat = 5)) AS gain5, sum((won - put_in) * (seat = 6)) AS gain6,
        sum((won - put_in) * (seat = 7)) AS gain7, sum((won - put_in) * (seat = 8)) AS gain8
    FROM hand_players
    WHERE hand IN (SELECT unhex(value, '-') FROM json_each(?1))
    GROUP BY hand
)
UPDATE tables SET
    hand_open = 0,
    last_hash = (SELECT hash FROM hand_records WHERE hand = ended.hand ORDER BY seq DESC LIMIT 1),
    chips1 = chips1 + gain1, chips2 = chips2 + gain2, chips3 = chips3 + gain3, chips4 = chips4 + gain4,
    chips5 = chips5 + gain5, chips6 = chips6 + gain6, chips7 = chips7 + gain7, chips8 = chips8 + gain8,
    rake = tables.rake + ended.rake
FROM ended
WHERE tables.id = (SELECT table_id FROM hands WHERE hands.hand = ended.hand)
    AND tables.hand = ended.hand AND tables.hand_open

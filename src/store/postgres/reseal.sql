-- Replaces the decks of the hands $1, whose IDs range from $6 to $7, and counts them. $2 and $3 are the old keys and
-- decks, and $4 and $5 the new ones. A deck is left alone if its new key is retired. The old keys become known.
WITH known AS (
    INSERT INTO deck_keys (key_id, retired) SELECT DISTINCT unnest($2::bytea[]), false ON CONFLICT DO NOTHING
), replaced AS (
    UPDATE hands SET key_id = new_key, sealed = new_deck
    FROM unnest($1::uuid[], $3::bytea[], $4::bytea[], $5::bytea[]) AS asked (id, old_deck, new_key, new_deck)
    WHERE hand = id AND hand BETWEEN $6 AND $7 AND sealed = old_deck
        AND new_key <> ALL (ARRAY(SELECT deck_keys.key_id FROM deck_keys WHERE retired))
    RETURNING 1
)
SELECT count(*) FROM replaced
